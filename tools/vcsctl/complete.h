/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Were all nodes of the table members together, before this machine booted? Until then a cluster
 * forms only with every node: one that is still being installed would be fenced. Later more than
 * half are enough.
 *
 * /var/lib/vcs/NAME.bootstrapped has the boot, and the table, of which that is known. If it is
 * missing, or lacks a node, the cluster waits for every node. It decides on patience alone:
 * whoever is
 * left out is fenced before anybody writes.
 */
#ifndef VCSCTL_COMPLETE_H
#define VCSCTL_COMPLETE_H

#include <jansson.h>
#include "conf.h"

bool complete_before(const struct conf *conf);
/* @cluster: its state. */
void complete_note(const struct conf *conf, const json_t *cluster);

#endif
