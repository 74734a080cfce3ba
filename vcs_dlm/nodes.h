/* SPDX-License-Identifier: GPL-2.0-only */
/* The group of all nodes whose DLM is running. */
#ifndef VCS_DLM_NODES_H
#define VCS_DLM_NODES_H

#include <linux/types.h>

/* Of the messages in all groups, and of the connections. */
#define VCS_DLM_PROTOCOL_VERSION	3

/* Begin to join the group, and set *@nodeid. @cluster must stay valid until nodes_leave(). */
int nodes_join(const char *cluster, u32 *nodeid);
void nodes_leave(void);
/* Wait until this node has a connection to each older member. A fatal signal ends the wait. */
int nodes_wait_until_connected(const char *lockspace);
/* These log why @lockspace cannot be joined, and return an error for the mount. */
int nodes_explain_rejection(const char *lockspace, int error);
int nodes_explain_unreachable(const char *lockspace, u32 nodeid);

#endif
