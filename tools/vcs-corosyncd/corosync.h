/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The four connections to corosync: CPG (messages and reachability), quorum, cmap (configuration)
 * and cfg (shutdown requests). They are reopened after corosync restarts.
 */
#ifndef COROSYNCD_COROSYNC_H
#define COROSYNCD_COROSYNC_H

#include "lib/sys/loop.h"
#include "node.h"

/* Returns totem.cluster_name, or NULL if it is unusable or corosync does not respond. */
[[nodiscard]] char *corosync_get_cluster_name(void);

void corosync_init(struct loop *loop, struct node *node, const char *cluster);
/* Handle what corosync has sent, without waiting. Call whenever @loop has woken up. */
void corosync_dispatch(void);
/* Connect to corosync and join or leave the CPG group as needed. Call on every heartbeat. */
void corosync_tick(void);

/* For struct node_env. */
void corosync_on_bridge_claimed(void);
void corosync_send(const struct node *node, cman_set dst, const u8 *data, size_t len);
void corosync_get_address(u32 nodeid, struct sockaddr_storage *addr);
bool corosync_read_conf(const struct node *node, struct corosync_conf *conf);

#endif
