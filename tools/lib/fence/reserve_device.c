// SPDX-License-Identifier: GPL-2.0-only
/* Opens /dev/vcs_reserve, and waits for the module to signal a state change. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include "reserve_device.h"

int reserve_device_open(void)
{
	int fd = open(RESERVE_DEVICE_PATH, O_RDWR | O_CLOEXEC);

	if (fd < 0 && errno == ENOENT)
		errx(1, RESERVE_DEVICE_PATH " does not exist; run \"modprobe vcs_reserve\"");
	if (fd < 0)
		err(1, RESERVE_DEVICE_PATH);
	return fd;
}

bool reserve_device_wait(int device, int signals, int ms)
{
	struct pollfd fds[] = {
		{ .fd = device, .events = POLLPRI },
		{ .fd = signals, .events = POLLIN },
	};
	struct signalfd_siginfo info;

	poll(fds, 2, ms);
	return !fds[1].revents || read(signals, &info, sizeof(info)) != sizeof(info);
}
