/* SPDX-License-Identifier: GPL-2.0-only */
/* Access to vcs-guestd, shared by "vcsctl guest list", "node drain", "check" and "status". */
#ifndef VCSCTL_GUEST_H
#define VCSCTL_GUEST_H

#include "vcsctl.h"

/* Add each member that is not running vcs-guestd to @guest_list, as an unavailable host. */
void guest_list_add_missing_hosts(struct vcsctl *ctl, json_t *guest_list);
/* Add the host names to @guest_list, and expand the node references in the list's messages. */
void add_host_names_to_guest_list(struct vcsctl *ctl, json_t *guest_list);

#endif
