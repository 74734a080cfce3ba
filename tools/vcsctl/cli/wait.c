// SPDX-License-Identifier: GPL-2.0-only
/* The sleep between two looks at something that a command waits for. */
#include <inttypes.h>
#include <poll.h>
#include <sys/param.h>
#include "lib/sys/clock.h"
#include "cli.h"

#define PROGRESS_MS	3000

bool wait_more(struct wait *wait)
{
	struct pollfd fds[] = {
		{ .fd = wait->wake_fd ?: -1, .events = POLLIN },
		{ .fd = wait->signal_fd ?: -1, .events = POLLIN },
	};
	uint64_t now = now_ms(), ms = wait->interval_ms;

	if (!wait->started)
		wait->start_ms = now;
	wait->started = true;
	wait->elapsed_ms = now - wait->start_ms;
	if (wait->timeout_ms && wait->elapsed_ms >= wait->timeout_ms)
		return false;
	if (wait->timeout_ms)
		ms = MIN(ms, wait->timeout_ms - wait->elapsed_ms);
	if (wait->reason && !wait->reported && wait->elapsed_ms > PROGRESS_MS) {
		fprintf(stderr, "waiting up to %" PRIu64 " s: %s\n", wait->timeout_ms / 1000,
			wait->reason);
		wait->reported = true;
	}
	poll(fds, ARRAY_SIZE(fds), ms);
	wait->elapsed_ms = now_ms() - wait->start_ms;
	wait->woken = fds[0].revents;
	wait->interrupted = fds[1].revents;
	return !wait->interrupted;
}
