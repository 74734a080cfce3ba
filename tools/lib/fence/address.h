/* SPDX-License-Identifier: GPL-2.0-only */
/* Which machine a fence device switches, as far as fence.conf shows it. */
#ifndef LIB_FENCE_ADDRESS_H
#define LIB_FENCE_ADDRESS_H

#include "settings.h"

/* Returns true if an option that selects the machine is set for this node alone. */
bool device_has_own_address(const struct device *device);
/* @a and @b are resolved devices of two different nodes. */
bool devices_switch_same_machine(const struct device *a, const struct device *b);
/* Ignores plugs and passwords. */
bool have_same_agent_and_options(const struct device *a, const struct device *b);
/* Identifies a device and its plug in stored records. Passwords are not hashed. */
uint64_t device_digest(const struct device *device);
/* Likewise, but hashes only the agent, the plug and the address options. */
uint64_t device_address_digest(const struct device *device);

#endif
