/* SPDX-License-Identifier: GPL-2.0-only */
/* Failover of the DLM's traffic between the redundant links of the cluster. */
#ifndef DLMD_FAILOVER_H
#define DLMD_FAILOVER_H

#include <stdbool.h>
#include <stdint.h>

/* Start the failover threads. Returns false after logging an error. */
bool failover_start(const char *cluster);
/*
 * Report that the DLM's connection to @nodeid, a member of a local lockspace, is stalled. The
 * traffic then moves to another link if the current link fails a TCP test.
 */
void failover_mark_peer_stalled(uint32_t nodeid);
/*
 * Report that @nodeid cannot reach the local DLM, although the local tests of the connection pass.
 * The traffic then moves to another link. Repeat the call for as long as this is the case.
 */
void failover_note_peer_report(uint32_t nodeid);
/* Undo all changes to the network configuration, and stop making any. Call this before exiting. */
void failover_stop(void);

#endif
