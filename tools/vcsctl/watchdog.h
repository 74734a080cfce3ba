/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_WATCHDOG_H
#define VCSCTL_WATCHDOG_H

#include <stdbool.h>

void watchdog_hand_over(bool verbose);

#endif
