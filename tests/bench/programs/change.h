/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The CLOCK_MONOTONIC timestamp of one view change, which bench_listener passes to viewbench
 * through debugfs.
 */
#ifndef _BENCH_CHANGE_H
#define _BENCH_CHANGE_H

#include <linux/types.h>

#define BENCH_CHANGES	"/sys/kernel/debug/bench_listener"

struct bench_change {
	__u64 generation;
	__u64 notified_ns;	/* cluster_changed() was called */
};

#endif /* _BENCH_CHANGE_H */
