/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef NBDLOG_CONTROL_H
#define NBDLOG_CONTROL_H

/* Starts serving commands on a listening socket. Call after any fork. Returns 0 or an errno. */
int control_start(int listening);

#endif
