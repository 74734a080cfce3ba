/* SPDX-License-Identifier: GPL-2.0-only */
/* Access to vcs-guestd, shared by "vcsctl guest", "drain" and "check". */
#ifndef VCSCTL_GUEST_H
#define VCSCTL_GUEST_H

#include "vcsctl.h"

#define GUEST_POLL_US	100000

/* Send a request to vcs-guestd and return an exit code. The caller frees *@reply, if given. */
int guest_request(const char *verb, const char *name, uint32_t prefer, json_t **reply);
/* Search the reply to a "list" request. Both return NULL if there is no match. */
json_t *guest_find(const json_t *guest_list, const char *name);
json_t *guest_find_host(const json_t *guest_list, int64_t nodeid);
/* Add the members that do not run vcs-guestd to the hosts in @guest_list. */
void guest_add_members(struct vcsctl *ctl, json_t *guest_list);
/* Print the state and location of @guest on one line. */
void guest_print(const json_t *guest);

#endif
