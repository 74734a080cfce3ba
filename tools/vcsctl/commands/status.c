// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl status: a headline, followed by labeled fields. To fit on one screen, long lists are
 * shortened unless the output is verbose.
 */
#include <inttypes.h>
#include "lib/cluster/patch_level.h"
#include "lib/fence/record.h"
#include "vcsctl/module.h"
#include "vcsctl/diagnose/diagnose.h"
#include "vcsctl/model/brief.h"
#include "vcsctl/model/json.h"
#include "commands.h"

#define LINES_MAX	3

static bool verbose;

/* Count one more line of a list, and return whether to print it. */
static bool has_room(size_t *nr)
{
	return (*nr)++ < LINES_MAX || verbose;
}

static void print_remainder(size_t nr, const char *command)
{
	if (nr > LINES_MAX && !verbose)
		print_field("", "and %zu more; see \"vcsctl %s\"", nr - LINES_MAX, command);
}

static void print_details(const struct cluster_info *c)
{
	DEFINE_STRBUF(uuid);

	if (*c->provider)
		print_field("provider", "%s", c->provider);
	if (c->failure_timeout_ms)
		print_field("timeout", "%u ms", c->failure_timeout_ms);
	if (!c->nr_members)
		return;
	for_each_of(byte, c->uuid)
		strbuf_add(&uuid, "%02x", *byte);
	print_field("uuid", "%s", uuid.text);
	print_field("incarnation", "%016" PRIx64, c->incarnation);
	print_field(cluster_has_view(c) ? "view" : "last view",
		    "generation %" PRIu64 ", %u member%s", c->generation, c->nr_members,
		    c->nr_members == 1 ? "" : "s");
}

static void print_quorum_notes(const struct snapshot *s)
{
	struct id_list outdated = select_nodes(s, node, node->listed.outdated && !node->member);
	struct id_list voteless = select_nodes(s, node, node->member && !node->votes);

	if (outdated.nr)
		print_field("", "quorum was forced without %s", labels_of(s, outdated));
	if (voteless.nr)
		print_field("", "members without a vote: %s", labels_of(s, voteless));
}

static const char *describe_node(const struct node_status *node)
{
	const struct log_entry *entry = node->absence;

	if (node->state == NODE_SUSPECT)
		return "not responding";
	if (entry && entry->code == VCS_LOG_REFUSED)
		return describe_refusal(entry);
	if (entry && *entry->text)
		return format("%s (%s)", entry->text, format_event_time(entry->time_ns).text);
	return "no heartbeats received";
}

static void print_nodes(const struct snapshot *s)
{
	for (enum node_state state = NODE_ONLINE; state < NODE_UNKNOWN; state++) {
		struct id_list ids = select_nodes(s, node, node->state == state);
		const char *name = node_state_names[state];

		if (state == NODE_ONLINE || (ids.nr > LINES_MAX && !verbose)) {
			print_field(state ? "" : "nodes", "%zu %s: %s", ids.nr, name,
				    labels_of(s, ids));
			continue;
		}
		for_each(id, ids)
			print_field("", "%s (%s): %s", label_of(s, *id), name,
				    describe_node(snapshot_node(s, *id)));
	}
}

static void print_refused_nodes(const struct snapshot *s)
{
	size_t nr = 0;

	for_each(node, s->nodes)
		if (node->absence && !node->is_local)
			print_field(nr++ ? "" : "nodes", "%s: %s", label_of(s, node->nodeid),
				    describe_node(node));
}

static void print_links(const struct snapshot *s)
{
	static const enum vcs_link_state faults[] = { VCS_LINK_DOWN, VCS_LINK_UNSTABLE };
	unsigned int most = 0, nr_lines = 0;

	for (int link = 0; link < VCS_LINKS_MAX; link++)
		for_each_of(state, faults) {
			struct id_list ids = select_nodes(s, node,
							  node->listed.link_states[link] == *state);

			if (ids.nr)
				print_field(nr_lines++ ? "" : "links", "link %d is %s from %s",
					    link, vcs_enum_name(VCS_A_LINK_STATE, *state),
					    labels_of(s, ids));
		}
	for_each(node, s->nodes)
		if (count_links(node, VCS_LINK_UP) > most)
			most = count_links(node, VCS_LINK_UP);
	struct id_list fewer = select_nodes(s, node, count_links(node, VCS_LINK_UP) &&
					    count_links(node, VCS_LINK_UP) < most);

	if (!nr_lines && most > 1)
		print_field("links", "%u up%s%s", most, fewer.nr ? ", but fewer to " : "",
			    labels_of(s, fewer));
	if (!s->is_root && cluster_is_known(&s->cluster))
		print_field("links", "not checked; run this command as root");
}

static const char *describe_agents(const struct snapshot *s)
{
	bool is_unconfigured = s->fence_daemon == FENCED_STOPPED && s->fence_conf.is_missing;

	if (is_unconfigured && find_method(s->methods, RESERVE_METHOD))
		return "not configured";
	if (s->cluster.agent_unfence_pending)
		return "NOT ready: this node is not unfenced";
	if (is_unconfigured)
		return "NOT ready: " CONF_DIR "/fence.conf does not exist";
	if (s->fence_daemon == FENCED_STOPPED)
		return "NOT ready: vcs-fenced is not running on this node";
	if (fence_conf_is_invalid(&s->fence_conf))
		return "NOT ready: " CONF_DIR "/fence.conf is invalid";
	if (s->fence_daemon == FENCED_HIDDEN)
		return "run as root to see whether vcs-fenced is running";
	return "ready";
}

static const char *describe_plugin(const struct method_info *method)
{
	if (!method->registered)
		return "NOT ready: its kernel module is not loaded";
	switch (method->unfence_state) {
	case VCS_UNFENCE_PENDING:
		return "NOT ready: this node is not unfenced";
	case VCS_UNFENCE_COMPLETE:
		return "ready";
	case VCS_UNFENCE_DEGRADED:
		return "degraded";
	case VCS_UNFENCE_NONE:
		return "loaded";
	default:
		return "NOT ready";
	}
}

static void print_methods(const struct snapshot *s)
{
	for_each(method, s->methods) {
		const char *label = method == s->methods.at ? "fencing" : "";
		const char *detail = *method->text ? format(": %s", method->text) : "";

		if (method_is_plugin(method))
			print_field(label, "%s: %s%s", method->name, describe_plugin(method),
				    detail);
		else if (!strcmp(method->name, "upcall"))
			print_field(label, "fence agents (upcall): %s%s", describe_agents(s),
				    detail);
		else if (*label || verbose)	/* by default, it is only a fallback */
			print_field(label, "manual: an administrator must confirm each fence%s",
				    detail);
	}
}

/* Without quorum, only a pre-quorum fence can run. */
static const char *describe_progress(const struct snapshot *s, const struct fence_info *fence)
{
	if (fence_is_confirmed(fence))
		return "; confirmed by an administrator";
	if (!fence->actor)
		return "; no member can fence it";
	if (s->cluster.quorate || fence->prequorum)
		return format("; %s is fencing it", label_of(s, fence->actor));
	return snapshot_lacks_votes(s) ? "; fencing is blocked until there is quorum" : "";
}

static void print_fences(const struct snapshot *s)
{
	const struct log_entry *outcome = NULL;
	size_t nr = 0;

	for_each(fence, s->fences) {
		if (!fence_is_pending(fence) || !has_room(&nr))
			continue;
		print_field("", "%s is NOT fenced yet, pending for %s%s",
			    label_of(s, fence->nodeid), format_age(fence->since_ms).text,
			    describe_progress(s, fence));
		if (fence_is_confirmed(fence) || (outcome && !verbose))
			continue;
		outcome = find_fence_outcome(s->log, fence);
		if (outcome)
			print_field("", "last attempt: %s", outcome->text);
	}
	print_remainder(nr, "fence list");
}

static void print_filesystem(const struct snapshot *s, const char *label,
			     const struct filesystem *fs)
{
	bool is_lockspace = fs->type == FS_LOCKSPACE;

	print_field(label, "%s%s: %s%s%s", is_lockspace ? "lockspace " : "",
		    fs->mount_point ? format("%s (%s)", fs->mount_point, fs->name) : fs->name,
		    filesystem_state_names[fs->state],
		    !fs->members.nr ? "" : is_lockspace ? "; used on " : "; mounted on ",
		    labels_of(s, fs->members));
}

static void print_filesystems(const struct snapshot *s)
{
	size_t nr = 0;

	if (!s->filesystems.nr && cluster_has_view(&s->cluster))
		print_field("filesystems", "none mounted on this node");
	/* The active ones come last, so that shortening the list hides no problem. */
	for (int pass = 0; pass < 2; pass++)
		for_each(fs, s->filesystems)
			if ((pass ? fs->state == FS_ACTIVE : fs->state != FS_ACTIVE) &&
			    has_room(&nr))
				print_filesystem(s, nr == 1 ? "filesystems" : "", fs);
	print_remainder(nr, "status -v");
}

static void print_guests(const struct guestd_reply *list)
{
	size_t counts[ARRAY_SIZE(guestd_state_names)] = {}, nr = 0;
	DEFINE_STRBUF(text);

	for_each_in(guest, list->guests, list->nr_guests)
		counts[guest->state]++;
	for_each_in(guest, list->guests, list->nr_guests) {
		if (counts[guest->state])
			strbuf_join(&text, ", ", "%zu %s", counts[guest->state],
				    guestd_state_names[guest->state]);
		counts[guest->state] = 0;
	}
	print_field("guests", "%s%s",
		    text.text ?: list->ready ? "none" : "the guest list is not loaded yet",
		    list->draining ? "; this host is being drained" : "");
	for_each_in(guest, list->guests, list->nr_guests)
		if (*guest->message && has_room(&nr))
			print_field("", "%s: %s", guest->name, guest->message);
	print_remainder(nr, "guest list");
}

/* The findings that no other field shows, the worst first. */
static void print_findings(const struct diagnosis *d)
{
	size_t nr = 0;

	for (enum severity severity = FAIL; severity > OK; severity--)
		for_each(finding, d->findings) {
			bool add_node = finding->nodeid && !(finding->rule->flags & NAMES_NODE);

			if (finding->severity == severity && !(finding->rule->flags & OWN_FIELD) &&
			    has_room(&nr))
				print_field(severity == FAIL ? "problem" : "warning", "%s%s%s",
					    add_node ? finding->subject : "", add_node ? ": " : "",
					    finding_message(finding));
		}
	print_remainder(nr, "status -v");
}

static void print_status(const struct snapshot *s, const struct diagnosis *d)
{
	bool has_both = s->stock_modules.nr > 1;

	print_headline(s->ctl, &s->cluster, verbose);
	if (verbose)
		print_details(&s->cluster);
	print_quorum(s->ctl, &s->cluster, s->present_votes);
	if (s->cluster.state == VCS_CLUSTER_MEMBER)
		print_quorum_notes(s);
	if (cluster_has_view(&s->cluster))
		print_nodes(s);
	else
		print_refused_nodes(s);
	print_links(s);
	if (cluster_has_view(&s->cluster)) {
		print_methods(s);
		print_fences(s);
	}
	print_filesystems(s);
	print_findings(d);
	if (s->stock_modules.nr)
		print_field("modules",
			    "UNSAFE: the loaded %s%s%s can lose data, so new mounts are refused; "
			    FIXED_MODULES_REMEDY, s->stock_modules.at[0], has_both ? " and " : "",
			    has_both ? s->stock_modules.at[1] : "");
	if (s->guests_error)
		print_field("guests", s->guests_error == EACCES ? "run as root to see the guests" :
								  "vcs-guestd is not responding");
	if (s->guests)
		print_guests(s->guests);
	print_wait(&s->cluster, s->wait_age_ms);
	if (*d->next_step)
		print_field("next step", "%s", d->next_step);
}

/* Print the status or, with --json, append it to @all. */
static void show_cluster(struct vcsctl *ctl, const struct cluster_info *cluster, bool lacks_module,
			 json_t *all)
{
	struct snapshot *s = snapshot_collect(ctl, cluster);

	s->is_verbose = verbose;
	s->lacks_module = lacks_module;
	struct diagnosis d = diagnose(all_rules, s, NULL);

	if (!ctl->json) {
		print_status(s, &d);
		return;
	}
	json_t *object = snapshot_json(s), *findings = json_array();

	for_each(finding, d.findings)
		if (finding->severity != OK)
			json_array_append_new(findings, finding_json(finding));
	json_object_set_new(object, "findings", findings);
	json_object_set_new(object, "next_step", json_string(d.next_step));
	json_array_append_new(all, object);
}

static bool is_healthy(const struct cluster_info *cluster)
{
	return cluster->state == VCS_CLUSTER_MEMBER && cluster->quorate;
}

static int show_one(struct vcsctl *ctl, json_t *all)
{
	autofree struct cluster_list configured = {};
	struct vcs_error e;
	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, &e);

	add_configured_clusters(&configured);
	if (e.err && (e.err != ENOENT || ctl->json || !find_cluster(configured, ctl->cluster)))
		return vcsctl_fail_error(&e);
	show_cluster(ctl, &cluster, false, all);
	if (ctl->json)
		vcsctl_print_json(json_array_get(all, 0));
	return e.err ? VCSCTL_UNKNOWN : is_healthy(&cluster) ? VCSCTL_OK : VCSCTL_INQUORATE;
}

static int show_all(struct vcsctl *ctl, json_t *all)
{
	struct vcs_error e;
	autofree struct cluster_list clusters = query_clusters(ctl, false, &e);
	int ret = clusters.nr ? VCSCTL_OK : VCSCTL_UNKNOWN;

	if (e.err && (e.err != ENOPROTOOPT || ctl->json))
		return vcsctl_fail_error(&e);
	if (!e.err) {
		autofree struct cluster_list ended = query_clusters(ctl, true, NULL);

		for_each(cluster, ended)
			list_add(clusters)[0] = *cluster;
	}
	if (!ctl->json)
		add_configured_clusters(&clusters);
	for_each(cluster, clusters) {
		show_cluster(ctl, cluster, e.err && !*module_installed_version(), all);
		if (!is_healthy(cluster) && cluster->state != VCS_CLUSTER_LEFT)
			ret = VCSCTL_INQUORATE;
	}
	fflush(stdout);
	if (e.err)
		return vcsctl_fail_error(&e);
	if (ctl->json)
		vcsctl_print_json(all);
	else if (!clusters.nr)
		puts("this node is not in any cluster, and " CONF_DIR " has no configuration;\n"
		     "to create a cluster, see \"vcsctl help cluster create\"");
	return ret;
}

static int status_main(struct vcsctl *ctl)
{
	json_auto_t *all = json_array();
	int ret = ctl->cluster ? show_one(ctl, all) : show_all(ctl, all);
	struct fence_conf file = fence_conf_load(NULL);

	/* A cluster that cannot fence looks healthy until a node fails, so do not exit with 0. */
	fflush(stdout);
	if (fence_conf_is_invalid(&file))
		vcsctl_fail(VCSCTL_ERROR, "fencing is NOT ready: %s", file.error);
	return ret ?: fence_conf_is_invalid(&file) ? VCSCTL_ERROR : VCSCTL_OK;
}

const struct vcsctl_cmd cmd_status = {
	.name = "status",
	.args = "[CLUSTER] [-v]",
	.summary = "show quorum, nodes, fencing, filesystems and guests",
	.about =
"Also shows what this node is waiting for, and what to do next.\n"
"Exits with status 6 unless this node is a quorate member of each cluster, and\n"
"with status 3 if it has joined no cluster.\n"
"Without CLUSTER, clusters that this node has left are listed too, but do not\n"
"affect the exit status.\n",
	.flags = {
		{ "verbose", 'v', .flag = &verbose, .help =
		  "do not shorten lists; also show the provider, the\n"
		  "cluster UUID, this node's incarnation (an ID that\n"
		  "changes whenever it rejoins) and the membership view" },
	},
	.cluster = CLUSTER_OPTIONAL,
	.main = status_main,
};
