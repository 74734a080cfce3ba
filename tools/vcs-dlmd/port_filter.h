/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Restrict the DLM's TCP port to cluster nodes. The DLM itself rejects unknown peers. But if
 * several unknown peers connect at once, the DLM calls accept() only once, and the other
 * connections fill up the listen queue.
 */
#ifndef DLMD_PORT_FILTER_H
#define DLMD_PORT_FILTER_H

#include <sys/socket.h>

/* Attach the filter until the daemon exits. On failure, log a warning and leave the port open. */
void port_filter_attach(void);
/* Allow connections from @addr. Call this before adding the node to the DLM. */
void port_filter_allow(const struct sockaddr_storage *addr);

#endif
