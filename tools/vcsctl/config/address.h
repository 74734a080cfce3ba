/* SPDX-License-Identifier: GPL-2.0-only */
/* A node's address as people write it, in NAME.conf or on the command line. */
#ifndef VCSCTL_ADDRESS_H
#define VCSCTL_ADDRESS_H

#include "lib/cluster/links.h"

/*
 * Parses ADDRESS, [ADDRESS], or ADDRESS/PREFIX as "ip address" prints it. Returns NULL, or the end
 * of a sentence that starts with @text and says what is wrong with it.
 */
const char *node_address_parse(struct link_addr *addr, const char *text);

#endif
