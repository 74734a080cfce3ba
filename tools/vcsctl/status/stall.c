// SPDX-License-Identifier: GPL-2.0-only
/*
 * Diagnosing stalls. A "cause" names what a node is waiting for. It is a keyword, optionally
 * followed by a colon and a node ID or name, such as "fence:2". The manual lists the causes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "lib/cluster/dlm_group.h"
#include "vcsctl/node_name.h"
#include "status.h"

#define ASK_NODE	"run \"vcsctl status\" on {node}"
#define ASK_LISTENERS	"\"vcsctl listener list\" shows which service is affected"

/*
 * The explanation of each wait cause; the first match is used. A @cause that ends with a colon
 * matches as a prefix. The placeholders {node} and {arg} stand for the node whose ID follows the
 * colon, and expand to that node's name. If the node has no name, {node} expands to a label such as
 * "node 3", and {arg} to a command argument such as "3".
 */
static const struct explanation {
	const char *cause, *meaning, *remedy;
	bool is_fault;		/* see stall_cause_is_fault() */
} explanations[] = {
	{ "fence:0", "the cluster is still determining which nodes must be fenced",
	  "see \"vcsctl log\"", false },
	{ "fence:", "recovery cannot start until {node} is fenced",
	  "see \"vcsctl log -n {arg}\"; if fencing keeps failing, power off {node} by hand, then run \"vcsctl fence confirm {arg}\"",
	  false },
	{ "heartbeat:",
	  "{node} is not sending heartbeats; after a network outage, it is given a grace period to reconnect before it is fenced",
	  "check the power and the network of {node}", false },
	{ "stop:", "recovery cannot start until a service on {node} has paused", ASK_NODE, false },
	{ "upgrade:", "a local service cannot start while {node} runs an older release of VCS",
	  "upgrade {node} and load its new modules, or make it leave the cluster", false },
	{ "start:", "{node} has not finished its part of a recovery", ASK_NODE, false },
	{ "read:", "a daemon on {node} is not reading its cluster messages", ASK_NODE, false },
	{ "messages", "the members are not acknowledging this node's cluster messages",
	  "run \"vcsctl status\" on the other nodes, and \"vcsctl check\" to test the network",
	  false },
	{ "tcp:",
	  "{node} does not respond reliably on TCP port " REACH_PORT_TEXT ", which GFS2 needs",
	  "check the cable, switch port and firewall of {node}", true },
	{ "frozen:", "{node} has frozen a GFS2 filesystem, which blocks all writes",
	  "run \"fsfreeze --unfreeze MOUNTPOINT\" on {node}", true },
	{ "disk:", "{node} gets no response from the shared disk",
	  "restore the storage paths of {node}, or run \"vcsctl fence node {arg}\" on another node",
	  true },
	{ "journals",
	  "GFS2 is checking its journals after a node joined, left or failed, and will replay them if needed",
	  "wait. If all remaining nodes have GFS2 mounted read-only, reboot them, because a read-only mount cannot replay a journal",
	  false },
	{ "quorum", "recovery is blocked until there is quorum", "", false },
	{ "sync", "the members are synchronizing after a membership change, which requires quorum",
	  "run \"vcsctl check\" to test the network", false },
	{ "view", "this node has neither joined an existing cluster nor formed a new one",
	  "start the other nodes; if they are up, run \"vcsctl check\" to test the network",
	  false },
	{ "provider", "the membership daemon is not connected",
	  "run \"systemctl status corosync vcs-corosyncd\"", false },
	{ "module:", "a kernel module that the cluster needs has not been loaded yet",
	  "see \"dmesg\"", false },
	{ "unfence:", "filesystems cannot be mounted until this node is unfenced",
	  "run \"vcsctl check\"", false },
	{ "listeners",
	  "this node cannot leave, because local filesystems and services are still using the cluster",
	  "stop the services and filesystems shown by \"vcsctl listener list\"", false },
	{ "client",
	  "a local daemon that uses the cluster has exited; unless it is restarted in time, this node is evicted, and may reboot",
	  ASK_LISTENERS, false },
	{ "group", "a local service is registering with the cluster", ASK_LISTENERS, false },
	{ "recovery",
	  "a local service cannot register with the cluster until the current recovery ends",
	  ASK_LISTENERS, false },
	{ "recovery:", "a local service depends on another service, which must recover first",
	  ASK_LISTENERS, false },
	{ "stop", "recovery cannot start until a local service has paused", ASK_LISTENERS, false },
	{ "start", "a local service has not finished its part of a recovery", ASK_LISTENERS,
	  false },
};

static const struct explanation *find_stall_explanation(const char *cause)
{
	const struct explanation *e;
	size_t len;

	for (e = explanations; e < explanations + sizeof(explanations) / sizeof(*e); e++) {
		len = strlen(e->cause);
		if (!strncmp(cause, e->cause, len) && (!cause[len] || e->cause[len - 1] == ':'))
			return e;
	}
	return NULL;
}

bool stall_cause_is_fault(const char *cause)
{
	const struct explanation *explanation = find_stall_explanation(cause);

	return explanation && explanation->is_fault;
}

/*
 * The kernel reports only the first waiting listener, which may itself be blocked by another
 * listener's fault.
 */
void stall_refine_wait_cause(struct vcsctl *ctl, json_t *cluster)
{
	const char *cause = vcs_json_str(cluster, "waiting_for");
	json_t *listeners, *listener;
	struct vcs_error e;
	size_t i;

	if (strcmp(cause, "journals") && !starts_with(cause, "recovery") &&
	    !starts_with(cause, "start"))
		return;
	listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER,
				    vcs_json_str(cluster, "cluster"), &e);
	json_array_foreach(listeners, i, listener) {
		cause = vcs_json_str(listener, "waiting_for");
		if (stall_cause_is_fault(cause) || starts_with(cause, "fence:"))
			json_object_set(cluster, "waiting_for",
					json_object_get(listener, "waiting_for"));
	}
	json_decref(listeners);
}

/* Returns the time since the node became suspect, or -1 if the cluster log has no such entry. */
static int64_t ms_since_node_became_suspect(struct vcsctl *ctl, const char *cluster,
					    uint32_t nodeid)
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
		return ms_since_node_became_suspect(ctl, name, nodeid);
	listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER, name, &e);
	json_array_foreach(listeners, i, listener)
		if (!strcmp(vcs_json_str(listener, "waiting_for"), cause) &&
		    vcs_json_int(listener, "since_ms") > ms)
			ms = vcs_json_int(listener, "since_ms");
	json_decref(listeners);
	return ms;
}

/* Append @template to @text, replacing the placeholders; see struct explanation. */
static void append_expanded_template(struct vcsctl *ctl, const char *cluster, const char *cause,
				     const char *template, char text[STALL_TEXT_MAX])
{
	const char *id = strchr(cause, ':') ? strchr(cause, ':') + 1 : "", *value;
	uint32_t nodeid = strtoul(id, NULL, 10);
	size_t used, len;

	while (*template) {
		used = strlen(text);
		len = strcspn(template, "{");
		value = "";
		if (!strncmp(template + len, "{node}", strlen("{node}")))
			value = node_label(ctl, cluster, nodeid);
		else if (template[len])
			value = node_name(ctl, cluster, nodeid) ?: id;
		snprintf(text + used, STALL_TEXT_MAX - used, "%.*s%s", (int)len, template, value);
		template = template[len] ? strchr(template, '}') + 1 : "";
	}
}

const char *format_stall_cause(struct vcsctl *ctl, const char *cluster, const char *cause,
			       char text[STALL_TEXT_MAX])
{
	const struct explanation *e = find_stall_explanation(cause);
	bool names_node = e && strstr(e->meaning, "{node}");

	snprintf(text, STALL_TEXT_MAX, "%s", names_node ? e->cause : cause);
	append_expanded_template(ctl, cluster, cause, names_node ? "{arg}" : "", text);
	return text;
}

const char *stall_explain(struct vcsctl *ctl, const char *cluster, const char *cause,
			  int64_t age_ms, char text[STALL_TEXT_MAX])
{
	const struct explanation *e = find_stall_explanation(cause);
	size_t used = strlen(format_stall_cause(ctl, cluster, *cause ? cause : "nothing", text));
	char age[32];

	snprintf(text + used, STALL_TEXT_MAX - used, "%s%s%s",
		 age_ms < 0 ? "" : ", for ", age_ms < 0 ? "" : age_text(age_ms, age, sizeof(age)),
		 e ? "; " : "");
	append_expanded_template(ctl, cluster, cause, e ? e->meaning : "", text);
	return text;
}

const char *stall_remedy(struct vcsctl *ctl, const char *cluster, const char *cause,
			 char text[STALL_TEXT_MAX])
{
	const struct explanation *e = find_stall_explanation(cause);

	*text = '\0';
	append_expanded_template(ctl, cluster, cause, e ? e->remedy : "", text);
	return text;
}

const char *stall_explain_with_remedy(struct vcsctl *ctl, const char *cluster, const char *cause,
				      int64_t age_ms, char text[STALL_TEXT_MAX])
{
	const struct explanation *e = find_stall_explanation(cause);

	stall_explain(ctl, cluster, cause, age_ms, text);
	if (e && *e->remedy) {
		append_expanded_template(ctl, cluster, cause, "; ", text);
		append_expanded_template(ctl, cluster, cause, e->remedy, text);
	}
	return text;
}
