// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * struct vcs_watch: detects module loads and unloads through the generic netlink controller. The
 * kernel does not immediately reuse a family ID, so a changed ID reveals a reload.
 */
#include <errno.h>
#include <linux/genetlink.h>
#include <stdlib.h>
#include <string.h>
#include "socket.h"

struct vcs_watch {
	struct vcsi_socket socket;
	/* Names the netlink family to look up: "nlctrl" during setup, then the watched family. */
	struct vcsi_names names;
	/* The ID of the watched family, or 0 if the family is not registered. */
	int family;
	/* True if a notification has arrived, so the family ID must be looked up again. */
	bool notified;
	bool unregistered;		/* the family was unregistered during this dispatch */
};

static void watch_parse_notification(const struct vcs_message *msg, void *arg)
{
	struct vcs_watch *watch = arg;

	if (strcmp(vcsi_string(msg, CTRL_ATTR_FAMILY_NAME), watch->names.family))
		return;
	watch->notified = true;
	watch->unregistered |= msg->cmd == CTRL_CMD_DELFAMILY;
}

static int watch_resolve_family(struct vcs_watch *watch)
{
	int ret;

	/* Query again if a notification arrived meanwhile, because the reply may be outdated. */
	do {
		watch->notified = false;
		ret = vcsi_resolve_family(&watch->socket, false);
		if (ret && ret != -ENOPROTOOPT)
			return ret;
		watch->family = ret ? 0 : watch->socket.family;
	} while (watch->notified);
	return 0;
}

static int watch_init(struct vcs_watch *watch, const char *family)
{
	struct vcsi_socket *s = &watch->socket;
	int ret;

	watch->names.family = "nlctrl";
	watch->names.missing_text = "netlink family not found";
	ret = vcsi_open(s, &watch->names) ?: vcsi_resolve_group(s, "notify") ?:
	      vcsi_join_group(s, "notify", s->group_id);
	if (ret)
		return ret;
	watch->names.family = family;
	s->notify_type = GENL_ID_CTRL;
	s->notify_fn = watch_parse_notification;
	s->arg = watch;
	return watch_resolve_family(watch);
}

int vcs_watch_open(struct vcs_watch **watch, const char *family, struct vcs_error *e)
{
	struct vcs_watch *new = calloc(1, sizeof(*new));
	const char *known;
	int ret;

	*watch = NULL;
	if (!new)
		return vcsi_fail_nomem(e);
	/* Keep a pointer to a string constant, because the caller may free @family. */
	known = strcmp(family, VCS_GENL_NAME) ? VCS_UB_GENL_NAME : VCS_GENL_NAME;
	ret = watch_init(new, known);
	if (!ret && strcmp(family, known))
		ret = vcsi_fail(&new->socket, EINVAL, "not a VCS netlink family");
	if (ret) {
		vcsi_export_error(&new->socket, e, ret);
		vcs_watch_close(new);
		return ret;
	}
	*watch = new;
	return 0;
}

void vcs_watch_close(struct vcs_watch *watch)
{
	if (!watch)
		return;
	vcsi_close(&watch->socket);
	free(watch);
}

int vcs_watch_fd(const struct vcs_watch *watch)
{
	return watch->socket.fd;
}

bool vcs_watch_present(const struct vcs_watch *watch)
{
	return watch->family;
}

int vcs_watch_dispatch(struct vcs_watch *watch)
{
	struct vcsi_socket *s = &watch->socket;
	int old_family = watch->family;
	int ret;

	s->overrun = false;
	watch->unregistered = false;
	watch->notified = false;
	do
		ret = vcsi_receive(s);
	while (!ret);
	if (ret == -EAGAIN && (watch->notified || s->overrun))
		ret = watch_resolve_family(watch);
	if (ret && ret != -EAGAIN)
		return ret;
	return watch->family != old_family || (watch->unregistered && old_family);
}
