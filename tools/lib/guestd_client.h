/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * How vcsctl and libvirt's hook ask the vcs-guestd of this machine. A connection carries one
 * question and one answer, both JSON. A question has "command", and perhaps "guest" and "prefer".
 * An answer that says no has "error", and "unknown" if the table has no such guest.
 */
#ifndef LIB_GUESTD_CLIENT_H
#define LIB_GUESTD_CLIENT_H

#include <jansson.h>
#include <sys/un.h>

#define GUESTD_GROUP	"guests"

extern const struct sockaddr_un guestd_address;

/* NULL, with errno: no daemon has answered. */
json_t *guestd_request(const char *command, const char *guest, unsigned int prefer);

#endif
