# SPDX-License-Identifier: GPL-2.0-only
#
# Builds the simulator (sim), the model of a forced quorum (forced_quorum) and the
# exhaustive search of paxos.c (search) in build/sim, or with SANITIZE=1 in
# build/sim-sanitized.

top := ../../..
out := $(top)/build/sim$(if $(SANITIZE),-sanitized)

include $(top)/cman_plugin/proto/Makefile
common := $(addprefix cman_plugin/proto/,$(cman_proto)) tests/model/driver
sources := $(common) $(addprefix cman_plugin/proto/,invariants checkpoint) \
	$(addprefix vcs/,listener/group fence/list) \
	$(addprefix tests/model/sim/,$(filter-out forced_quorum search,$(basename $(wildcard *.c))))

CFLAGS := -std=gnu11 -O1 -g1 -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes \
	-Wvla -Werror -Wno-error=unused -Wno-error=unused-parameter -MMD -MP \
	-Ikernel -I$(top) -I$(top)/include -I$(top)/vcs \
	-DVCS_GROUPS_MAX=2 -DVCS_GROUP_SLOTS=32 \
	$(if $(SANITIZE),-fsanitize=address -fsanitize=undefined -fno-sanitize-recover=all)

programs := $(out)/sim $(out)/forced_quorum $(out)/search

all: $(programs)
$(out)/sim: $(sources:%=$(out)/%.o)
$(out)/forced_quorum: $(out)/tests/model/sim/forced_quorum.o $(common:%=$(out)/%.o)
$(out)/search: $(out)/tests/model/sim/search.o $(out)/cman_plugin/proto/paxos.o
$(out)/tests/model/sim/search.o: CFLAGS += -O2

$(programs):
	$(CC) $(CFLAGS) -o $@ $^

$(out)/%.o: $(top)/%.c Makefile
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c -o $@ $<

-include $(shell find $(out) -name '*.d' 2>/dev/null)
.PHONY: all
