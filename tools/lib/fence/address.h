/* SPDX-License-Identifier: GPL-2.0-only */
/* Which machine a fence device switches, as far as fence.conf shows it. */
#ifndef LIB_FENCE_ADDRESS_H
#define LIB_FENCE_ADDRESS_H

#include "conf.h"

/* Returns true if an option that selects the machine is set for this node alone. */
bool device_has_own_address(const struct device *device);
/* @a and @b are resolved devices of two different nodes. */
bool devices_switch_same_machine(const struct device *a, const struct device *b);

#endif
