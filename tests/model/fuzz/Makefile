# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the fuzzer and its initial inputs in build/fuzz.

top := ../../..
out := $(top)/build/fuzz
proto := $(top)/cman_plugin/proto
compile = clang-22 -std=gnu11 -O1 -g -Wall -Wextra -I$(top)/include -I$(proto) -o $@ $(filter %.c,$^)

$(out)/wire_fuzz: wire_fuzz.c $(wildcard $(proto)/*.[ch]) $(out)/make-seeds
	$(out)/make-seeds $(out)/seeds
	$(compile) -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all

$(out)/make-seeds: seeds.c $(wildcard $(proto)/*.h) $(addprefix $(proto)/,nodelist.c value.c wire.c)
	mkdir -p $(out)/seeds $(out)/corpus
	$(compile)
