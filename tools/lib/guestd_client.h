/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Client of the local vcs-guestd, used by vcsctl and the libvirt hook. Each connection carries one
 * JSON request and one JSON reply. A request has the keys "command" and "guest", and "prefer" or
 * "direct_io". An error reply has the key "error", and also "unknown" if the guest is not in the
 * guest list.
 */
#ifndef LIB_GUESTD_CLIENT_H
#define LIB_GUESTD_CLIENT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/un.h>

#define GUESTD_GROUP	"guests"

/*
 * The daemon does not know the names of the nodes. A text in a reply refers to a node with this
 * placeholder, which the client replaces by calling guestd_expand_nodes().
 */
#define GUESTD_NODE	"{node %u}"

extern const struct sockaddr_un guestd_address;

/* Sends a request and returns the reply. Returns NULL and sets errno if no reply arrives. */
json_t *guestd_request(const char *command, const char *guest, unsigned int prefer);
/* Like guestd_request(), for the hook. @direct_io is true if the guest will use O_DIRECT. */
json_t *guestd_hook_request(const char *command, const char *guest, bool direct_io);
/* Like a "list" request, but waits only @timeout_s for the daemon. */
json_t *guestd_list(unsigned int timeout_s);

/*
 * Returns a copy of @text, to be freed, in which @print has replaced each GUESTD_NODE. Returns NULL
 * if out of memory.
 */
char *guestd_expand_nodes(const char *text, void (*print)(FILE *out, uint32_t nodeid, void *arg),
			  void *arg);
/* Like guestd_expand_nodes(), but refers to each node by its ID. */
char *guestd_expand_node_ids(const char *text);

#endif
