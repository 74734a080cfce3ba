/* SPDX-License-Identifier: GPL-2.0-only */
/* Measures the packet loss to the other members. */
#ifndef DLMD_LOSS_H
#define DLMD_LOSS_H

#include "members.h"

/* From this percentage of lost round trips on, TCP spends most of its time in timeouts. */
#define LOSS_SEVERE	15
#define LOSS_UNKNOWN	(-1)

/*
 * Sets @loss[i] to the loss on the best link to @members->nodes[i] that replies at all. Takes 64
 * round trips if link 0 loses nothing, and otherwise up to half a second for each link.
 * @only_dlm leaves out the members without a lockspace, whose firewalls may drop the probes.
 */
void loss_measure(const char *cluster, const struct members *members, bool only_dlm, int *loss);

#endif
