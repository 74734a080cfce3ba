/* SPDX-License-Identifier: GPL-2.0-only */
/* Finding out whether a running cluster has this host in its nodelist. Requires root. */
#ifndef LIB_HEARTBEAT_LISTEN_H
#define LIB_HEARTBEAT_LISTEN_H

#include "lib/net/address.h"

/* Listen for one second. Returns true if a heartbeat arrives, and stores its sender in @from. */
bool detect_incoming_cluster_heartbeat(struct link_addr *from);

#endif
