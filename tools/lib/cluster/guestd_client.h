/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Client of the local vcs-guestd, used by vcsctl and the libvirt hook. Each connection carries one
 * JSON request and one JSON reply. A request has the key "command". A request about a guest also
 * has "guest" and "prefer". An error reply has the key "error". If the guest is not in the guest
 * list, the error reply also has the key "unknown".
 */
#ifndef LIB_GUESTD_CLIENT_H
#define LIB_GUESTD_CLIENT_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/un.h>

#define GUESTD_GROUP	"guests"

/*
 * Placeholder for a node name in a message, because vcs-guestd knows only node IDs. vcsctl replaces
 * the placeholder with the node's name, and log_text() replaces it with "node N".
 */
#define GUESTD_NODE	"{node %u}"

extern const struct sockaddr_un guestd_address;

/* Sends a request and returns the reply. Returns NULL and sets errno if no reply arrives. */
json_t *guestd_request(const char *command, const char *guest, unsigned int prefer);
/* Requests the guest list, and waits at most @timeout_s seconds for the reply. */
json_t *guestd_request_guest_list(unsigned int timeout_s);

#endif
