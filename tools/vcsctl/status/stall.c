// SPDX-License-Identifier: GPL-2.0-only
/*
 * Diagnosing stalls. A "cause" names what a node is waiting for. It is a keyword, optionally
 * followed by a colon and a node ID or name, such as "fence:2". vcsctl(8) lists the causes.
 */
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "lib/dlm_group.h"
#include "lib/dlmd_socket.h"
#include "lib/file.h"
#include "status.h"

/* For causes that include a node ID: the text to print before and after that ID. */
static const struct explanation {
	const char *prefix, *before, *after;
	bool is_fault;		/* see stall_cause_is_fault() */
} explanations[] = {
	{ "fence:", "\"vcsctl log -n ", "\" shows why", false },
	{ "heartbeat:", "node ",
	  " is not sending heartbeats; after a network outage it has a grace period to return",
	  false },
	{ "stop:", "\"vcsctl status\" on node ", " shows why it has not stopped", false },
	{ "start:", "\"vcsctl status\" on node ", " shows why it has not recovered", false },
	{ "read:", "a daemon on node ", " is not reading its messages: run \"vcsctl status\" there",
	  false },
	{ "tcp:", "node ",
	  " does not respond reliably on TCP port 21064, which GFS2 needs: check its cable, switch port and firewall",
	  true },
	{ "frozen:", "node ",
	  " has frozen a GFS2 filesystem: \"fsfreeze --unfreeze\" on that node resumes writes",
	  true },
	{ "disk:", "node ",
	  " gets no response from the shared disk: restore its storage paths, or fence it", true },
	{ "withdraw:", "node ",
	  " has withdrawn from a GFS2 filesystem after an error: see dmesg there, and reboot it",
	  true },
	{ "daemon:", "node ",
	  " has a vcs-dlmd that is hung or has exited: it reboots unless the daemon resumes",
	  true },
	{ "deadlock:", "node ",
	  " cannot replay a journal, because fsfreeze has deadlocked its GFS2: it will be fenced if quorum allows; otherwise bring the missing nodes back",
	  true },
};

static const struct explanation *find_explanation(const char *cause)
{
	for (size_t i = 0; i < sizeof(explanations) / sizeof(*explanations); i++)
		if (!strncmp(cause, explanations[i].prefix, strlen(explanations[i].prefix)))
			return &explanations[i];
	return NULL;
}

bool stall_cause_is_fault(const char *cause)
{
	const struct explanation *explanation = find_explanation(cause);

	return explanation && explanation->is_fault;
}

static bool has_withdrawn_filesystem(const char *cluster)
{
	bool withdrawn = false;
	char pattern[128], flag[4];
	glob_t files;

	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/withdraw", cluster);
	if (glob(pattern, GLOB_NOSORT, NULL, &files))
		return false;
	for (size_t i = 0; i < files.gl_pathc; i++)
		withdrawn |= file_read_line(flag, sizeof(flag), "%s", files.gl_pathv[i]) &&
			     *flag == '1';
	globfree(&files);
	return withdrawn;
}

bool cluster_has_lockspace(struct vcsctl *ctl, const char *cluster)
{
	struct vcs_error e;
	json_t *listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER, cluster, &e), *listener;
	bool found = false;
	size_t i;

	json_array_foreach(listeners, i, listener)
		found |= !!dlm_group_lockspace(vcs_json_str(listener, "listener"));
	json_decref(listeners);
	return found;
}

/* Returns true if vcs-dlmd's socket thread, which also handles POSIX locks, does not respond. */
static bool dlmd_is_hung(void)
{
	struct pollfd reply = {
		.fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
		.events = POLLIN,
	};
	bool hung;

	if (reply.fd < 0)
		return false;
	/* EAGAIN means that the backlog is full of connections that the daemon has not accepted. */
	if (connect(reply.fd, (const struct sockaddr *)&dlmd_socket_address,
		    sizeof(dlmd_socket_address)))
		hung = errno == EAGAIN;
	else
		hung = !poll(&reply, 1, DLMD_REPLY_TIMEOUT_MS);
	close(reply.fd);
	return hung;
}

static bool set_cause_from_local_fault(struct vcsctl *ctl, json_t *cluster)
{
	const char *name = vcs_json_str(cluster, "cluster"), *keyword;

	if (*vcs_json_str(cluster, "waiting_for") ||
	    strcmp(vcs_json_str(cluster, "state"), "member"))
		return false;
	if (cluster_has_lockspace(ctl, name) && dlmd_is_hung())
		keyword = "daemon";
	else if (has_withdrawn_filesystem(name))
		keyword = "withdraw";
	else
		return false;
	json_object_set_new(cluster, "waiting_for",
			    json_sprintf("%s:%" PRId64, keyword,
					 vcs_json_int(cluster, "local_node")));
	return true;
}

/*
 * If @cluster is waiting for a recovery and any listener reports a fault, make that fault the wait
 * cause. The kernel reports only the first waiting listener, whose wait may be just a symptom.
 */
static void set_cause_from_listener_fault(struct vcsctl *ctl, json_t *cluster)
{
	const char *cause = vcs_json_str(cluster, "waiting_for");
	json_t *listeners, *listener;
	struct vcs_error e;
	size_t i;

	if (strcmp(cause, "journals") && strncmp(cause, "start", 5))
		return;
	listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER,
				    vcs_json_str(cluster, "cluster"), &e);
	json_array_foreach(listeners, i, listener)
		if (stall_cause_is_fault(vcs_json_str(listener, "waiting_for")))
			json_object_set(cluster, "waiting_for",
					json_object_get(listener, "waiting_for"));
	json_decref(listeners);
}

bool stall_find_cause(struct vcsctl *ctl, json_t *cluster)
{
	set_cause_from_listener_fault(ctl, cluster);
	return set_cause_from_local_fault(ctl, cluster);
}

/* Returns the time since the node became suspect, or -1 if the cluster log no longer shows it. */
static int64_t suspicion_age_ms(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	struct vcs_error e;
	json_t *log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, cluster, &e), *entry;
	struct timespec now;
	int64_t ms = -1;
	size_t i;

	clock_gettime(CLOCK_REALTIME, &now);
	json_array_foreach(log, i, entry)
		if (vcs_json_int(entry, "nodeid") == nodeid &&
		    !strcmp(vcs_json_str(entry, "log_code"), "suspect"))
			ms = now.tv_sec * 1000LL + now.tv_nsec / 1000000 -
			     vcs_json_int(entry, "time_ns") / 1000000;
	json_decref(log);
	return ms;
}

int64_t stall_age_ms(struct vcsctl *ctl, const json_t *cluster)
{
	const char *cause = vcs_json_str(cluster, "waiting_for");
	const char *name = vcs_json_str(cluster, "cluster");
	json_t *listeners, *listener;
	unsigned int nodeid;
	struct vcs_error e;
	int64_t ms = -1;
	size_t i;

	if (!*cause || strcmp(vcs_json_str(cluster, "state"), "member"))
		return -1;
	if (sscanf(cause, "heartbeat:%u", &nodeid) == 1)
		return suspicion_age_ms(ctl, name, nodeid);
	listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER, name, &e);
	json_array_foreach(listeners, i, listener)
		if (!strcmp(vcs_json_str(listener, "waiting_for"), cause) &&
		    vcs_json_int(listener, "since_ms") > ms)
			ms = vcs_json_int(listener, "since_ms");
	json_decref(listeners);
	return ms;
}

static void explain_cause(const char *cause, char *text, size_t size)
{
	const struct explanation *e = find_explanation(cause);
	unsigned int nodeid;

	if (e && sscanf(cause + strlen(e->prefix), "%u", &nodeid) == 1 && nodeid)
		snprintf(text, size, "; %s%u%s", e->before, nodeid, e->after);
	else if (!strcmp(cause, "journals"))
		snprintf(text, size,
			 "; if all remaining nodes have GFS2 mounted read-only, reboot them");
}

const char *stall_describe(const char *cause, int64_t age_ms, char text[STALL_TEXT_MAX])
{
	char age[32], explanation[256] = "";

	explain_cause(cause, explanation, sizeof(explanation));
	snprintf(text, STALL_TEXT_MAX, "%s%s%s%s", *cause ? cause : "nothing",
		 age_ms < 0 ? "" : ", for ", age_ms < 0 ? "" : age_text(age_ms, age, sizeof(age)),
		 explanation);
	return text;
}
