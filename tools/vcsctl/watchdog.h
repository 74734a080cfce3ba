/* SPDX-License-Identifier: GPL-2.0-only */
/* The watchdog behind the lease of vcs_reserve. */
#ifndef VCSCTL_WATCHDOG_H
#define VCSCTL_WATCHDOG_H

#include <stdbool.h>

/* Arms one, and gives it to the kernel. The node joins without one, too; @says: why it has none. */
void watchdog_hand_over(bool says);

#endif
