// SPDX-License-Identifier: GPL-2.0-only
/*
 * The human-readable output of "vcsctl status": a headline, followed by labeled fields. To fit on
 * one screen, long lists are shortened unless the output is verbose.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <time.h>
#include "lib/cluster/patch_level.h"
#include "vcsctl/node_name.h"
#include "summary.h"

#define FIELD_INDENT	15
#define FIELD_MAX	4096
/* Without --verbose, a list shows at most NAMES_MAX names per line, and LINES_MAX lines. */
#define NAMES_MAX	6
#define LINES_MAX	3

/* Returns the length of the first word. A quoted command is one word, so it is never wrapped. */
static size_t word_length(const char *text)
{
	const char *end = *text == '"' ? strchr(text + 1, '"') : NULL;

	return strchrnul(end ?: text, ' ') - text;
}

__attribute__((format(printf, 3, 4)))
static void print_field(const struct summary *s, const char *label, const char *fmt, ...)
{
	size_t column = FIELD_INDENT, len;
	char text[FIELD_MAX];
	const char *word;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	fprintf(s->out, "  %-*s", FIELD_INDENT - 2, label);
	for (word = text; *word; word += len + !!word[len]) {
		len = word_length(word);
		if (word != text && s->width && column + 1 + len > s->width) {
			column = FIELD_INDENT + 2;
			fprintf(s->out, "\n%*s", (int)column, "");
		} else if (word != text) {
			column += fprintf(s->out, " ");
		}
		column += fprintf(s->out, "%.*s", (int)len, word);
	}
	fputc('\n', s->out);
}

/* Append to @text, which has a size of FIELD_MAX. */
__attribute__((format(printf, 2, 3)))
static void text_append(char *text, const char *fmt, ...)
{
	size_t used = strlen(text);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text + used, FIELD_MAX - used, fmt, ap);
	va_end(ap);
}

static const char *cluster_name(const struct summary *s)
{
	return vcs_json_str(s->cluster, "cluster");
}

static const char *node_label_from_json(const struct summary *s, const json_t *object)
{
	return node_label(s->ctl, cluster_name(s), vcs_json_int(object, "nodeid"));
}

static void append_node_names(const struct summary *s, char *text, const json_t *ids)
{
	const json_t *id;
	size_t i;

	json_array_foreach(ids, i, id) {
		if (i == NAMES_MAX && !s->verbose) {
			text_append(text, " and %zu more", json_array_size(ids) - i);
			return;
		}
		text_append(text, "%s%s", i ? ", " : "",
			    node_label(s->ctl, cluster_name(s), json_integer_value(id)));
	}
}

static const char *format_event_time(const json_t *object, char text[48])
{
	time_t when = vcs_json_int(object, "time_ns") / 1000000000;
	struct tm tm;

	strftime(text, 48, is_same_day(when, time(NULL)) ? "%T" : "%F %T", localtime_r(&when, &tm));
	return text;
}

/* Whether the cluster is inquorate, and the online nodes are known to have too few votes. */
static bool lacks_votes_for_quorum(const json_t *c)
{
	return json_object_get(c, "present_votes") && !vcs_json_true(c, "quorate") &&
	       vcs_json_int(c, "present_votes") < vcs_json_int(c, "quorum");
}

/* Whether this node left on request. After any other departure, the kernel sets "error". */
static bool node_left_voluntarily(const json_t *cluster)
{
	return (cluster_in_state(cluster, "leaving") || cluster_in_state(cluster, "left")) &&
	       !vcs_json_int(cluster, "error");
}

static void print_headline(const struct summary *s)
{
	const json_t *c = s->cluster;
	int64_t local = vcs_json_int(c, "local_node");
	char text[FIELD_MAX] = "", since[48];

	fprintf(s->out, "%s: %s%s\n", cluster_name(s), vcs_json_str(c, "state"),
		!cluster_in_state(c, "member") ? "" :
		vcs_json_true(c, "quorate") ? ", quorate" : ", NOT quorate");
	if (local)
		text_append(text, "%s, ", node_label_with_id(s->ctl, cluster_name(s), local));
	if (json_object_get(c, "time_ns"))
		print_field(s, "this node", "%s%s %s %s", text, vcs_json_str(c, "state"),
			    cluster_in_state(c, "left") ? "at" : "since",
			    format_event_time(c, since));
	if (*cluster_state_reason(c) && !cluster_in_state(c, "member") && !node_left_voluntarily(c))
		print_field(s, "reason", "%s", cluster_state_reason(c));
	if (vcs_json_int(c, "error") && (s->verbose || !*cluster_state_reason(c)))
		print_field(s, "last error", "%s", strerror(-vcs_json_int(c, "error")));
}

static void print_verbose_fields(const struct summary *s)
{
	const json_t *c = s->cluster;
	int64_t nr = vcs_json_int(c, "nr_members");

	if (*vcs_json_str(c, "provider"))
		print_field(s, "provider", "%s", vcs_json_str(c, "provider"));
	if (vcs_json_int(c, "failure_timeout_ms"))
		print_field(s, "timeout", "%" PRId64 " ms", vcs_json_int(c, "failure_timeout_ms"));
	if (!nr)
		return;
	print_field(s, "uuid", "%s", vcs_json_str(c, "uuid"));
	print_field(s, "incarnation", "%s", vcs_json_str(c, "incarnation"));
	print_field(s, cluster_has_view(c) ? "view" : "last view",
		    "generation %" PRId64 ", %" PRId64 " member%s", vcs_json_int(c, "generation"),
		    nr, nr == 1 ? "" : "s");
}

/*
 * Print the "quorum" field. Count only the votes of online nodes, because an inquorate view still
 * includes unreachable nodes. If the cluster is inquorate despite enough online votes, show the
 * provider's reason instead of a count.
 */
static void print_quorum(const struct summary *s)
{
	const json_t *c = s->cluster;
	const char *present = json_object_get(c, "present_votes") ? "present_votes" : "total_votes";
	int64_t expected = vcs_json_int(c, "expected_votes"), needed = vcs_json_int(c, "quorum");
	uint32_t tie_breaker = vcs_json_int(c, "tie_breaker");
	char tie[FIELD_MAX] = "";

	if (!cluster_in_state(c, "member"))
		return;
	if (tie_breaker)
		text_append(tie, ", or %" PRId64 " with the tie-breaker %s", expected / 2,
			    node_label(s->ctl, vcs_json_str(c, "cluster"), tie_breaker));
	if (vcs_json_true(c, "quorate") || lacks_votes_for_quorum(c))
		print_field(s, "quorum",
			    "%" PRId64 " of %" PRId64 " votes present, %" PRId64 " needed%s",
			    vcs_json_int(c, present), expected, needed, tie);
	else
		print_field(s, "quorum", "not reached: %s", cluster_state_reason(c));
}

static bool node_is_outdated_and_absent(const json_t *node)
{
	return vcs_json_true(node, "outdated") && !vcs_json_true(node, "in_view");
}

static bool node_is_member_without_vote(const json_t *node)
{
	return vcs_json_true(node, "in_view") && !vcs_json_int(node, "votes");
}

/* Append the names of the nodes that satisfy @match. Returns false if there are none. */
static bool append_matching_nodes(const struct summary *s, char *text,
				  bool (*match)(const json_t *node))
{
	json_t *ids = json_array(), *node;
	size_t i, nr;

	json_array_foreach(s->nodes, i, node)
		if (match(node))
			json_array_append(ids, json_object_get(node, "nodeid"));
	append_node_names(s, text, ids);
	nr = json_array_size(ids);
	json_decref(ids);
	return nr;
}

/* If any nodes satisfy @match, add a line with @text and their names to the "quorum" field. */
static void print_quorum_note_for_nodes(const struct summary *s, const char *text,
					bool (*match)(const json_t *node))
{
	char names[FIELD_MAX] = "";

	if (append_matching_nodes(s, names, match) && cluster_in_state(s->cluster, "member"))
		print_field(s, "", "%s %s", text, names);
}

static bool node_in_state(const json_t *node, const char *state)
{
	return !strcmp(vcs_json_str(node, "node_state"), state);
}

/* Returns the IDs of the nodes in @state. */
static json_t *node_ids_in_state(const struct summary *s, const char *state)
{
	json_t *ids = json_array(), *node;
	size_t i;

	json_array_foreach(s->nodes, i, node)
		if (node_in_state(node, state))
			json_array_append(ids, json_object_get(node, "nodeid"));
	return ids;
}

static void print_node_names(const struct summary *s, const char *label, const char *state,
			     const json_t *ids)
{
	char names[FIELD_MAX] = "";

	append_node_names(s, names, ids);
	print_field(s, label, "%zu %s: %s", json_array_size(ids), state, names);
}

static void print_node_problem(const struct summary *s, const char *label, const json_t *node)
{
	const char *reason = vcs_json_str(node, "reason");
	char text[FIELD_MAX] = "", when[48];

	if (node_in_state(node, "suspect"))
		text_append(text, "not responding");
	else if (!strcmp(vcs_json_str(node, "log_code"), "refused"))
		format_join_refusal(reason, vcs_json_int(node, "time_ns"), text, sizeof(text));
	else if (*reason)
		text_append(text, "%s (%s)", reason, format_event_time(node, when));
	else
		text_append(text, "no heartbeats received");
	if (node_in_state(node, "unknown"))
		print_field(s, label, "%s: %s", node_label_from_json(s, node), text);
	else
		print_field(s, label, "%s (%s): %s", node_label_from_json(s, node),
			    vcs_json_str(node, "node_state"), text);
}

static void print_nodes(const struct summary *s)
{
	static const char *const states[] = {
		"suspect", "failed", "storage-fenced", "fenced", "offline", NULL
	};
	json_t *ids = node_ids_in_state(s, "member"), *id, *node;
	const char *label = "nodes", *const *state;
	size_t i;

	if (!cluster_has_view(s->cluster)) {
		json_array_foreach(s->nodes, i, node) {
			if (!*vcs_json_str(node, "reason") || vcs_json_true(node, "local"))
				continue;
			print_node_problem(s, label, node);
			label = "";
		}
		json_decref(ids);
		return;
	}
	print_node_names(s, label, "online", ids);
	json_decref(ids);
	for (state = states; *state; state++) {
		ids = node_ids_in_state(s, *state);
		if (json_array_size(ids) > LINES_MAX && !s->verbose)
			print_node_names(s, "", *state, ids);
		else
			json_array_foreach(ids, i, id)
				print_node_problem(s, "", nodes_find(s->nodes,
								     json_integer_value(id)));
		json_decref(ids);
	}
}

/* Print the nodes whose link @number to this node is in @state. Returns true if there are any. */
static bool print_link_fault(const struct summary *s, const char *label, const json_t *links,
			     int64_t number, const char *state)
{
	json_t *ids = json_array(), *link;
	char names[FIELD_MAX] = "";
	size_t i;

	json_array_foreach(links, i, link)
		if (vcs_json_int(link, "link_number") == number && link_is_in_state(link, state))
			json_array_append(ids, json_object_get(link, "nodeid"));
	append_node_names(s, names, ids);
	json_decref(ids);
	if (*names)
		print_field(s, label, "link %" PRId64 " is %s from %s", number, state, names);
	return *names;
}

static unsigned int count_working_links(const json_t *node)
{
	unsigned int nr = 0;
	const json_t *link;
	size_t i;

	json_array_foreach(json_object_get(node, "links"), i, link)
		nr += link_is_in_state(link, "up");
	return nr;
}

/* Print the highest number of working links that any node has, and name the nodes with fewer. */
static void print_working_link_count(const struct summary *s)
{
	json_t *ids = json_array(), *node;
	char names[FIELD_MAX] = "";
	unsigned int most = 0;
	size_t i;

	json_array_foreach(s->nodes, i, node)
		if (count_working_links(node) > most)
			most = count_working_links(node);
	json_array_foreach(s->nodes, i, node)
		if (!vcs_json_true(node, "local") && count_working_links(node) &&
		    count_working_links(node) < most)
			json_array_append(ids, json_object_get(node, "nodeid"));
	append_node_names(s, names, ids);
	json_decref(ids);
	if (most > 1)
		print_field(s, "links", "%u up%s%s", most, *names ? ", but fewer to " : "", names);
}

static void print_links(const struct summary *s)
{
	json_t *links = links_collect(s->nodes);
	const char *label = "links";

	for (int64_t number = 0; number < VCS_LINKS_MAX; number++) {
		if (print_link_fault(s, label, links, number, "down"))
			label = "";
		if (print_link_fault(s, label, links, number, "unstable"))
			label = "";
	}
	if (*label)
		print_working_link_count(s);
	if (s->unprivileged)
		print_field(s, label, "not checked; run this command as root");
	json_decref(links);
}

static bool fence_method_has_name(const json_t *method, const char *name)
{
	return !strcmp(vcs_json_str(method, "method"), name);
}

static bool has_fence_method(const struct summary *s, const char *name)
{
	const json_t *method;
	size_t i;

	json_array_foreach(s->fence_methods, i, method)
		if (fence_method_has_name(method, name))
			return true;
	return false;
}

static bool uses_only_reservations(const struct summary *s)
{
	return s->fence_daemon == FENCE_DAEMON_UNCONFIGURED && has_fence_method(s, "reserve");
}

static const char *fence_method_status_text(const struct summary *s, const json_t *method)
{
	static const char *const daemon_states[] = {
		[FENCE_DAEMON_RUNNING] = "ready",
		[FENCE_DAEMON_STOPPED] = "NOT ready: vcs-fenced is not running on this node",
		[FENCE_DAEMON_UNCONFIGURED] = "NOT ready: /etc/vcs/fence.conf does not exist",
		[FENCE_DAEMON_UNKNOWN] = "run as root to see whether vcs-fenced is running",
	};
	const char *state = vcs_json_str(method, "unfence_state");

	if (fence_method_has_name(method, "manual"))
		return "an administrator must confirm each fence";
	if (fence_method_has_name(method, "upcall") && uses_only_reservations(s))
		return "not configured";
	if (fence_method_has_name(method, "upcall"))
		return vcs_json_true(s->cluster, "agent_unfence_pending") ?
		       "NOT ready: this node is not unfenced" : daemon_states[s->fence_daemon];
	if (!vcs_json_true(method, "registered"))
		return "NOT ready: its kernel module is not loaded";
	if (!strcmp(state, "pending"))
		return "NOT ready: this node is not unfenced";
	if (!strcmp(state, "no-storage"))
		return "NOT ready";
	if (!strcmp(state, "none"))
		return "loaded";
	return strcmp(state, "degraded") ? "ready" : "degraded";
}

/* Append the progress of @fence to @text. Without quorum, only a pre-quorum fence can run. */
static void append_fence_progress(const struct summary *s, char *text, const json_t *fence)
{
	uint32_t actor = vcs_json_int(fence, "actor");

	if (fence_has_pending_confirmation(fence))
		text_append(text, "; confirmed by an administrator");
	else if (!actor)
		text_append(text, "; no member can fence it");
	else if (vcs_json_true(s->cluster, "quorate") || vcs_json_true(fence, "prequorum"))
		text_append(text, "; %s is fencing it", node_label(s->ctl, cluster_name(s), actor));
	else if (lacks_votes_for_quorum(s->cluster))
		text_append(text, "; fencing is blocked until there is quorum");
}

static void print_pending_fence(const struct summary *s, const json_t *fence)
{
	char text[FIELD_MAX] = "", age[32];

	text_append(text, "%s is NOT fenced yet, pending for %s", node_label_from_json(s, fence),
		    age_text(vcs_json_int(fence, "since_ms"), age, sizeof(age)));
	append_fence_progress(s, text, fence);
	print_field(s, "", "%s", text);
}

/* Print the pending fences. Without --verbose, only one of them gets a "last attempt" line. */
static void print_pending_fences(const struct summary *s)
{
	const json_t *fence, *outcome = NULL;
	size_t i, nr = 0;

	json_array_foreach(s->fences, i, fence) {
		if (!fence_is_pending(fence) || (nr++ >= LINES_MAX && !s->verbose))
			continue;
		print_pending_fence(s, fence);
		if (fence_has_pending_confirmation(fence) || (outcome && !s->verbose))
			continue;
		outcome = vcsctl_last_fence_outcome(s->log, fence);
		if (outcome)
			print_field(s, "", "last attempt: %s", vcs_json_str(outcome, "text"));
	}
	if (nr > LINES_MAX && !s->verbose)
		print_field(s, "", "and %zu more; see \"vcsctl fence list\"", nr - LINES_MAX);
}

static void print_fencing(const struct summary *s)
{
	const json_t *method;
	const char *detail;
	size_t i;

	if (!cluster_has_view(s->cluster))
		return;
	json_array_foreach(s->fence_methods, i, method) {
		/* Omit the "manual" method when it is only a fallback, as it is by default. */
		if (i && fence_method_has_name(method, "manual") && !s->verbose)
			continue;
		detail = vcs_json_str(method, "text");
		print_field(s, i ? "" : "fencing", "%s: %s%s%s",
			    fence_method_has_name(method, "upcall") ? "fence agents (upcall)" :
							  vcs_json_str(method, "method"),
			    fence_method_status_text(s, method), *detail ? ": " : "", detail);
	}
	print_pending_fences(s);
}

static void print_filesystem(const struct summary *s, const char *label, const json_t *fs)
{
	const json_t *members = json_object_get(fs, "members");
	bool is_lockspace = !strcmp(vcs_json_str(fs, "type"), "lockspace");
	char text[FIELD_MAX] = "";

	if (*vcs_json_str(fs, "mount_point"))
		text_append(text, "%s (%s)", vcs_json_str(fs, "mount_point"),
			    vcs_json_str(fs, "name"));
	else
		text_append(text, "%s%s", is_lockspace ? "lockspace " : "",
			    vcs_json_str(fs, "name"));
	text_append(text, ": %s", vcs_json_str(fs, "state"));
	if (json_array_size(members))
		text_append(text, "; %s on ", is_lockspace ? "used" : "mounted");
	append_node_names(s, text, members);
	print_field(s, label, "%s", text);
}

static void print_filesystems(const struct summary *s)
{
	const json_t *all = json_object_get(s->cluster, "filesystems"), *fs;
	size_t i, nr = 0, total = json_array_size(all);

	if (!total && cluster_has_view(s->cluster))
		print_field(s, "filesystems", "none mounted on this node");
	/* List the filesystems that are not active first, so that truncation does not hide them. */
	for (int active = 0; active <= 1; active++)
		json_array_foreach(all, i, fs)
			if (active == !strcmp(vcs_json_str(fs, "state"), "active") &&
			    (nr < LINES_MAX || s->verbose))
				print_filesystem(s, nr++ ? "" : "filesystems", fs);
	if (nr < total)
		print_field(s, "", "and %zu more; see \"vcsctl status -v\"", total - nr);
}

static void print_dlm_warnings(const struct summary *s)
{
	char names[FIELD_MAX] = "";
	const json_t *link;
	size_t i, nr = 0;

	json_array_foreach(json_object_get(s->cluster, "dlm_links"), i, link)
		if (dlm_link_is_blocked(link) && (nr++ < LINES_MAX || s->verbose))
			print_field(s, "warning",
				    "link %" PRId64 " to %s " BLOCKED_LINK_TEXT "; "
				    BLOCKED_LINK_REMEDY, vcs_json_int(link, "link_number"),
				    node_label(s->ctl, cluster_name(s),
					       vcs_json_int(link, "nodeid")));
	append_node_names(s, names, json_object_get(s->cluster, "nodes_without_dlmd"));
	if (*names)
		print_field(s, "warning",
			    "vcs-dlmd is NOT running on %s, so " DLMD_MISSING_TEXT "; "
			    DLMD_MISSING_REMEDY " there", names, cluster_name(s));
}

static void print_unfixed_modules(const struct summary *s)
{
	const json_t *unfixed = json_object_get(s->cluster, "unfixed_modules");
	const char *first = json_string_value(json_array_get(unfixed, 0));
	const char *second = json_string_value(json_array_get(unfixed, 1));

	if (first)
		print_field(s, "modules",
			    "UNSAFE: the loaded %s%s%s can lose data, so new mounts are refused; %s",
			    first, second ? " and " : "", second ?: "", FIXED_MODULES_REMEDY);
}

static void print_guest_counts(const struct summary *s, const json_t *guests)
{
	json_t *counts = json_object(), *guest, *count;
	char text[FIELD_MAX] = "";
	const char *state;
	size_t i;

	json_array_foreach(guests, i, guest) {
		state = vcs_json_str(guest, "state");
		json_object_set_new(counts, state, json_integer(vcs_json_int(counts, state) + 1));
	}
	json_object_foreach(counts, state, count)
		text_append(text, "%s%lld %s", *text ? ", " : "", json_integer_value(count), state);
	json_decref(counts);
	if (!*text)
		text_append(text, "%s", vcs_json_true(s->guest_list, "ready") ? "none" :
			    "the guest list is not loaded yet");
	print_field(s, "guests", "%s%s", text,
		    vcs_json_true(s->guest_list, "draining") ? "; this host is being drained" : "");
}

static void print_guests(const struct summary *s)
{
	const json_t *guests = json_object_get(s->guest_list, "guests"), *guest;
	size_t i, nr = 0;

	if (s->guest_errno)
		print_field(s, "guests", "%s", s->guest_errno == EACCES ?
			    "run as root to see the guests" : "vcs-guestd is not responding");
	if (!s->guest_list)
		return;
	print_guest_counts(s, guests);
	json_array_foreach(guests, i, guest)
		if (*vcs_json_str(guest, "message") && (nr++ < LINES_MAX || s->verbose))
			print_field(s, "", "%s: %s", vcs_json_str(guest, "guest"),
				    vcs_json_str(guest, "message"));
	if (nr > LINES_MAX && !s->verbose)
		print_field(s, "", "and %zu more; see \"vcsctl guest list\"", nr - LINES_MAX);
}

static void print_wait_cause(const struct summary *s)
{
	const char *cause = vcs_json_str(s->cluster, "waiting_for");
	int64_t grace_ms = vcs_json_int(s->cluster, "grace_left_ms");
	char age[32], text[STALL_TEXT_MAX];

	if (grace_ms)
		print_field(s, "grace", "%s left until services that need quorum are stopped",
			    age_text(grace_ms, age, sizeof(age)));
	if (!cluster_in_state(s->cluster, "left") &&
	    !cluster_in_state(s->cluster, STATE_NOT_JOINED))
		print_field(s, "waiting for", "%s",
			    stall_explain(s->ctl, cluster_name(s), cause, s->waited_ms, text));
}

/* Write instructions for rejoining to @text. Returns false if this node need not rejoin. */
static bool advise_rejoin(const struct summary *s, char *text)
{
	const json_t *c = s->cluster;
	bool evicted = cluster_in_state(c, "evicted"), failed = evicted || vcs_json_int(c, "error");
	char remedy[STALL_TEXT_MAX];

	if (!evicted && !cluster_in_state(c, "left") && !cluster_in_state(c, STATE_NOT_JOINED))
		return false;
	if (failed)
		text_append(text, "see \"vcsctl log %s\" for details; ", cluster_name(s));
	if (s->module_missing)
		text_append(text, "first install the kernel modules, as described below; ");
	else if (cluster_in_state(c, STATE_NOT_JOINED))
		text_append(text, "if this host is still booting, wait; ");
	text_append(text, "to join, ");
	if (evicted)
		text_append(text,
			    "stop the services and filesystems shown by \"vcsctl listener list\", then ");
	if (!s->configured)
		text_append(text, "repeat the \"vcsctl cluster join\" command");
	else if (failed)
		text_append(text, "run \"systemctl restart vcs@%s\"", cluster_name(s));
	else
		text_append(text, "%s", format_rejoin_advice(cluster_name(s), remedy));
	return true;
}

static bool advise_on_wait_cause(const struct summary *s, const char *cause, char *text)
{
	const json_t *node = NULL;
	unsigned int nodeid;

	if (sscanf(cause, "fence:%u", &nodeid) == 1)
		node = nodes_find(s->nodes, nodeid);
	if (!node_is_running(node))
		return *stall_remedy(s->ctl, cluster_name(s), cause, text);
	text_append(text,
		    "%s is still running and has not been fenced yet; run \"vcsctl check\" to test the network and the fence devices; "
		    RUNNING_NODE_REMEDY, node_label_from_json(s, node),
		    node_label_from_json(s, node));
	return true;
}

static bool advise_on_pending_fence(const struct summary *s, bool only_prequorum, char *text)
{
	const json_t *fence;
	char cause[32];
	size_t i;

	json_array_foreach(s->fences, i, fence) {
		snprintf(cause, sizeof(cause), "fence:%" PRId64, vcs_json_int(fence, "nodeid"));
		if (fence_is_pending(fence) && !fence_has_pending_confirmation(fence) &&
		    (!only_prequorum || vcs_json_true(fence, "prequorum")))
			return advise_on_wait_cause(s, cause, text);
	}
	return false;
}

/* If fences are pending and all of them have been confirmed, advise waiting and return true. */
static bool advise_on_pending_confirmations(const struct summary *s, char *text)
{
	const json_t *fence;
	size_t i, nr = 0;

	json_array_foreach(s->fences, i, fence) {
		if (!fence_is_pending(fence))
			continue;
		if (!fence_has_pending_confirmation(fence))
			return false;
		nr++;
	}
	if (nr)
		text_append(text, "wait; " CONFIRMED_FENCE_TEXT);
	return nr;
}

/*
 * The kernel knows the state of a node's links only while cluster packets arrive from that node.
 * That state briefly outlasts a failure, which the ping reveals.
 */
static bool node_is_heard_but_not_online(const json_t *node)
{
	const json_t *link;
	size_t i;

	if (vcs_json_true(node, "local") || node_is_online(node) ||
	    json_is_false(json_object_get(node, "responds_to_ping")))
		return false;
	json_array_foreach(json_object_get(node, "links"), i, link)
		if (link_is_in_state(link, "up") || link_is_in_state(link, "unstable"))
			return true;
	return false;
}

/* Returns the IDs of the nodes without heartbeats whose "responds_to_ping" equals @responded. */
static json_t *node_ids_with_ping_result(const struct summary *s, bool responded)
{
	json_t *ids = json_array(), *node;
	size_t i;

	json_array_foreach(s->nodes, i, node)
		if (!node_is_heard_but_not_online(node) &&
		    json_equal(json_object_get(node, "responds_to_ping"), json_boolean(responded)))
			json_array_append(ids, json_object_get(node, "nodeid"));
	return ids;
}

static bool advise_on_pingable_nodes(const struct summary *s, char *text)
{
	json_t *ids = node_ids_with_ping_result(s, true);
	size_t nr = json_array_size(ids);

	append_node_names(s, text, ids);
	json_decref(ids);
	if (nr)
		text_append(text,
			    " respond%s to ping; run \"vcsctl check\" to look for a stopped cluster service or a closed UDP port",
			    nr == 1 ? "s" : "");
	return nr;
}

/*
 * Chooses the vcsctl command that lets the cluster form without the nodes in @silent, which do not
 * respond to ping. Returns the command, or NULL if the join of such a node was refused.
 *
 * A refused node has sent packets, so it may be running behind a firewall that drops ping.
 */
static const char *command_to_start_without_nodes(const struct summary *s, const json_t *silent)
{
	int64_t margin = 0;
	const json_t *node, *id;
	size_t i;

	json_array_foreach(s->nodes, i, node)
		margin += vcs_json_int(node, "votes");
	json_array_foreach(silent, i, id) {
		node = nodes_find(s->nodes, json_integer_value(id));
		if (*vcs_json_str(node, "reason"))
			return NULL;
		margin -= 2 * vcs_json_int(node, "votes");
	}
	/* During a change, these votes are only one of the two counts that decide. */
	if (s->change_unfinished)
		return "node remove";
	return margin > 0 || json_array_size(s->nodes) == 2 ? "fence confirm" : "quorum force";
}

static bool advise_on_unreachable_nodes(const struct summary *s, char *text)
{
	json_t *ids = node_ids_with_ping_result(s, false);
	const char *override = command_to_start_without_nodes(s, ids);
	size_t nr = json_array_size(ids);

	append_node_names(s, text, ids);
	if (nr)
		text_append(text, " %s not respond to ping; boot %s, or run \"vcsctl check\"",
			    nr == 1 ? "does" : "do", nr == 1 ? "it" : "them");
	if (nr && override)
		text_append(text,
			    ". To start without a node that is powered off, see \"vcsctl %s -h\"",
			    override);
	json_decref(ids);
	return nr;
}

static bool node_is_silent(const json_t *node)
{
	return !vcs_json_true(node, "local") && !node_is_running(node) &&
	       !node_is_heard_but_not_online(node);
}

static bool node_is_outdated_and_heard(const json_t *node)
{
	return vcs_json_true(node, "outdated") && node_is_heard_but_not_online(node);
}

static bool advise_on_heard_nodes(const struct summary *s, char *text)
{
	char heard[FIELD_MAX] = "", silent[FIELD_MAX] = "";

	if (!append_matching_nodes(s, heard, node_is_heard_but_not_online))
		return false;
	text_append(text,
		    "heartbeats arrive from %s, so the network works; if the wait does not end, ",
		    heard);
	if (append_matching_nodes(s, silent, node_is_silent))
		text_append(text, "start %s, or ", silent);
	text_append(text, "see \"vcsctl log\" on the running nodes");
	return true;
}

/* A node that has forced quorum cannot join a cluster that the missing nodes have formed since. */
static bool advise_on_second_cluster(const struct summary *s, char *text)
{
	const char *name = cluster_name(s);
	char names[FIELD_MAX] = "";

	if (append_matching_nodes(s, names, node_is_outdated_and_heard))
		text_append(text,
			    "quorum was forced without %s; run \"vcsctl status\" there. If it shows a quorate cluster, discard the forced quorum on this node: run \"systemctl stop vcs@%s\", delete %s/%s.*, copy these files and fence.conf from a member, and run \"systemctl start vcs@%s\"",
			    names, name, CONF_DIR, name, name);
	return *names;
}

/* Quorum cannot be forced during every kind of change, but lost nodes can always be removed. */
static bool advise_on_unfinished_change(const struct summary *s, char *text)
{
	char names[FIELD_MAX] = "";

	if (s->change_unfinished && append_matching_nodes(s, names, node_is_silent))
		text_append(text,
			    "start %s, so that the members can finish the nodelist change; for a node that is permanently lost, see \"vcsctl node remove -h\"",
			    names);
	return *names;
}

/* Whether the nodes that are waiting to be admitted would restore quorum. */
static bool heard_nodes_have_enough_votes(const struct summary *s)
{
	int64_t votes = vcs_json_int(s->cluster, "present_votes");
	const json_t *node;
	size_t i;

	json_array_foreach(s->nodes, i, node)
		if (node_is_heard_but_not_online(node))
			votes += vcs_json_int(node, "votes");
	return votes >= vcs_json_int(s->cluster, "quorum");
}

/*
 * Write advice for an inquorate member. Completing a pending fence can restore quorum if the
 * cluster has two nodes, or if the nodes that are waiting to join have enough votes.
 */
static void advise_on_quorum(const struct summary *s, char *text)
{
	const char *provider = vcs_json_str(s->cluster, "provider");

	/*
	 * If the network between two nodes has failed, each node would advise powering off the
	 * other. So also suggest repairing the network.
	 */
	if (!lacks_votes_for_quorum(s->cluster) && advise_on_pending_fence(s, false, text)) {
		text_append(text, "; if only the network has failed, repair the network instead");
		return;
	}
	if (advise_on_pending_fence(s, true, text))
		return;
	if (!strcmp(provider, "userbridge"))
		text_append(text, "bring the missing nodes back; see \"corosync-quorumtool\"");
	else if (strcmp(provider, "cman"))
		text_append(text, "bring the missing nodes back");
	else if (!advise_on_pingable_nodes(s, text) && !advise_on_unfinished_change(s, text) &&
		 !(heard_nodes_have_enough_votes(s) && advise_on_heard_nodes(s, text)))
		text_append(text, QUORUM_REMEDY);
}

static bool advise_start_fence_daemon(const struct summary *s, char *text)
{
	if (!has_fence_method(s, "upcall") || uses_only_reservations(s))
		return false;
	if (s->fence_daemon == FENCE_DAEMON_UNCONFIGURED)
		text_append(text, "create /etc/vcs/fence.conf, see vcs-fence.conf(5); then ");
	if (*text || s->fence_daemon == FENCE_DAEMON_STOPPED)
		text_append(text, "run \"systemctl start vcs-fenced\"");
	return *text;
}

static void advise_on_absent_node(const struct summary *s, char *text)
{
	const json_t *node;
	size_t i;

	json_array_foreach(s->nodes, i, node) {
		if (vcs_json_true(node, "in_view"))
			continue;
		if (node_in_state(node, "storage-fenced"))
			text_append(text,
				    "reboot %s, then check \"vcsctl log\" to see whether the cluster lets it rejoin",
				    node_label_from_json(s, node));
		else if (vcs_json_true(node, "outdated"))
			text_append(text,
				    "boot %s only when it can reach this node; otherwise it might fence the members",
				    node_label_from_json(s, node));
		else
			text_append(text,
				    "boot %s; if it is already up, run \"vcsctl status\" there",
				    node_label_from_json(s, node));
		return;
	}
}

/* Write the administrator's most urgent task to @text, or nothing if the cluster is healthy. */
static void advise_next_step(const struct summary *s, char *text)
{
	const char *cause = vcs_json_str(s->cluster, "waiting_for");
	const json_t *c = s->cluster;

	if (advise_rejoin(s, text) || advise_on_pending_confirmations(s, text))
		return;
	if (cluster_in_state(c, "joining") &&
	    (advise_on_second_cluster(s, text) || advise_on_unreachable_nodes(s, text) ||
	     advise_on_pingable_nodes(s, text) || advise_on_heard_nodes(s, text)))
		return;
	if (is_inquorate_member(c))
		advise_on_quorum(s, text);
	if (*text || advise_on_wait_cause(s, cause, text) || !cluster_in_state(c, "member"))
		return;
	if (!advise_on_pending_fence(s, false, text) && !advise_start_fence_daemon(s, text))
		advise_on_absent_node(s, text);
}

void summary_print_brief(const struct summary *s)
{
	print_headline(s);
	print_quorum(s);
	print_wait_cause(s);
}

void summary_print(const struct summary *s)
{
	char next_step[FIELD_MAX] = "";

	print_headline(s);
	if (s->verbose)
		print_verbose_fields(s);
	print_quorum(s);
	print_quorum_note_for_nodes(s, "quorum was forced without", node_is_outdated_and_absent);
	print_quorum_note_for_nodes(s, "members without a vote:", node_is_member_without_vote);
	print_nodes(s);
	print_links(s);
	print_fencing(s);
	print_filesystems(s);
	print_dlm_warnings(s);
	print_unfixed_modules(s);
	print_guests(s);
	print_wait_cause(s);
	advise_next_step(s, next_step);
	if (*next_step)
		print_field(s, "next step", "%s", next_step);
}
