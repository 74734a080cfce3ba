// SPDX-License-Identifier: GPL-2.0-only
/*
 * Human-readable text for the protocol's codes, and counting of repeated log entries. These
 * functions take no locks and may be called in any context. The texts contain references such as
 * "{node 1}" or "{node 1,3}", which vcsctl replaces with node names; see vcs_log().
 */
#include "profile.h"
#include "text.h"

const char *cman_suspect_reason_text(enum cman_suspect_reason reason)
{
	switch (reason) {
	case CMAN_SUSPECT_NONE:
		return "heartbeats resumed";
	case CMAN_SUSPECT_SILENT:
		return "no heartbeat";
	case CMAN_SUSPECT_STALLED:
		return "processes stalled";
	case CMAN_SUSPECT_LOST:
		return "connection lost";
	case CMAN_SUSPECT_DYING:
		return "announced a panic or shutdown";
	}
	return "?";
}

const char *cman_role_text(enum cman_role role)
{
	switch (role) {
	case CMAN_ROLE_DISCOVERING:
		return "discovering";
	case CMAN_ROLE_JOINING:
		return "joining";
	case CMAN_ROLE_MEMBER:
		return "member";
	case CMAN_ROLE_ENDED:
		return "ended";
	}
	return "?";
}

const char *cman_drop_reason_text(enum cman_drop drop)
{
	static const char * const names[CMAN_DROP_COUNT] = {
		[CMAN_DROP_NONE] = "none",
		[CMAN_DROP_SHORT] = "short",
		[CMAN_DROP_LONG] = "long",
		[CMAN_DROP_TYPE] = "type",
		[CMAN_DROP_RANGE] = "range",
		[CMAN_DROP_SENDER] = "sender",
		[CMAN_DROP_UUID] = "uuid",
		[CMAN_DROP_STALE] = "stale",
		[CMAN_DROP_STATE] = "state",
		[CMAN_DROP_OPTIONS] = "options",
		[CMAN_DROP_MAGIC] = "magic",
		[CMAN_DROP_VERSION] = "version",
		[CMAN_DROP_CLUSTER] = "cluster",
		[CMAN_DROP_AUTH] = "auth",
		[CMAN_DROP_REPLAY] = "replay",
		[CMAN_DROP_MEMORY] = "memory",
		[CMAN_DROP_DUPLICATE] = "duplicate",
	};

	return drop < CMAN_DROP_COUNT && names[drop] ? names[drop] : "?";
}

void cman_format_node_ids(const struct cman_config *config, cman_set set, char *text, size_t len)
{
	size_t used = 0;
	u32 i;

	cman_for_each(i, set & cman_configured_nodes(&config->nodes))
		used += scnprintf(text + used, len - used, "%s%u", used ? "," : "",
				  config->nodes.node[i].nodeid);
	if (!used)
		scnprintf(text, len, "none");
}

void cman_format_node_refs(const struct cman_config *config, cman_set set, char *text,
			   size_t len)
{
	/*
	 * @ids is at least as large as any caller's buffer. So whenever the list of IDs is
	 * truncated, the closing brace is cut off too, which marks the list as incomplete.
	 */
	char ids[192];

	cman_format_node_ids(config, set, ids, sizeof(ids));
	if (set & cman_configured_nodes(&config->nodes))
		scnprintf(text, len, "{node %s}", ids);
	else
		scnprintf(text, len, "%s", ids);
}

void cman_format_quorum(const struct cman_config *config,
			const struct cman_action *action, char *text, size_t len)
{
	u32 have = action->quorate.have, need = action->quorate.need;
	char silent[128];
	size_t used;

	switch (action->quorate.reason) {
	case CMAN_Q_OK:
		scnprintf(text, len, "enough votes are present");
		break;
	case CMAN_Q_VOTES:
		cman_format_node_refs(config, action->quorate.silent, silent, sizeof(silent));
		if (cman_is_joint_config(&config->nodes))
			used = scnprintf(text, len,
					 "an unfinished nodelist change needs a majority of both the old and the new votes");
		else
			used = scnprintf(text, len, "%u of %u required votes are present", have,
					 need);
		if (action->quorate.silent)
			scnprintf(text + used, len - used, "; unreachable: %s", silent);
		break;
	case CMAN_Q_BEHIND:
		scnprintf(text, len, "catching up with a newer view");
		break;
	case CMAN_Q_WAIT_FENCE:
		scnprintf(text, len,
			  "{node %u} is unreachable; waiting until it is fenced or returns",
			  action->quorate.nodeid);
		break;
	}
}

void cman_format_wait_status(const struct cman_config *config,
			     const struct cman_wait_status *wait, char *text, size_t len)
{
	u32 left = (wait->left_ms + 999) / 1000;
	char set[128];

	cman_format_node_refs(config, wait->missing, set, sizeof(set));
	switch (wait->reason) {
	case CMAN_FORM_VOTES:
		scnprintf(text, len,
			  "no cluster yet: a majority of the votes is required, missing: %s",
			  set);
		break;
	case CMAN_FORM_ALL:
		scnprintf(text, len,
			  "no cluster yet: all nodes are required, missing: %s",
			  set);
		break;
	case CMAN_FORM_LATE:
		scnprintf(text, len,
			  "no cluster yet: in %u s, the cluster will form and fence the missing nodes: %s",
			  left, set);
		break;
	case CMAN_FORM_SINGLE_NODE:
		scnprintf(text, len,
			  "no cluster yet: the nodelist has no other node; forming a single-node cluster in %u s unless a peer appears",
			  left);
		break;
	case CMAN_FORM_DUPLICATE:
		scnprintf(text, len,
			  "no cluster yet: another host or a previous incarnation is still using this node ID");
		break;
	case CMAN_FORM_PARTITIONED:
		scnprintf(text, len,
			  "no cluster yet: %s cannot all reach each other; check their network links",
			  set);
		break;
	case CMAN_FORM_NO_REPLY:
		scnprintf(text, len,
			  "a cluster exists but does not reply to join requests; check the link to %s",
			  set);
		break;
	case CMAN_FORM_UNKNOWN_NODE:
		if (cman_nodeid_is_deleted(&config->nodes, wait->unknown_nodeid))
			scnprintf(text, len,
				  "no cluster yet: removed {node %u} may be running its own cluster; power it off, then run \"vcsctl fence confirm\"",
				  wait->unknown_nodeid);
		else
			scnprintf(text, len,
				  "no cluster yet: {node %u} has this cluster's key but a different nodelist; start it if down, or correct the nodelists",
				  wait->unknown_nodeid);
		break;
	case CMAN_FORM_OUTDATED:
		scnprintf(text, len,
			  "not joining: quorum was forced, and the missing nodes might be running a second cluster; start or fence %s",
			  set);
		break;
	case CMAN_FORM_SECOND_CLUSTER:
		scnprintf(text, len,
			  "not joining: quorum was forced here, but a cluster with the earlier nodelist is running on %s",
			  set);
		break;
	case CMAN_FORM_UNFINISHED:
		scnprintf(text, len,
			  "not joining yet: the cluster needs more votes to finish an interrupted nodelist change; start %s",
			  set);
		break;
	case CMAN_FORM_TIE:
		scnprintf(text, len,
			  "no cluster yet: two interrupted nodelist changes left conflicting nodelists; start all nodes, or see \"vcsctl quorum force -h\"");
		break;
	case CMAN_FORM_REMOVED:
		scnprintf(text, len,
			  "this node was removed from the cluster and cannot join; if intended, stop VCS and delete this node's files in /etc/vcs");
		break;
	case CMAN_FORM_JOINING:
		scnprintf(text, len,
			  "waiting to be admitted to the cluster of %s; for details, see the cluster log on a member",
			  set);
		break;
	}
}

static const char *option_text(enum cman_option option)
{
	switch (option) {
	case CMAN_OPT_NODELIST:
		return "the nodelist (node IDs and votes)";
	case CMAN_OPT_HEARTBEAT:
		return "heartbeat=";
	case CMAN_OPT_DEAD_THRESHOLD:
		return "dead_threshold=";
	case CMAN_OPT_STALL:
		return "stall_timeout=";
	case CMAN_OPT_FORMATION_WAIT:
		return "heartbeat= or dead_threshold=";
	case CMAN_OPT_TWO_NODE:
		return "two_node=";
	case CMAN_OPT_REBOOT_FENCES:
		return "reboot_fences=";
	case CMAN_OPT_TIE_BREAKER:
		return "tie_breaker=";
	default:
		return "an option";
	}
}

/*
 * Format a peer's @timing (see cman_pack_heartbeat_options()) as join options. Return false if the
 * timing is unknown, or if @option is not a timing option.
 */
static bool format_heartbeat_option(enum cman_option option, u64 timing, char *text, size_t len)
{
	u32 heartbeat_ms = timing >> 32, dead = (u32)timing, i;

	if (!timing || (option != CMAN_OPT_HEARTBEAT &&
			option != CMAN_OPT_DEAD_THRESHOLD &&
			option != CMAN_OPT_FORMATION_WAIT))
		return false;
	scnprintf(text, len, "heartbeat=%u,dead_threshold=%u", heartbeat_ms, dead);
	for (i = 0; i < ARRAY_SIZE(cman_profiles); i++)
		if (cman_profiles[i].heartbeat_ms == heartbeat_ms &&
		    cman_profiles[i].dead == dead)
			scnprintf(text, len, "profile=%s", cman_profiles[i].name);
	return true;
}

void cman_format_eviction(const struct cman_action *action, char *text, size_t len)
{
	if (action->evicted.by)
		scnprintf(text, len, "reported by {node %u}; see its log for details",
			  action->evicted.by);
	else
		scnprintf(text, len, "see the log of a remaining member for details");
}

int cman_format_refusal(const struct cman_action *action, char *text, size_t len)
{
	char timing[48];

	switch (action->refused.option) {
	case CMAN_OPT_NODEID_IN_USE:
		scnprintf(text, len,
			  "this node ID is in use by another host (reported by {node %u}); give each node a unique ID",
			  action->refused.by);
		return -EADDRINUSE;
	case CMAN_OPT_INCARNATION_ENDED:
		scnprintf(text, len,
			  "the cluster continued without this node before it had finished joining; join again");
		return -ESTALE;
	case CMAN_OPT_WITNESS:
		scnprintf(text, len,
			  "this node ID belongs to a witness; restore \"witness = 1\" in fence.conf, or remove the node and add it with a new ID");
		return -EINVAL;
	default:
		if (format_heartbeat_option(action->refused.option, action->refused.timing, timing,
					    sizeof(timing)))
			scnprintf(text, len,
				  "%s differs: {node %u} has %s; use the same setting on all nodes",
				  option_text(action->refused.option),
				  action->refused.by, timing);
		else
			scnprintf(text, len,
				  "%s differs from that of {node %u}; use the same setting on all nodes",
				  option_text(action->refused.option), action->refused.by);
		return -EINVAL;
	}
}

static void describe_quorum_loss(const struct cman_config *config, cman_set silent,
				 char *text, size_t len)
{
	char set[128];

	if (!silent) {
		scnprintf(text, len,
			  "the remaining members have no majority; decisions now require the agreement of every remaining member");
		return;
	}
	cman_format_node_refs(config, silent, set, sizeof(set));
	scnprintf(text, len,
		  "majority lost; waiting until these unreachable members are fenced or return: %s",
		  set);
}

static void describe_refused_joiner(const struct cman_action *action, char *text, size_t len)
{
	u32 nodeid = action->log.nodeid;
	u64 option = action->log.a;
	char timing[48];

	if (option == CMAN_OPT_NODEID_IN_USE)
		scnprintf(text, len,
			  "refused a second host as {node %u}: the node ID is in use; give each host a unique nodeid=",
			  nodeid);
	else if (format_heartbeat_option(option, action->log.b, timing, sizeof(timing)))
		scnprintf(text, len,
			  "refused {node %u}: %s differs (that node has %s); use the same setting on all nodes",
			  nodeid, option_text(option), timing);
	else
		scnprintf(text, len,
			  "refused {node %u}: %s differs; use the same setting on all nodes",
			  nodeid, option_text(option));
}

/*
 * Message templates. $n expands to a reference to log.nodeid, $a to log.a as a number, and $b to
 * log.b as a ballot. $A and $B expand to log.a and log.b as node sets. cman_format_log_entry()
 * handles unlisted codes.
 */
static const char * const log_lines[] = {
	[CMAN_LOG_CLUSTER_FOUND] =
		"found an existing cluster on $n; requesting to join",
	[CMAN_LOG_FORM_PROPOSE] = "proposing a new cluster with $A, $b",
	[CMAN_LOG_FORM_RECOVERED] =
		"re-proposing the new cluster's first view, which was accepted under $b",
	[CMAN_LOG_CONFIRMATION_CANCELLED] =
		"$n has started, which cancels the power-off confirmation of $A; repeat \"vcsctl fence confirm\" for each node that is still off",
	[CMAN_LOG_PREPARE] = "starting as coordinator of generation $a, $b",
	[CMAN_LOG_RECOVERED] =
		"recovered the proposal for consensus slot $a, accepted under $b",
	[CMAN_LOG_PROPOSE_VIEW] = "proposing view $a; nodes to remove: $B",
	[CMAN_LOG_DEAD] =
		"$n is unreachable from $A",
	[CMAN_LOG_GRACE_PERIOD] =
		"quorum regained; waiting up to $a s for $B to return",
	[CMAN_LOG_EVICT] =
		"evicting $n because it has lost its link to some members (the local node cannot reach: $A)",
	[CMAN_LOG_PREQUORUM_FENCE] =
		"requesting a pre-quorum fence of $n",
	[CMAN_LOG_SUPERSEDED] =
		"$n has restarted; its previous incarnation needs no further fencing",
	[CMAN_LOG_JOIN_BLOCKED] =
		"$n cannot join yet: it might have to be fenced first",
	[CMAN_LOG_JOIN_PARTITIONED] =
		"$n cannot join yet: it has no link to $A",
	[CMAN_LOG_JOIN_DUPLICATE] =
		"$n cannot join yet: another host or a previous incarnation is still using its node ID",
	[CMAN_LOG_JOIN_READY] = "$n responded to the join challenge",
	[CMAN_LOG_STARVED] = "heartbeat timer ran $a ms late; extending the timeouts of all peers",
	[CMAN_LOG_JOIN_NO_REPLY] =
		"no member replies to join requests; restarting discovery",
	[CMAN_LOG_SELF_EVICT] =
		"found a conflicting cluster that takes precedence; leaving the current cluster",
	[CMAN_LOG_NODELIST] = "adopted nodelist version $a; active nodes: $B",
	[CMAN_LOG_JOIN_NODELIST] =
		"$n cannot join yet: its nodelist (version $a) differs from the cluster's",
	[CMAN_LOG_FORCE_IGNORED] =
		"ignoring forced nodelist version $a because this cluster is quorate; power off the node where it was forced",
	[CMAN_LOG_FORCE_INCOMPLETE] =
		"ignoring forced nodelist version $a because it lacks a change that the local nodelist has; see \"Disaster recovery\" in the manual",
	[CMAN_LOG_FORCE_SECOND_CLUSTER] =
		"ignoring forced nodelist version $a because this node may be in a second cluster; reboot this node so that it can rejoin",
	[CMAN_LOG_OUTDATED] =
		"leaving the cluster: quorum is lost, and the restarted nodes needed to regain it have a newer or conflicting nodelist",
	[CMAN_LOG_WITNESS_PROVEN] = "$n is recorded as a witness, and no longer needs a fence",
	[CMAN_LOG_ONLY_WITNESSES] =
		"the last storage node has left, so this witness leaves too, and can help to form a new cluster",
	[CMAN_LOG_LINK_UP] = "link $a from $n is up again",
	[CMAN_LOG_LINK_UNSTABLE] =
		"link $a from $n is losing packets; check its cables and switches",
	[CMAN_LOG_LINK_DOWN] =
		"link $a from $n is down; check its cables, switches and firewalls",
};

static void expand_log_placeholder(const struct cman_config *config,
				   const struct cman_action *action, char placeholder, char *text,
				   size_t len)
{
	u64 a = action->log.a, b = action->log.b;

	switch (placeholder) {
	case 'n':
		scnprintf(text, len, "{node %u}", action->log.nodeid);
		break;
	case 'a':
		scnprintf(text, len, "%llu", a);
		break;
	case 'b':
		scnprintf(text, len, "ballot %u of {node %u}", (u32)(b >> 32),
			  (u32)b);
		break;
	default:
		cman_format_node_refs(config, cman_set_from_u64(placeholder == 'A' ? a : b), text,
				      len);
	}
}

void cman_format_log_entry(const struct cman_config *config,
			   const struct cman_action *action, char *text, size_t len)
{
	enum cman_log_code code = action->log.code;
	const char *line = "?";
	size_t used = 0;

	if (code == CMAN_LOG_FORM_WAITING) {
		const struct cman_wait_status wait = {
			.reason = action->log.b,
			.missing = cman_set_from_u64(action->log.a),
			.unknown_nodeid = (u32)action->log.a,
			.left_ms = config->join_wait_ms,
		};

		cman_format_wait_status(config, &wait, text, len);
		return;
	}
	if (code == CMAN_LOG_QUORUM_LOST) {
		describe_quorum_loss(config, cman_set_from_u64(action->log.a), text, len);
		return;
	}
	if (code == CMAN_LOG_REFUSED) {
		describe_refused_joiner(action, text, len);
		return;
	}
	if (code < ARRAY_SIZE(log_lines) && log_lines[code])
		line = log_lines[code];
	for (; *line && used + 1 < len; line++) {
		if (*line != '$') {
			text[used++] = *line;
			continue;
		}
		expand_log_placeholder(config, action, *++line, text + used, len - used);
		used += strlen(text + used);
	}
	text[used] = '\0';
}

/*
 * True if log entries with @code have a ballot in log.b, which is ignored when detecting repeats.
 */
static bool log_code_has_ballot(enum cman_log_code code)
{
	return code == CMAN_LOG_PREPARE || code == CMAN_LOG_RECOVERED ||
	       code == CMAN_LOG_FORM_PROPOSE || code == CMAN_LOG_FORM_RECOVERED;
}

static bool log_entry_equal(const struct cman_action *x, const struct cman_action *y)
{
	return x->log.code == y->log.code && x->log.nodeid == y->log.nodeid &&
	       x->log.incarnation == y->log.incarnation &&
	       x->log.a == y->log.a &&
	       (x->log.b == y->log.b || log_code_has_ballot(x->log.code));
}

/* Return the repeat counter for @line. If there is none, reuse the least recently used counter. */
static struct cman_repeat *find_or_recycle_counter(struct cman_repeats *repeats,
						   const struct cman_action *line)
{
	struct cman_repeat *repeat, *oldest = repeats->list;

	for (repeat = repeats->list;
	     repeat < repeats->list + ARRAY_SIZE(repeats->list); repeat++) {
		if (repeat->count && log_entry_equal(&repeat->line, line))
			return repeat;
		if (repeat->last_rx_ms < oldest->last_rx_ms)
			oldest = repeat;
	}
	oldest->count = 0;
	return oldest;
}

/**
 * cman_count_log_occurrence() - count the occurrences of a log entry
 * @repeats: zero-initialized state, locked by the caller
 * @line: a CMAN_ACT_LOG action
 * @now_ms: monotonic time
 *
 * The protocol repeats a log entry for as long as the logged condition lasts. The count lets the
 * caller keep such entries from flooding the cluster log.
 *
 * Return: the number of occurrences including this one, so 1 for a new entry.
 */
u32 cman_count_log_occurrence(struct cman_repeats *repeats, const struct cman_action *line,
			      u64 now_ms)
{
	struct cman_repeat *repeat = find_or_recycle_counter(repeats, line);

	if (now_ms - repeat->last_rx_ms >= CMAN_REPEAT_FORGET_MS)
		repeat->count = 0;
	repeat->line = *line;
	repeat->last_rx_ms = now_ms;
	return ++repeat->count;
}
