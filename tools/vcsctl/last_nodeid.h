/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_LAST_NODEID_H
#define VCSCTL_LAST_NODEID_H

#include "conf.h"

/*
 * Record that this host joins as @self. Fails if the host previously had another node ID, so that
 * an address change cannot give it another node's fence device. This is needed only if the
 * configuration does not identify the host by name. Returns an exit code.
 */
int last_nodeid_claim(const struct conf *conf, const struct conf_node *self);

#endif
