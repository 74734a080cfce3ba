/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The duties of vcs@.service while this node joins a cluster and is a member: it stores each new
 * nodelist, keeps the bootstrap record, answers the other nodes, and tells systemd how it is doing.
 * "vcsctl cluster up --foreground" joins and leaves, and calls these functions in between.
 */
#ifndef SERVICE_SERVICE_H
#define SERVICE_SERVICE_H

#include "lib/cluster/conf.h"

struct service {
	struct conf *conf;	/* follows the stored nodelist */
	int signal_fd;		/* readable once the service is told to stop */
	bool has_stored, has_logged_removal;
	char logged_error[CONF_ERROR_SIZE];
};

/* @local is this node's ID, or 0. Fails in @conf if the service is already running. */
[[nodiscard]] int service_start(struct service *service, struct conf *conf, uint32_t local);
/* Call this after each event. Returns true if it must be called again within seconds. */
bool service_work(struct service *service, struct vcs_client *client);
void service_note_members(const struct service *service, uint32_t nr_members);
/* Set the line that "systemctl status" shows. @reason may be empty. */
void service_set_status(const char *status, const char *reason);

#endif
