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
#define SERVICE_POLL_S	60

static void service_set_status(const char *status, const char *reason)
{
	char text[512];

	snprintf(text, sizeof(text), "%s%s%s", status, *reason ? ": " : "", reason);
	notify_status(text);
}

static void service_on_log(const json_t *event)
{
	const char *text = vcs_json_str(event, "text");

	fprintf(stderr, "%s\n", text);
	service_set_status("joining", text);
}

/* @update contains a state, a quorum flag, or both. */
static int service_check_membership(const json_t *update, const void *arg)
{
	const char *state = vcs_json_str(update, "state");
	const char *reason = vcs_json_str(update, "reason");
	int64_t error = vcs_json_int(update, "error");
	const struct join_request *join = arg;
	const char *cluster = join->cluster;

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
	if (join->conf && join->conf->nr_nodes)
		bootstrap_record(join->conf, update);
	if (*state && strcmp(state, "member"))
		service_set_status(state, reason);
	else if (json_object_get(update, "quorate"))
		service_set_status(vcs_json_true(update, "quorate") ?
				   "member, quorate" : "member, NOT quorate", reason);
	return -1;
}

/* T3: a removed node leaves. The kernel refuses while the cluster is in use; the caller retries. */
static void service_leave_removed(struct vcsctl *ctl, const char *cluster)
{
	static bool logged;

	if (!logged)
		fprintf(stderr,
			"%s: this node was removed, and will leave once the cluster is no longer in use\n",
			cluster);
	logged = true;
	service_set_status("removed",
			   "unmount the cluster filesystems so that this node can leave");
	vcsctl_begin(ctl, VCS_CMD_LEAVE);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	vcs_client_call(ctl->client, NULL, NULL);
}

static bool service_store_nodelist(struct vcsctl *ctl, const void *arg)
{
	const struct join_request *join = arg;
	enum store_result result = store_sync(ctl, join->conf);

	if (result == STORE_FAILED)
		service_set_status("cannot store the nodelist", store_error());
	if (result == STORE_REMOVED)
		service_leave_removed(ctl, join->cluster);
	return result != STORE_DONE;
}

static int service_stop(struct vcsctl *ctl, const char *cluster)
{
	notify_systemd("STOPPING=1\nSTATUS=leaving");
	return vcsctl_leave(ctl, cluster);
}

int service_run(struct vcsctl *ctl, struct join_request *join)
{
	const struct vcsctl_wait_spec spec = {
		.cluster = join->cluster,
		.check = service_check_membership,
		.arg = join,
		.on_wakeup = join->conf->nr_nodes ? service_store_nodelist : NULL,
		.poll_s = SERVICE_POLL_S,
		.signals = daemon_open_signalfd(false),
		.check_first = true,
	};
	int ret;

	join->seconds = 0;
	join->signals = spec.signals;
	join->on_log = service_on_log;
	join->adopt_existing = true;
	join->on_wakeup = spec.on_wakeup;
	setvbuf(stdout, NULL, _IOLBF, 0);
	ret = join_run(ctl, join);
	if (!ret) {
		dlm_probe_start_responder(join->cluster);
		notify_systemd("READY=1");
		ret = vcsctl_wait(ctl, &spec);
	}
	return ret == VCSCTL_SIGNALLED ? service_stop(ctl, join->cluster) : ret;
}
