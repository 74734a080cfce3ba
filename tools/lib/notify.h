/* SPDX-License-Identifier: GPL-2.0-only */
/* Words with systemd. */
#ifndef LIB_NOTIFY_H
#define LIB_NOTIFY_H

#include <stdbool.h>
#include <stdint.h>

/* "READY=1" and the like; nothing happens without a manager. */
void notify_manager(const char *text);
/* What "systemctl status" shows, also after the end of the program. */
void notify_status(const char *text);
/*
 * To be called all the time, by the loop that must not stand still: a manager
 * that watches it (WatchdogSec=) is told six times within its limit.
 */
void notify_alive(uint64_t now_ms);
/* Whether what is written there is in the system's log already. */
bool journal_reads(int fd);

#endif
