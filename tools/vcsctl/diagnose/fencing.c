// SPDX-License-Identifier: GPL-2.0-only
/* Rules about whether this node can fence: the methods, fence.conf, vcs-fenced and the devices. */
#include "lib/fence/record.h"
#include "rules.h"

#define SEE_LOGS	"for the cause, see dmesg and \"vcsctl log\""
#define START_FENCED	"run \"systemctl start vcs-fenced\""

void rule_fence_method(struct diagnosis *d, const struct snapshot *s)
{
	for_each(method, s->methods) {
		enum vcs_unfence_state state = method->unfence_state;

		if (!method->registered && method_is_plugin(method)) {
			report(d, WARN, 0, "%s: its kernel module is not loaded", method->name);
			advise(d, "see dmesg");
		}
		if (state == VCS_UNFENCE_NONE)
			continue;
		report(d, state == VCS_UNFENCE_COMPLETE ? OK :
			  state == VCS_UNFENCE_DEGRADED ? WARN : FAIL, 0,
		       "%s: %sunfenced%s%s", method->name,
		       state == VCS_UNFENCE_PENDING ? "not " : "",
		       *method->text ? ": " : "", method->text);
		if (state != VCS_UNFENCE_COMPLETE)
			advise(d, SEE_LOGS);
	}
	if (s->cluster.agent_unfence_pending) {
		report(d, FAIL, 0, "agent: not unfenced");
		advise(d, "run \"vcsctl cluster up\" to unfence this node; " SEE_LOGS);
	}
}

/* A filesystem may have got further disks since it was mounted. */
void rule_disk_not_covered(struct diagnosis *d, const struct snapshot *s)
{
	for_each(reason, s->inspection->uncovered_disks)
		report(d, FAIL, 0,
		       "fencing might not cover all disks of a mounted filesystem, so a fenced node might still write to it: %s",
		       *reason);
}

void rule_reservation_test(struct diagnosis *d, const struct snapshot *s)
{
	for_each(node, s->inspection->reservations) {
		if (node->last_test) {
			report(d, OK, node->nodeid, "reservations: last tested on %s",
			       format_time("%F", node->last_test).text);
			continue;
		}
		report(d, WARN, node->nodeid,
		       "reservations: no fence test has passed from this node");
		advise(d, "run \"vcsctl fence test %s -d " RESERVE_METHOD "\"",
		       argument_of(s, node->nodeid));
	}
}

static bool needs_fence_daemon(const struct snapshot *s)
{
	return s->cluster.state == VCS_CLUSTER_MEMBER && find_method(s->methods, "upcall");
}

void rule_fence_conf(struct diagnosis *d, const struct snapshot *s)
{
	const struct fence_conf *file = &s->fence_conf;

	if (fence_conf_is_invalid(file) || (*file->error && s->inspection)) {
		report(d, FAIL, 0, "%s", file->error);
		advise(d, "this node cannot fence other nodes until you correct the file");
	} else if (file->is_missing && !s->conf.disks && !find_method(s->methods, RESERVE_METHOD)) {
		report(d, WARN, 0,
		       "%s does not exist, so recovery from a node failure waits for \"vcsctl fence confirm\"",
		       file->path);
		advise(d, "see vcs-fence.conf(5)");
		if (needs_fence_daemon(s) && s->fence_daemon == FENCED_STOPPED)
			suggest(d, "create %s, see vcs-fence.conf(5); then " START_FENCED,
				file->path);
	}
}

/* This is only a warning, because another node can still fence. */
void rule_fence_daemon(struct diagnosis *d, const struct snapshot *s)
{
	if (s->fence_daemon != FENCED_STOPPED || s->fence_conf.is_missing)
		return;
	report(d, WARN, 0, "vcs-fenced is not running, so this node cannot fence other nodes");
	advise(d, START_FENCED);
	if (needs_fence_daemon(s))
		suggest(d, START_FENCED);
}

void rule_fence_scope(struct diagnosis *d, const struct snapshot *s)
{
	const struct config *config = s->fence_conf.config;

	if (!config || config_serves_cluster(config, s->name))
		return;
	report(d, FAIL, 0,
	       "%s: clusters= in [daemon] does not list %s, so this node cannot fence other nodes",
	       s->fence_conf.path, s->name);
	advise(d, "add the cluster to that list");
}

void rule_fence_settings(struct diagnosis *d, const struct snapshot *s)
{
	const struct config *config = s->fence_conf.config;
	const char *path = s->fence_conf.path;

	if (!config)
		return;
	bool names_cluster = config->nr_clusters;

	for_each_in(section, config->nodes, config->nr_nodes)
		names_cluster |= !!section->cluster;
	if (config->readable_by_others)
		report(d, WARN, 0, "%s: " CONFIG_MSG_READABLE, path);
	if (config->cycle_ignored) {
		report(d, WARN, 0, "%s: " CONFIG_MSG_CYCLE, path);
		advise(d, "delete that option");
	}
	if (!names_cluster && s->inspection->has_other_clusters) {
		report(d, WARN, 0,
		       "several clusters are configured on this host, but %s does not name any of them. Fencing from this host is disabled while the host is a member of more than one cluster",
		       path);
		advise(d, "Add clusters= to [daemon], or rename each [node N] to [node %s/N]",
		       s->name);
	}
	if (!s->conf.nr_nodes && !*s->fence_conf.error && config_serves_cluster(config, s->name))
		report(d, OK, 0, "%s is valid; run \"vcs-fenced -t\" to test its agents", path);
}

/* A witness cannot be fenced, so it must be in no group, whose recovery would wait for that. */
static void judge_witness(struct diagnosis *d, const struct snapshot *s,
			  const struct cluster_node *node)
{
	const char *group = NULL;

	for_each(member, s->groups)
		if (member->nodeid == node->nodeid && group_member_is_present(member) &&
		    s->cluster.state != VCS_CLUSTER_LEFT)
			group = member->name;
	if (s->conf.disks) {
		report(d, FAIL, node->nodeid, CONFIG_MSG_WITNESS);
		advise(d, "give the node access to the disks, and delete \"witness\" from %s",
		       s->fence_conf.path);
	} else if (s->conf.nr_nodes == 2 && node->votes) {
		report(d, FAIL, node->nodeid,
		       "is a voting witness in a two-node cluster, so the cluster loses quorum if the witness fails");
		advise(d, "run \"vcsctl node set %s votes=0\", or add a node",
		       argument_of(s, node->nodeid));
	} else if (group) {
		report(d, FAIL, node->nodeid,
		       "is a witness, but is a member of group %s. If it fails, recovery will wait for a fence that cannot succeed",
		       group);
		advise(d,
		       "Unmount GFS2, and stop and disable all cluster services on it, except vcs@%s",
		       s->name);
	} else if (s->groups_error.err) {
		report(d, WARN, node->nodeid,
		       "is a witness, but vcsctl cannot check whether it is running cluster services: %s",
		       strerror(s->groups_error.err));
		advise(d, "run \"vcsctl check\" again");
	} else {
		report(d, OK, node->nodeid, "is a witness, and needs no fence device");
	}
}

void rule_witness(struct diagnosis *d, const struct snapshot *s)
{
	const struct config *config = s->fence_conf.config;

	conf_for_each_node(node, &s->conf)
		if (config && config_is_witness(config, s->name, node->nodeid))
			judge_witness(d, s, node);
}

void rule_fence_device(struct diagnosis *d, const struct snapshot *s)
{
	for_each(device, s->inspection->devices) {
		if (device->setup_error) {
			report(d, FAIL, device->nodeid, "%s", device->setup_error);
			continue;
		}
		struct finding *finding = report(d, FAIL, device->nodeid, "fence device%s%s: %s",
						 device->name ? " " : "", device->name ?: "",
						 device->text);

		/* The text of a distrusted device has its remedy. */
		if (device->is_distrusted)
			continue;
		if (!device->is_ok) {
			advise(d, "correct fence.conf and verify it with \"vcs-fenced -t\"");
		} else if (device->can_be_tested && !device->last_test) {
			finding->severity = WARN;
			advise(d, "never tested, run \"vcsctl fence test %s\"",
			       argument_of(s, device->nodeid));
		} else {
			finding->severity = OK;
			if (device->can_be_tested)
				finding->text = format("%s; last tested on %s", finding->text,
						       format_time("%F", device->last_test).text);
		}
	}
}
