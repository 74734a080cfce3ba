/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_RUNNING_H
#define VCSCTL_RUNNING_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Detect a running cluster that lists this host, by listening for its heartbeats for one second.
 * Requires root. On success, @address is the address of a sender.
 */
bool cluster_detect_heartbeat(char *address, size_t len);

#endif
