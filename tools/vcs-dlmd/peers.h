/* SPDX-License-Identifier: GPL-2.0-only */
/* Finds the peers with which this node cannot exchange lock traffic. */
#ifndef DLMD_PEERS_H
#define DLMD_PEERS_H

#include "members.h"
#include "report.h"

/* Call about once a second. Returns true if a peer needs a closer look. */
bool peers_sample(void);
/* Measure the packet loss if that is needed, and add the cuts to @own. May take two seconds. */
void peers_diagnose(const char *cluster, const struct members *members, struct report *own);

#endif
