# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the simulator (sim) and the exhaustive search of paxos.c (search) in
# build/sim, or with SANITIZE=1 in build/sim-sanitized.

top := ../../..
out := $(top)/build/sim$(if $(SANITIZE),-sanitized)

include $(top)/cman_plugin/proto/Makefile
sources := $(addprefix cman_plugin/proto/,$(cman_proto) invariants checkpoint) \
	$(addprefix vcs/,listener/group fence/list) \
	$(addprefix tests/model/sim/,$(filter-out search,$(basename $(wildcard *.c)))) \
	tests/model/driver

CFLAGS := -std=gnu11 -O1 -g1 -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
	-Wvla -Werror -Wno-error=unused -Wno-error=unused-parameter -MMD -MP \
	-Ikernel -I$(top) -I$(top)/include -I$(top)/vcs \
	-DVCS_GROUPS_MAX=2 -DVCS_GROUP_SLOTS=32 \
	$(if $(SANITIZE),-fsanitize=address -fsanitize=undefined -fno-sanitize-recover=all)

all: $(out)/sim $(out)/search
$(out)/sim: $(sources:%=$(out)/%.o)
$(out)/search: $(out)/tests/model/sim/search.o $(out)/cman_plugin/proto/paxos.o
$(out)/tests/model/sim/search.o: CFLAGS += -O2

$(out)/sim $(out)/search:
	$(CC) $(CFLAGS) -o $@ $^

$(out)/%.o: $(top)/%.c Makefile
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c -o $@ $<

-include $(shell find $(out) -name '*.d' 2>/dev/null)
.PHONY: all
