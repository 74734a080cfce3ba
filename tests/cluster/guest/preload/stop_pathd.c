// SPDX-License-Identifier: GPL-2.0-only
/*
 * Preloaded into vcs-pathd. With STOP_BEFORE=STEP in the environment, the daemon raises SIGSTOP
 * once, before that step of unfencing. STOP_SKIP=N ignores the first N occurrences of the step.
 */
#include <linux/ioctl.h>
#include <scsi/scsi.h>
#include <scsi/sg.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "../../../../include/uapi/linux/vcs_reserve.h"

static const char *unfence_step_name(unsigned long request, const struct sg_io_hdr *io)
{
	if (request == VCS_RESERVE_BEGIN_UNFENCE)
		return "begin";
	if (request == VCS_RESERVE_END_UNFENCE)
		return "end";
	if (request != SG_IO || io->cmdp[0] != PERSISTENT_RESERVE_OUT)
		return "";
	return io->cmdp[1] == 0 ? "register" : io->cmdp[1] == 1 ? "reserve" : "preempt";
}

int ioctl(int fd, unsigned long request, ...)
{
	const char *step = getenv("STOP_BEFORE");
	static int passed;
	void *argument;
	va_list arguments;

	va_start(arguments, request);
	argument = va_arg(arguments, void *);
	va_end(arguments);
	if (step && !strcmp(step, unfence_step_name(request, argument)) &&
	    passed++ == atoi(getenv("STOP_SKIP") ?: "0")) {
		fprintf(stderr, "stopped before %s\n", step);
		raise(SIGSTOP);
	}
	return syscall(SYS_ioctl, fd, request, argument);
}
