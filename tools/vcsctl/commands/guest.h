/* SPDX-License-Identifier: GPL-2.0-only */
/* What "vcsctl node drain" shares with the "vcsctl guest" commands. */
#ifndef VCSCTL_COMMANDS_GUEST_H
#define VCSCTL_COMMANDS_GUEST_H

#include "lib/cluster/guestd_client.h"
#include "vcsctl/cli/cli.h"

#define GUEST_POLL_MS		100
#define GUEST_TIMEOUT_MS	30000

#define DEFINE_REPLY(name)	auto_release(guestd_reply_free) struct guestd_reply *(name) = NULL

/* Send a request to vcs-guestd, and return an exit code. Replaces *@reply, if that is given. */
[[nodiscard]] int guest_request(struct vcsctl *ctl, const char *command, const char *name,
				uint32_t prefer, struct guestd_reply **reply);
/* Print the state and the host of @guest on one line. */
void guest_print(struct vcsctl *ctl, const struct guestd_reply *list,
		 const struct guestd_guest *guest);

#endif
