/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Only nodes of the cluster may connect to the DLM of this machine. The DLM refuses strangers, too,
 * but late: of connections that come at once it looks at one, and the others fill its queue.
 */
#ifndef DLMD_CALLERS_H
#define DLMD_CALLERS_H

#include <sys/socket.h>

/* From now on, and until this program ends. Without it everybody is let in, and the log says so. */
void port_filter_attach(void);
/* Before the DLM knows this node. */
void port_filter_allow(const struct sockaddr_storage *addr);

#endif
