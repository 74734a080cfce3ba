/* SPDX-License-Identifier: GPL-2.0-only */
/* Starts the core in a user-space program, without netlink and sysfs. */
#ifndef _MODEL_CORE_INIT_H
#define _MODEL_CORE_INIT_H

#include <stdint.h>

struct net;

/* Initializes the core, and calls core_add_net() for init_net. */
void core_init(void);
void core_add_net(struct net *net);
/* Optional. Called when a callback is pending for the client at @port. */
extern void (*core_listener_ready)(uint32_t port);

#endif /* _MODEL_CORE_INIT_H */
