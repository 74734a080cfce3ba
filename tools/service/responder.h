/* SPDX-License-Identifier: GPL-2.0-only */
/* The answers to the pings that vcsctl sends from other nodes; see exchange.h and dlm_probe.h. */
#ifndef SERVICE_RESPONDER_H
#define SERVICE_RESPONDER_H

#include <stdint.h>

/*
 * Start the threads, which run until the process exits. @local is this node's ID, or 0. A failure
 * is ignored: "vcsctl check" on the other nodes then reports that this node does not reply.
 */
void responders_start(const char *conf_path, uint32_t local);

#endif
