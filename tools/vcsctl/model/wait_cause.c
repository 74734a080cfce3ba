// SPDX-License-Identifier: GPL-2.0-only
/*
 * The table of wait causes. The manual's list is generated from it, and test_wait_causes.py
 * compares it with the causes that the modules and the daemons report.
 *
 * In a pattern, ":N" matches a node ID and ":NAME" any text. The first match counts. {node} stands
 * for that node in a sentence, and {arg} in a remedy's command.
 */
#include "lib/net/tcp_probe.h"
#include "lib/sys/array.h"
#include "lib/sys/strbuf.h"
#include "lib/sys/table.h"
#include "lib/sys/text.h"
#include "wait_cause.h"

#define ASK_NODE	"run \"vcsctl status\" on {node}"
#define ASK_LISTENERS	"\"vcsctl listener list\" shows which service is affected"
#define ASK_FENCE \
	"see \"vcsctl log -n {arg}\"; if fencing keeps failing, power off {node} by hand, then run \"vcsctl fence confirm {arg}\""
#define STOP_LISTENERS	"stop the services and filesystems shown by \"vcsctl listener list\""

static const struct wait_cause_row {
	const char *pattern;
	enum wait_kind kind;
	const char *meaning, *remedy;
} rows[] = {
	{ "client", WAIT_OTHER,
	  "a local daemon that uses the cluster has exited; unless it is restarted in time, this node is evicted, and may reboot",
	  ASK_LISTENERS },
	{ "cluster:NAME", WAIT_OTHER,
	  "a kernel module uses a cluster of which this node is not a member",
	  "join that cluster, or correct its name in the configuration of the module" },
	{ "disk:N", WAIT_FAULT, "{node} gets no response from the shared disk",
	  "restore the storage paths of {node}, or run \"vcsctl fence node {arg}\" on another node"
	},
	{ "fence:0", WAIT_FENCE, "the cluster is still determining which nodes must be fenced",
	  "see \"vcsctl log\"" },
	{ "fence:N", WAIT_FENCE, "recovery cannot start until {node} is fenced", ASK_FENCE },
	{ "frozen:N", WAIT_FAULT, "{node} has frozen a GFS2 filesystem, which blocks all writes",
	  "run \"fsfreeze --unfreeze MOUNTPOINT\" on {node}" },
	{ "group", WAIT_OTHER, "a local service is registering with the cluster", ASK_LISTENERS },
	{ "heartbeat:N", WAIT_HEARTBEAT,
	  "{node} is not sending heartbeats; after a network outage, it is given a grace period to reconnect before it is fenced",
	  "check the power and the network of {node}" },
	{ "join", WAIT_OTHER, "a local service cannot start until this node is a member",
	  "see \"vcsctl status\"" },
	{ "journals", WAIT_RECOVERY,
	  "GFS2 is checking its journals after a node joined, left or failed, and will replay them if needed",
	  "wait. If all remaining nodes have GFS2 mounted read-only, reboot them, because a read-only mount cannot replay a journal"
	},
	{ "listeners", WAIT_OTHER,
	  "this node cannot leave, because local filesystems and services are still using the cluster",
	  STOP_LISTENERS },
	{ "messages", WAIT_OTHER, "the members are not acknowledging this node's cluster messages",
	  "run \"vcsctl status\" on the other nodes, and \"vcsctl check\" to test the network" },
	{ "module:NAME", WAIT_OTHER,
	  "a kernel module that the cluster needs has not been loaded yet", "see \"dmesg\"" },
	{ "provider", WAIT_OTHER, "the membership daemon is not connected",
	  "run \"systemctl status corosync vcs-corosyncd\"" },
	{ "quorum", WAIT_QUORUM, "recovery is blocked until there is quorum", "" },
	{ "read:N", WAIT_OTHER, "a daemon on {node} is not reading its cluster messages",
	  ASK_NODE },
	{ "recovery", WAIT_RECOVERY,
	  "a local service cannot register with the cluster until the current recovery ends",
	  ASK_LISTENERS },
	{ "recovery:NAME", WAIT_RECOVERY,
	  "a local service depends on another service, which must recover first", ASK_LISTENERS },
	{ "release", WAIT_OTHER,
	  "this node was evicted, and cannot rejoin while a local service still uses the cluster",
	  STOP_LISTENERS },
	{ "start", WAIT_RECOVERY, "a local service has not finished its part of a recovery",
	  ASK_LISTENERS },
	{ "start:N", WAIT_RECOVERY, "{node} has not finished its part of a recovery", ASK_NODE },
	{ "stop", WAIT_OTHER, "recovery cannot start until a local service has paused",
	  ASK_LISTENERS },
	{ "stop:N", WAIT_OTHER, "recovery cannot start until a service on {node} has paused",
	  ASK_NODE },
	{ "sync", WAIT_OTHER,
	  "the members are synchronizing after a membership change, which requires quorum",
	  "run \"vcsctl check\" to test the network" },
	{ "tcp:N", WAIT_FAULT,
	  "{node} does not respond reliably on TCP port " REACH_PORT_TEXT ", which GFS2 needs",
	  "check the cable, switch port and firewall of {node}" },
	{ "unfence:NAME", WAIT_UNFENCE, "filesystems cannot be mounted until this node is unfenced",
	  "run \"vcsctl check\"" },
	{ "unreadable:N", WAIT_FAULT,
	  "vcs-guestd cannot read the messages from {node}, so it manages no guests on this host",
	  "install the same release of vcs-guestd on this host as on {node}, and restart it" },
	{ "upgrade:N", WAIT_OTHER,
	  "a local service cannot start while {node} runs an older release of VCS",
	  "upgrade {node} and load its new modules, or make it leave the cluster" },
	{ "view", WAIT_OTHER,
	  "this node has neither joined an existing cluster nor formed a new one",
	  "start the other nodes; if they are up, run \"vcsctl check\" to test the network" },
};

static bool pattern_matches(const char *pattern, const char *text, uint32_t *nodeid)
{
	size_t len = strcspn(pattern, ":");

	if (!strcmp(pattern + len, ":N"))
		return !strncmp(pattern, text, len + 1) &&
		       text_parse_u32(text + len + 1, 1, UINT32_MAX, nodeid);
	if (!strcmp(pattern + len, ":NAME"))
		return !strncmp(pattern, text, len + 1);
	return !strcmp(pattern, text);
}

void wait_cause_parse(struct wait_cause *cause, const char *text)
{
	*cause = (struct wait_cause){ .kind = *text ? WAIT_OTHER : WAIT_NOTHING };
	snprintf(cause->text, sizeof(cause->text), "%s", text);
	text_sanitize(cause->text);
	strcpy(cause->label, cause->text);
	for_each_of(row, rows)
		if (pattern_matches(row->pattern, text, &cause->nodeid)) {
			cause->row = row;
			cause->kind = row->kind;
			return;
		}
}

void wait_cause_name_node(struct wait_cause *cause, const char *label, const char *argument)
{
	snprintf(cause->node, sizeof(cause->node), "%s", label);
	snprintf(cause->label, sizeof(cause->label), "%.*s:%s", (int)strcspn(cause->text, ":"),
		 cause->text, argument);
}

static char *expand(const char *text, const char *label, const char *argument)
{
	struct strbuf out = {};

	for (const char *at; (at = strchr(text, '{')); text = strchr(at, '}') + 1)
		strbuf_add(&out, "%.*s%s", (int)(at - text), text, at[1] == 'n' ? label : argument);
	strbuf_add(&out, "%s", text);
	return strbuf_take(&out);
}

char *wait_cause_explain(const struct wait_cause *cause, int64_t age_ms)
{
	autofree char *meaning = expand(cause->row ? cause->row->meaning : "", cause->node, "");

	return format("%s%s%s%s%s", cause->kind ? cause->label : "nothing",
		      age_ms < 0 ? "" : ", for ", age_ms < 0 ? "" : format_age(age_ms).text,
		      *meaning ? "; " : "", meaning);
}

char *wait_cause_remedy(const struct wait_cause *cause)
{
	return expand(cause->row ? cause->row->remedy : "", cause->node,
		      cause->nodeid ? strchr(cause->label, ':') + 1 : "");
}

char *wait_cause_fence_remedy(const char *label, const char *argument)
{
	return expand(ASK_FENCE, label, argument);
}
