/* SPDX-License-Identifier: GPL-2.0-only */
/* Failover of the DLM's traffic between the redundant links of the cluster. */
#ifndef DLMD_FAILOVER_H
#define DLMD_FAILOVER_H

#include <stdbool.h>

/* Start the failover thread. Returns false after logging an error. */
bool failover_start(const char *cluster);
/* Undo all changes to the network configuration, and stop making any. Call this before exiting. */
void failover_stop(void);

#endif
