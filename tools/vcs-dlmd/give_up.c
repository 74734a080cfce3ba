// SPDX-License-Identifier: GPL-2.0-only
/* Reporting of fatal errors, and of errors that also belong in the kernel log. */
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "give_up.h"

_Noreturn void fatal_error(const char *name, const char *reason)
{
	log_text(LOG_ERR, "%s: %s; this node will reboot", name, reason);
	_exit(1);
}
