// SPDX-License-Identifier: GPL-2.0-only
/* See give_up.h. */
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "give_up.h"

_Noreturn void give_up(const char *space, const char *why)
{
	log_text(LOG_ERR, "%s: %s: this machine restarts soon", space, why);
	_exit(1);
}
