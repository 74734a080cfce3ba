# SPDX-License-Identifier: GPL-2.0-only
#
# Builds build/bench/protocol, which uses the simulator's clock and event queue.

top := ../../..
sim := $(top)/tests/model/sim

$(top)/build/bench/protocol: bench.c $(sim)/heap.c $(sim)/rng.c $(sim)/sim.h \
		$(wildcard $(top)/cman_plugin/proto/*.[ch])
	@mkdir -p $(@D)
	$(CC) -std=gnu11 -O2 -Wall -Wextra -I$(sim) -I$(sim)/kernel -I$(top) -I$(top)/include \
		-I$(top)/vcs -o $@ $(filter %.c,$^)
