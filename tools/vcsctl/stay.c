// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --foreground, as run by vcs@.service, the process lives as long as the membership, so that
 * the service manager notices an eviction and can rejoin. Kernel messages during the join go to the
 * journal, and the latest becomes the unit status. While running, the process stores each new
 * nodelist and responds to the port probes of "vcsctl check" on other members.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "lib/daemon.h"
#include "complete.h"
#include "joining.h"
#include "store.h"
#include "ways.h"

/* Polling is only a fallback for lost events. */
#define ASK_S	60

static void tell_status(const char *status, const char *why)
{
	char text[512];

	snprintf(text, sizeof(text), "%s%s%s", status, *why ? ": " : "", why);
	notify_status(text);
}

static void say_line(const json_t *event)
{
	const char *text = vcs_json_str(event, "text");

	fprintf(stderr, "%s\n", text);
	tell_status("joining", text);
}

/* @update contains a state, a quorum flag, or both. */
static int ended(const json_t *news, const void *arg)
{
	const char *state = vcs_json_str(news, "state");
	const char *reason = vcs_json_str(news, "reason");
	int64_t error = vcs_json_int(news, "error");
	const struct joining *joining = arg;
	const char *cluster = joining->cluster;

	if (!strcmp(state, "evicted"))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this node was evicted: %s; see \"vcsctl log %s\" for the cause, and \"vcsctl listeners %s\" for what must stop before it can rejoin",
				   cluster, reason, cluster, cluster);
	/* A requested leave is a success even if the other members did not acknowledge it. */
	if (!strcmp(state, "left") && (!error || error == -ETIMEDOUT)) {
		printf("%s: this node has left%s%s\n", cluster,
		       error ? ": " : "", error ? reason : "");
		return VCSCTL_OK;
	}
	if (!strcmp(state, "left"))
		return vcsctl_fail(VCSCTL_ERROR, "%s: this node is no longer a member: %s",
				   cluster, reason);
	if (joining->conf && joining->conf->nr_nodes)
		complete_note(joining->conf, news);
	if (*state && strcmp(state, "member"))
		tell_status(state, reason);
	else if (json_object_get(news, "quorate"))
		tell_status(vcs_json_true(news, "quorate") ?
			    "member, quorate" : "member, NOT quorate", reason);
	return -1;
}

/* T3: a removed node leaves. The kernel refuses while the cluster is in use; the caller retries. */
static void leave_removed(struct vcsctl *ctl, const char *cluster)
{
	static bool said;

	if (!said)
		fprintf(stderr,
			"%s: this node was removed, and will leave once the cluster is no longer in use\n",
			cluster);
	said = true;
	tell_status("removed", "unmount the cluster filesystems so that this node can leave");
	vcsctl_begin(ctl, VCS_CMD_LEAVE);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	vcs_client_call(ctl->client, NULL, NULL);
}

static bool keep_table(struct vcsctl *ctl, const void *arg)
{
	const struct joining *joining = arg;
	enum store_result result = store_follow(ctl, joining->conf);

	if (result == STORE_FAILED)
		tell_status("cannot store the nodelist", store_error());
	if (result == STORE_REMOVED)
		leave_removed(ctl, joining->cluster);
	return result != STORE_DONE;
}

static int leave(struct vcsctl *ctl, const char *cluster)
{
	notify_systemd("STOPPING=1\nSTATUS=leaving");
	return vcsctl_leave(ctl, cluster);
}

int joining_stay(struct vcsctl *ctl, struct joining *joining)
{
	const struct vcsctl_goal goal = {
		.cluster = joining->cluster,
		.reached = ended,
		.arg = joining,
		.woken = joining->conf->nr_nodes ? keep_table : NULL,
		.ask_s = ASK_S,
		.signals = daemon_open_signalfd(false),
		.there = true,
	};
	int ret;

	joining->seconds = 0;
	joining->signals = goal.signals;
	joining->logged = say_line;
	joining->keep = true;
	joining->woken = goal.woken;
	setvbuf(stdout, NULL, _IOLBF, 0);
	ret = joining_run(ctl, joining);
	if (!ret) {
		ways_serve(joining->cluster);
		notify_systemd("READY=1");
		ret = vcsctl_wait(ctl, &goal);
	}
	return ret == VCSCTL_SIGNALLED ? leave(ctl, joining->cluster) : ret;
}
