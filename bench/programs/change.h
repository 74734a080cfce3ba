/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The CLOCK_MONOTONIC timestamps of one view change, which bench_listener passes to viewbench
 * through debugfs.
 */
#ifndef _BENCH_CHANGE_H
#define _BENCH_CHANGE_H

#include <linux/types.h>

#define BENCH_CHANGES	"/sys/kernel/debug/bench_listener"

struct bench_change {
	__u64 generation;
	__u64 stop_ns;		/* stop() was called; 0 before the first start */
	__u64 start_ns;		/* the end of start() */
	__u64 finish_ns;	/* finish() was called */
};

#endif /* _BENCH_CHANGE_H */
