// SPDX-License-Identifier: GPL-2.0-only
/*
 * Safety checks before a manual override of quorum or fencing.
 *
 * An override lets the cluster recover a node's data without fencing the node, which corrupts data
 * if the node is still running. The checks cannot be skipped, and run in this order:
 *
 * 1. Refuse the override if the network or the shared disks show that the node is running, or if
 *    this host cannot read one of its disks, lacks the disk of a GFS2 entry in /etc/fstab, or is a
 *    witness, which has no disks. Also refuse if a remaining node may have been storage-fenced.
 * 2. Try to power off the node with its fence devices. This comes after step 1, so that a mistyped
 *    node name does not power off a healthy host.
 * 3. If the devices fail, refuse if a missing node has mounted a disk that this host lacks. Then
 *    watch the journals long enough to detect a writer that never syncs.
 *
 * Passing the checks does not prove that the node is off; the administrator remains responsible.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "lib/cluster/declared_off.h"
#include "lib/fence/run.h"
#include "lib/net/packet.h"
#include "vcsctl/node_name.h"
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/probe.h"
#include "journal_activity.h"
#include "override.h"

#define ACTIVE_WRITER_REMEDY \
	"Repair the network, or power off the missing nodes. Do not retry until those nodes are off, because a hung node can pass the checks and resume writing later"
/*
 * The suggested lvchange command bypasses LVM's locking. A shared logical volume cannot be
 * activated normally, because the DLM is blocked until the override is complete.
 */
#define UNAVAILABLE_DISK_REMEDY \
	"Run this command on a node that has the disk, or attach the disk. For a shared logical volume, run \"lvchange -ay --lockopt skipvg,skiplv VG/LV\""

struct override {
	struct vcsctl *ctl;
	struct conf conf;
	/*
	 * The nodes that the administrator has declared powered off. If a node's address is
	 * unknown, its .family is 0.
	 */
	struct cluster_node nodes[VCS_NODELIST_MAX_NODES];
	/*
	 * The fence devices of each of @nodes. An entry is NULL if the node has no usable device.
	 */
	struct target *targets[VCS_NODELIST_MAX_NODES];
	size_t nr_nodes;
	struct cluster_snapshot snapshot;
	/* The local node ID, which comes from the nodelist until the join has completed. */
	uint32_t self;
	/*
	 * The ID of the node whose half keeps quorum in an even split, or 0 if there is no
	 * tie-breaker.
	 */
	uint32_t tie_breaker;
	bool several_clusters;
	/* The local fence.conf may be outdated, because the latest nodelist is not stored yet. */
	bool fence_conf_outdated;
	/* For at least one node, the fence devices did not confirm the power-off. */
	bool unverified;
};

static const char *override_get_node_label(const struct override *override, uint32_t nodeid)
{
	return node_label(override->ctl, override->conf.path, nodeid);
}

static int fail_node_still_running(const struct override *override, const struct cluster_node *node,
				   const char *evidence, const char *remedy)
{
	return vcsctl_fail(VCSCTL_ERROR, "refused: %s is still running: %s. %s",
			   override_get_node_label(override, node->nodeid), evidence, remedy);
}

/*
 * Derive the tie-breaker from @nodelist. The cluster state reports no tie-breaker if this node has
 * tie_breaker=0, but the missing nodes may have a different setting.
 */
static uint32_t find_tie_breaker(const struct nodelist *nodelist)
{
	const struct cluster_node *node;
	uint32_t lowest = UINT32_MAX, votes = 0;

	nodelist_for_each(node, nodelist) {
		votes += node->votes;
		if (node->votes)
			lowest = MIN(lowest, node->nodeid);
	}
	return votes > 2 ? lowest : 0;
}

static bool node_is_declared_off(const struct override *override, uint32_t nodeid)
{
	for (size_t i = 0; i < override->nr_nodes; i++)
		if (override->nodes[i].nodeid == nodeid)
			return true;
	return false;
}

/*
 * After a forced quorum, a booting node may need confirmations before it can join the running
 * cluster (safety.rst, T5). It has no view yet, so it can identify the members only by their
 * heartbeats. Returns an array with the IDs of these nodes, or NULL in any other situation.
 *
 * The array never includes a node that is declared off. Such a node may have been cut off from the
 * network a moment ago, and its disk heartbeat is then the only sign that it is running.
 */
static json_t *find_running_peers(const struct override *override, const struct nodelist *nodelist)
{
	const char *state = vcs_json_str(override->snapshot.cluster, "state");
	const struct cluster_node *node;
	bool quorum_was_forced = false;
	json_t *peers;

	nodelist_for_each(node, nodelist)
		quorum_was_forced |= node->outdated;
	if (!quorum_was_forced || strcmp(state, "joining"))
		return NULL;
	peers = json_array();
	nodelist_for_each(node, nodelist)
		if (peer_is_sending_heartbeats(node) &&
		    !node_is_declared_off(override, node->nodeid))
			json_array_append_new(peers, json_integer(node->nodeid));
	return peers;
}

/* Load the cluster state and the node addresses. The kernel's nodelist overrides NAME.conf. */
static int load_cluster_state(struct override *override, const uint32_t *nodeids)
{
	struct vcsctl *ctl = override->ctl;
	struct conf *conf = &override->conf;
	const struct cluster_node *configured;
	const struct cluster_node *entry;
	struct nodelist nodelist;
	struct vcs_error e;
	json_t *clusters;
	int ret;
	size_t i;

	ret = access(conf->path, F_OK) ? VCSCTL_OK : conf_load(conf);
	if (ret)
		return ret;
	clusters = vcsctl_try_dump(ctl, VCS_CMD_GET_CLUSTER, NULL, &e);
	override->several_clusters = json_array_size(clusters) > 1 || conf_has_other_clusters(conf);
	json_decref(clusters);
	override->snapshot.cluster = vcsctl_get_cluster(ctl, conf->cluster, &e);
	override->snapshot.members = vcsctl_try_dump(ctl, VCS_CMD_GET_NODE, conf->cluster, &e);
	override->snapshot.groups = vcsctl_try_dump(ctl, VCS_CMD_GET_GROUP, conf->cluster, &e);
	override->snapshot.reports = dlmd_reports_query();
	nodelist_get(ctl, conf->cluster, &nodelist);
	override->self = vcs_json_int(override->snapshot.cluster, "local_node") ?: nodelist.self;
	override->tie_breaker = vcs_json_int(override->snapshot.cluster, "tie_breaker") ?:
				find_tie_breaker(&nodelist);
	override->fence_conf_outdated =
		nodelist.stored_version < (int64_t)nodelist.config_version &&
		fence_conf_changed_since_version(nodelist.user_data, nodelist.stored_version);
	for (i = 0; i < override->nr_nodes; i++) {
		struct cluster_node *node = &override->nodes[i];

		configured = conf_node(conf, nodeids[i]);
		entry = nodelist_find(&nodelist, nodeids[i]);
		if (entry) {
			node->family = entry->family;
			node->addr = entry->addr;
			memcpy(node->links, entry->links, sizeof(node->links));
			node->votes = entry->votes;
		} else if (configured) {
			*node = *configured;
		}
		node->nodeid = nodeids[i];
		if (!node->family)
			fprintf(stderr,
				"%s: the network is NOT checked for signs that the node is running, because %s has no address for it\n",
				override_get_node_label(override, node->nodeid), conf->path);
	}
	override->snapshot.running_peers = find_running_peers(override, &nodelist);
	nodelist_free(&nodelist);
	return VCSCTL_OK;
}

static bool member_is_live(const json_t *member)
{
	return !strcmp(vcs_json_str(member, "node_state"), "member");
}

static int check_nodes_are_not_live_members(const struct override *override)
{
	const struct cluster_node *node;

	for (node = override->nodes; node < override->nodes + override->nr_nodes; node++) {
		if (node->nodeid == override->self)
			return fail_node_still_running(override, node, "it is the local host",
						       "Specify only nodes that are powered off; see \"vcsctl status\"");
		if (snapshot_node_is_live_peer(&override->snapshot, node->nodeid))
			return fail_node_still_running(override, node,
						       "it is a member and is sending heartbeats",
						       "Specify only nodes that are powered off; see \"vcsctl node list\"");
	}
	return VCSCTL_OK;
}

static struct fence_outcome query_devices(const struct override *override,
					  const struct target *target, uint64_t devices)
{
	return fence_run_wait(&(struct fence_order){
		.verb = FENCE_STATUS, .target = target, .cluster = override->conf.cluster,
		.devices = devices,
	});
}

static enum power_state query_node_power(const struct override *override,
					 const struct target *target)
{
	if (!target)
		return POWER_UNKNOWN;
	return query_devices(override, target,
			     target_devices_of_kind(target, FENCE_KIND_POWER)).power;
}

/*
 * Refuse the override if this node is inquorate and the missing nodes could form a quorum, because
 * those nodes might be a healthy majority that must not be powered off. Nodes whose fence devices
 * report "off" are not counted. While this node is joining, the kernel reports that quorum needs 0
 * votes, so the override is refused if any missing node is powered on.
 */
static int check_missing_nodes_lack_quorum(const struct override *override)
{
	int64_t votes = vcs_json_int(override->snapshot.cluster, "expected_votes");
	/*
	 * The tie-breaker's ID. It is set to 0 once that node is known to be a live member or to be
	 * off.
	 */
	uint32_t tie_breaker = override->tie_breaker;
	const struct cluster_node *powered = NULL;
	enum power_state state;
	const json_t *member;
	size_t i;

	if (vcs_json_true(override->snapshot.cluster, "quorate"))
		return VCSCTL_OK;
	json_array_foreach(override->snapshot.members, i, member) {
		if (!member_is_live(member))
			continue;
		votes -= vcs_json_int(member, "votes");
		if (vcs_json_int(member, "nodeid") == tie_breaker)
			tie_breaker = 0;
	}
	for (i = 0; i < override->nr_nodes; i++) {
		state = query_node_power(override, override->targets[i]);
		if (state == POWER_ON && !powered)
			powered = &override->nodes[i];
		if (state != POWER_OFF)
			continue;
		votes -= override->nodes[i].votes;
		if (override->nodes[i].nodeid == tie_breaker)
			tie_breaker = 0;
	}
	if (!powered ||
	    !votes_reach_quorum(override->snapshot.cluster, MAX(votes, 0), tie_breaker))
		return VCSCTL_OK;
	return fail_node_still_running(override, powered, "its fence device reports \"on\"",
				       "Nothing was powered off, because this node is not quorate and the missing nodes might have quorum without it. Run \"vcsctl status\" on the missing nodes. If they are hung, power them off manually");
}

struct progress {
	const char *label;
	bool line_is_open;
};

static bool print_fence_start(void *arg, const struct device *device, const char *, int timeout)
{
	struct progress *progress = arg;

	fprintf(stderr, "%s: fencing with %s (at most %d s) ... ", progress->label, device->agent,
		timeout);
	progress->line_is_open = true;
	return true;
}

static void print_fence_step(void *arg, const struct fence_step *step)
{
	struct progress *progress = arg;

	if (progress->line_is_open)
		fprintf(stderr, step->ok ? "done\n" : "failed: %s\n", step->text);
	else
		fprintf(stderr, "%s: its %s device %s%s %s\n", progress->label, step->device->agent,
			step->what, *step->what ? "" : "is NOT used:", step->text);
	progress->line_is_open = false;
}

/*
 * Power off a node with every fence level, never with "reboot" or "on". Fails if a device still
 * reports "on". Only a status query counts as verification, whatever "off" has reported.
 */
static int fence_node(struct override *override, size_t index)
{
	const struct target *target = override->targets[index];
	struct progress progress = {
		.label = override_get_node_label(override, override->nodes[index].nodeid),
	};
	const struct device *still_on = NULL;
	struct fence_outcome outcome;
	bool verified = false;
	char evidence[256];

	for (size_t i = 0; target && i < target->nr_devices; i++) {
		if (i && target->devices[i].level == target->devices[i - 1].level)
			continue;
		outcome = fence_run_wait(&(struct fence_order){
			.verb = FENCE_OFF, .target = target, .cluster = override->conf.cluster,
			.devices = target_level_devices(target, i), .starting = print_fence_start,
			.finished = print_fence_step, .arg = &progress,
		});
		if (outcome.power == POWER_UNKNOWN)
			outcome = query_devices(override, target, target_level_devices(target, i));
		verified |= outcome.power == POWER_OFF;
		still_on = outcome.device_on ?: still_on;
	}
	override->unverified |= !verified;
	if (!still_on)
		return VCSCTL_OK;
	snprintf(evidence, sizeof(evidence), "its fence device (%s, plug %s) reports \"on\"",
		 still_on->agent, still_on->plug);
	return fail_node_still_running(override, &override->nodes[index], evidence,
				       "Power it off, or correct fence.conf if that device controls another host");
}

#define DUPLICATE_DEVICE_REASON \
	"another node has the same device in fence.conf; give each node its own address or plug"
#define AMBIGUOUS_CLUSTER_REASON \
	"this host has several clusters, but fence.conf does not name a cluster for the node; add clusters= to [daemon], or rename [node N] to [node CLUSTER/N]"
#define OUTDATED_CONF_REASON \
	"fence.conf on this host may be outdated, because the latest cluster configuration has not been written to /etc/vcs; power the node off manually"

/*
 * Returns a reason why the devices of @target might control the wrong host, or NULL if they are
 * safe to use. vcs-fenced applies the same rules.
 */
static const char *fence_devices_unsafe_reason(const struct override *override,
					       const struct config *config,
					       const struct target *target)
{
	if (target->duplicate_nodeid)
		return DUPLICATE_DEVICE_REASON;
	if (override->several_clusters && !target->cluster && !config->nr_clusters)
		return AMBIGUOUS_CLUSTER_REASON;
	if (override->fence_conf_outdated)
		return OUTDATED_CONF_REASON;
	return NULL;
}

static int load_fence_devices(struct override *override)
{
	const struct conf *conf = &override->conf;
	char error[CONFIG_ERROR_MAX];
	const char *ambiguity;
	struct config *config;
	struct target *target;
	size_t i;

	if (access(conf->fence_path, F_OK) && errno == ENOENT)
		return VCSCTL_OK;
	config = config_load(conf->fence_path, error);
	if (!config)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot power off the nodes, because fence.conf is unusable: %s. Correct the file, or rename it to continue without fence devices",
				   error);
	for (i = 0; i < override->nr_nodes && config_serves_cluster(config, conf->cluster); i++) {
		target = config_build_target(config, conf->cluster, override->nodes[i].nodeid);
		ambiguity = target ? fence_devices_unsafe_reason(override, config, target) : NULL;
		if (ambiguity) {
			fprintf(stderr, "%s: its fence device is NOT used: %s\n",
				override_get_node_label(override, target->nodeid), ambiguity);
			target_free(target);
		} else {
			target_find_own_keys(target, config, conf->cluster, override->self);
			override->targets[i] = target;
		}
	}
	config_free(config);
	return VCSCTL_OK;
}

/*
 * Call @mark for each node, so that vcs-fenced does not power the nodes on after a fence. @mark is
 * declared_off_hold() or declared_off_add().
 */
static void mark_nodes_declared_off(const struct override *override,
				    bool (*mark)(const char *cluster, uint32_t nodeid))
{
	for (size_t i = 0; i < override->nr_nodes; i++) {
		uint32_t nodeid = override->nodes[i].nodeid;
		const char *label = override_get_node_label(override, nodeid);

		if (!mark(override->conf.cluster, nodeid))
			fprintf(stderr,
				"%s: cannot record that the node is powered off: %m; a later fence with action=reboot might power it back on\n",
				label);
	}
}

static int fence_nodes(struct override *override)
{
	int ret = load_fence_devices(override) ?: check_missing_nodes_lack_quorum(override);
	size_t i;

	for (i = 0; i < override->nr_nodes && !ret; i++)
		ret = fence_node(override, i);
	return ret;
}

static int fail_node_active_on_network(const struct override *override,
				       const struct cluster_node *node, const char *activity)
{
	char address[INET6_ADDRSTRLEN], evidence[256];

	snprintf(evidence, sizeof(evidence), "its address %s %s",
		 conf_format_address(node->family, &node->addr, address, sizeof(address)),
		 activity);
	return fail_node_still_running(override, node, evidence,
				       "Power the node off. If another host now uses this address, remove the address from that host");
}

static int check_no_packets_from_nodes(const struct override *override,
				       const struct cluster_node *targets, size_t nr_targets)
{
	char sender[PACKET_SENDER_MAX], activity[PACKET_SENDER_MAX + 64];
	struct pollfd fds[VCS_NODELIST_MAX_NODES * VCS_LINKS_MAX];
	const struct cluster_node *node;
	int ret = VCSCTL_OK;
	size_t nr, i;

	for (nr = 0; nr < nr_targets && !ret; nr++) {
		node = &targets[nr];
		fds[nr] = (struct pollfd){
			.fd = node->family ?
			      packet_open_sniffer_socket(node->family, &node->addr) : -1,
			.events = POLLIN,
		};
		if (node->family && fds[nr].fd < 0)
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "cannot check for cluster packets from the nodes: %m");
	}
	if (!ret && poll(fds, nr, PACKET_LISTEN_MS) < 0)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "cannot check for cluster packets from the nodes: %m");
	for (i = 0; i < nr; i++) {
		if (!ret && fds[i].revents) {
			snprintf(activity, sizeof(activity), "is sending packets to this host (%s)",
				 packet_read_and_describe_sender(fds[i].fd, sender));
			ret = fail_node_active_on_network(override, &targets[i], activity);
		}
		if (fds[i].fd >= 0)
			close(fds[i].fd);
	}
	return ret;
}

/* Refuse the override if any of the nodes replies to a ping or sends packets, on any link. */
static int check_no_network_activity(const struct override *override)
{
	struct cluster_node *targets = calloc(override->nr_nodes * VCS_LINKS_MAX, sizeof(*targets));
	const struct cluster_node *node;
	size_t nr = 0;
	int found, ret;

	if (!targets)
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	for (node = override->nodes; node < override->nodes + override->nr_nodes; node++) {
		targets[nr++] = *node;
		for (unsigned int link = 1; link < VCS_LINKS_MAX; link++)
			if (node->links[link].family)
				targets[nr++] = (struct cluster_node){
					.nodeid = node->nodeid,
					.family = node->links[link].family,
					.addr = node->links[link].addr,
				};
	}
	struct link_addr addrs[nr + 1];

	for (size_t i = 0; i < nr; i++)
		addrs[i] = targets[i].links[0];
	found = icmp_find_reachable(addrs, nr);
	if (found < 0)
		ret = vcsctl_fail(VCSCTL_ERROR, "cannot ping the nodes: %s", strerror(-found));
	else if (found)
		ret = fail_node_active_on_network(override, &targets[found - 1], "replies to ping");
	else
		ret = check_no_packets_from_nodes(override, targets, nr);
	free(targets);
	return ret;
}

static int check_no_unknown_gfs2_writer(const struct override *override,
					const struct journal_watch *watch,
					struct journal_activity *activity, const char *remedy)
{
	int err = journal_activity_find(watch, activity);

	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot examine the shared disks: %s",
				   strerror(-err));
	if (!activity->active[0])
		return VCSCTL_OK;
	if (activity->heartbeat_node)
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: %s is still running: it has GFS2 filesystem %s mounted, and writes heartbeats to its disk. %s",
				   override_get_node_label(override, activity->heartbeat_node),
				   activity->active, remedy);
	if (activity->possible_owner)
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: journal %u of GFS2 filesystem %s is being written, and vcsctl cannot tell whether the writer is a live member. Run this command on %s, which has the filesystem mounted, and make sure that vcs-dlmd runs there; or stop all writers on the live members",
				   activity->journal, activity->active,
				   override_get_node_label(override, activity->possible_owner));
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: a node outside this partition is writing to GFS2 filesystem %s: journal %u is active, and belongs to no live member. %s",
			   activity->active, activity->journal, remedy);
}

/*
 * The longest filesystem name that mkfs.gfs2 accepts. A lockspace with a longer name is not GFS2:
 * OCFS2 and clustered MD use a UUID as the name.
 */
#define GFS2_NAME_MAX	30

/*
 * Checks whether @member's lockspace could be a GFS2 filesystem whose disk is not in @found.
 * Returns the name of the lockspace if so, and otherwise NULL.
 *
 * A lockspace that this node also uses is ruled out. Since this node uses it without a GFS2 disk,
 * it must belong to another DLM application.
 */
static const char *lockspace_name_if_disk_missing(const struct cluster_snapshot *snapshot,
						  const json_t *member, const json_t *found)
{
	int64_t local = vcs_json_int(snapshot->cluster, "local_node");
	const char *name = member_lockspace_name(member);
	const json_t *other;
	size_t i;

	if (!name || !strncmp(name, "lvm_", 4) || strlen(name) > GFS2_NAME_MAX ||
	    json_object_get(found, name))
		return NULL;
	json_array_foreach(snapshot->groups, i, other)
		if (vcs_json_int(other, "nodeid") == local &&
		    !strcmp(member_lockspace_name(other) ?: "", name))
			return NULL;
	return name;
}

/* Refuse if a missing node has mounted a filesystem whose disk this host does not have. */
static int check_remote_mounts_have_visible_disks(const struct override *override,
						  const json_t *found)
{
	const struct cluster_snapshot *snapshot = &override->snapshot;
	const json_t *member;
	const char *name;
	uint32_t nodeid;
	size_t i;

	json_array_foreach(snapshot->groups, i, member) {
		name = lockspace_name_if_disk_missing(snapshot, member, found);
		nodeid = vcs_json_int(member, "nodeid");
		if (name && !snapshot_node_is_live_peer(snapshot, nodeid) &&
		    strcmp(vcs_json_str(member, "group_phase"), "left"))
			return vcsctl_fail(VCSCTL_ERROR,
					   "refused: %s has mounted GFS2 filesystem %s:%s, whose disk is not active on this host, so vcsctl cannot check whether that node is still writing to it. "
					   UNAVAILABLE_DISK_REMEDY,
					   override_get_node_label(override, nodeid),
					   override->conf.cluster, name);
	}
	return VCSCTL_OK;
}

/* Warn about each filesystem whose journals were not checked, including those not mounted here. */
static void report_unchecked_filesystems(const struct override *override, json_t *found)
{
	const char *cluster = override->conf.cluster, *name;
	json_t *member, *located;
	size_t i;

	json_array_foreach(override->snapshot.groups, i, member) {
		name = lockspace_name_if_disk_missing(&override->snapshot, member, found);
		if (name)
			json_object_set_new(found, name, json_null());
	}
	if (!json_object_size(found))
		fprintf(stderr,
			"warning: cannot check whether other nodes are writing to the shared disks, because this host sees no GFS2 filesystem of cluster %s\n",
			cluster);
	json_object_foreach(found, name, located)
		if (!json_is_true(located))
			fprintf(stderr,
				"warning: cannot check whether other nodes are writing to GFS2 filesystem %s:%s, because %s\n",
				cluster, name,
				json_is_null(located) ? "its disk is not active on this host" :
							"its journals were not found on the disk");
}

static int check_no_journal_activity(const struct override *override, unsigned int seconds,
				     json_t *found)
{
	const struct journal_watch watch = {
		.cluster = override->conf.cluster,
		.seconds = seconds,
		.snapshot = &override->snapshot,
		.found = found,
	};
	struct journal_activity activity;

	if (check_no_unknown_gfs2_writer(override, &watch, &activity, ACTIVE_WRITER_REMEDY))
		return VCSCTL_ERROR;
	/* Refuse if a disk is unreadable, because a running node's writes would go unnoticed. */
	if (activity.unreadable[0])
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: cannot read the block device %s, so vcsctl cannot check whether other nodes are writing to it. Restore access to the device. If the cluster does not use the device, remove it from this host",
				   activity.unreadable);
	if (!activity.unavailable[0])
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR,
		    "refused: /etc/fstab lists a GFS2 filesystem on %s, but this host cannot find that disk to check it for writes by other nodes. "
		    UNAVAILABLE_DISK_REMEDY, activity.unavailable);
	fputs("If the fstab entry is obsolete or belongs to another cluster, comment it out.\n",
	      stderr);
	return VCSCTL_ERROR;
}

/*
 * Watch the journals for a whole GFS2 commit interval, even if they are all clean. A writer's
 * journal stays clean until its first commit, and overwriting a file with fdatasync() does not
 * force a commit.
 *
 * With a long failure timeout, watch for longer. An idle node starts to write disk heartbeats only
 * after it has noticed that this node is missing.
 */
static int watch_journals_for_one_commit_interval(const struct override *override)
{
	int timeout_s = vcs_json_int(override->snapshot.cluster, "failure_timeout_ms") / 1000;
	int seconds = MAX(JOURNAL_WATCH_LONG_S, timeout_s + JOURNAL_WATCH_HEARTBEAT_S);
	const json_t *row;
	size_t i;

	json_array_foreach(override->snapshot.reports, i, row)
		if (vcs_json_int(row, "nodeid") && !*vcs_json_str(row, "report") &&
		    vcs_json_int(row, "nodeid") !=
		    vcs_json_int(override->snapshot.cluster, "local_node") &&
		    !snapshot_node_is_live_peer(&override->snapshot, vcs_json_int(row, "nodeid")))
			fprintf(stderr,
				"warning: node %d was not running vcs-dlmd, so it writes no disk heartbeats, and goes unnoticed while it is idle; interrupt this command unless you know that it is off\n",
				(int)vcs_json_int(row, "nodeid"));
	fprintf(stderr,
		"no fence device reports \"off\": watching the GFS2 journals for %d s to detect writes ...\n",
		seconds);
	return check_no_journal_activity(override, seconds, NULL);
}

/*
 * Check the journals for writers, then power off the nodes. If the fence devices do not confirm the
 * power-off, also check that this host sees the disks that the missing nodes have mounted, and
 * watch the journals for longer. The disk check is skipped after a confirmed power-off, because it
 * can mistake another application's lockspace for a GFS2 filesystem.
 */
static int verify_no_writers_then_fence(struct override *override)
{
	json_t *found = json_object();
	int ret = check_no_journal_activity(override, JOURNAL_WATCH_SHORT_S, found) ?:
		  fence_nodes(override);
	bool sees_gfs2 = json_object_size(found);

	if (!ret && override->unverified)
		ret = check_remote_mounts_have_visible_disks(override, found);
	if (!ret)
		report_unchecked_filesystems(override, found);
	if (!ret && override->unverified && sees_gfs2)
		ret = watch_journals_for_one_commit_interval(override);
	if (!ret && override->unverified)
		fprintf(stderr,
			"warning: not every node was verified to be off. A node that is only hung or paused will corrupt the shared data when it resumes; make sure that it cannot resume\n");
	json_decref(found);
	return ret;
}

static int refuse_if_run_on_witness(const struct override *override)
{
	if (!conf_node_is_witness(&override->conf, override->self))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: this node is a witness, so it cannot check whether other nodes are writing to the shared disks. Run this command on a storage node");
}

static bool has_storage_fence_level(const struct config *config, const char *cluster,
				    uint32_t nodeid)
{
	struct target *target = config_build_target(config, cluster, nodeid);
	bool found = false;

	for (size_t i = 0; target && i < target->nr_devices; i++)
		found |= target_level_is_storage(target, i);
	target_free(target);
	return found;
}

/*
 * Refuse the override if a member of this inquorate partition may have been storage-fenced. Before
 * the missing nodes went down, they could have fenced that member and recovered its locks. A
 * storage-fenced node keeps running, and must not resume with its old locks and caches.
 */
static int refuse_if_maybe_storage_fenced(const struct override *override)
{
	const struct cluster_snapshot *snapshot = &override->snapshot;
	char error[CONFIG_ERROR_MAX];
	uint32_t nodeid, found = 0;
	struct config *config;
	const json_t *member;
	size_t i;

	if (vcs_json_true(snapshot->cluster, "quorate"))
		return VCSCTL_OK;
	/* Ignore an unusable fence.conf here, because load_fence_devices() reports it. */
	config = config_load(override->conf.fence_path, error);
	if (!config)
		return VCSCTL_OK;
	json_array_foreach(snapshot->groups, i, member) {
		nodeid = vcs_json_int(member, "nodeid");
		if (!found && member_lockspace_name(member) &&
		    (nodeid == override->self || snapshot_node_is_live_peer(snapshot, nodeid)) &&
		    has_storage_fence_level(config, override->conf.cluster, nodeid))
			found = nodeid;
	}
	config_free(config);
	if (!found)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: %s might hold stale DLM locks, because the missing nodes might have fenced it from the storage and recovered its locks. Reboot that node, and only then restore its disk access. Then repeat this command",
			   override_get_node_label(override, found));
}

static int verify_no_activity_then_fence(struct override *override)
{
	mark_nodes_declared_off(override, declared_off_hold);
	fputs("checking the network and the shared disks for activity ...\n", stderr);
	if (check_no_network_activity(override) || verify_no_writers_then_fence(override))
		return VCSCTL_ERROR;
	mark_nodes_declared_off(override, declared_off_add);
	return VCSCTL_OK;
}

int override_verify_and_fence(struct vcsctl *ctl, const char *cluster, const uint32_t *nodeids,
			      size_t nr)
{
	struct override override = { .ctl = ctl, .nr_nodes = nr };
	int ret;

	conf_locate(&override.conf, cluster);
	ret = load_cluster_state(&override, nodeids) ?: refuse_if_run_on_witness(&override) ?:
	      check_nodes_are_not_live_members(&override) ?:
	      refuse_if_maybe_storage_fenced(&override) ?:
	      verify_no_activity_then_fence(&override);
	while (nr--)
		target_free(override.targets[nr]);
	json_decref(override.snapshot.running_peers);
	json_decref(override.snapshot.reports);
	json_decref(override.snapshot.groups);
	json_decref(override.snapshot.members);
	json_decref(override.snapshot.cluster);
	conf_free(&override.conf);
	return ret;
}

/* Returns the ID of a node in fence.conf, other than @self, that is powered on; 0 if none. */
static uint32_t find_powered_on_node(struct override *override, uint32_t self)
{
	const struct conf *conf = &override->conf;
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(conf->fence_path, error);
	struct target *target;
	uint32_t powered = 0;
	size_t i;

	if (!config)
		return 0;
	override->several_clusters = conf_has_other_clusters(conf);
	for (i = 0;
	     i < config->nr_nodes && !powered && config_serves_cluster(config, conf->cluster);
	     i++) {
		target = config_build_target(config, conf->cluster, config->nodes[i].nodeid);
		if (target && target->nodeid != self &&
		    !fence_devices_unsafe_reason(override, config, target) &&
		    query_node_power(override, target) == POWER_ON)
			powered = target->nodeid;
		target_free(target);
	}
	config_free(config);
	return powered;
}

/*
 * Look for signs that a running node was deleted from the nodelist by hand. Refuse the join if
 * another host is writing to GFS2, or if a journal is unclean and another node in fence.conf is
 * powered on.
 *
 * The second test needs both facts: the journal could be unclean because this node crashed, and the
 * powered-on node may never have been added to the cluster. That test is skipped if NAME.nodelist
 * exists, because that file cannot be edited by hand.
 *
 * Treat a filesystem that cannot be examined like one with an unclean journal. Such a filesystem
 * alone must not prevent the join, because a shared logical volume is never active before the join.
 */
int override_verify_single_node_join(struct vcsctl *ctl, const char *cluster, uint32_t self)
{
	struct journal_watch watch = { .seconds = JOURNAL_WATCH_SHORT_S };
	struct journal_activity activity;
	struct override override = { .ctl = ctl };
	char evidence[NAME_MAX + 80] = "";
	uint32_t powered;
	int ret;

	conf_locate(&override.conf, cluster);
	watch.cluster = override.conf.cluster;
	ret = check_no_unknown_gfs2_writer(&override, &watch, &activity,
					   "The local nodelist has only this node, so it is probably incomplete: copy /etc/vcs from a member");
	if (activity.unclean[0])
		snprintf(evidence, sizeof(evidence),
			 "a journal of GFS2 filesystem %s is in use or was not unmounted cleanly",
			 activity.unclean);
	else if (activity.unavailable[0])
		snprintf(evidence, sizeof(evidence),
			 "the GFS2 filesystem on %s cannot be checked for writers",
			 activity.unavailable);
	if (ret || !evidence[0] || !access(override.conf.nodelist_path, F_OK))
		return ret;
	powered = find_powered_on_node(&override, self);
	if (!powered)
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR,
		    "refused: the nodelist has only this node, but another node might be running. The host listed as %s in %s is powered on, and %s. Restore the full nodelist",
		    format_node_section(powered, node_name(ctl, cluster, powered)).text,
		    override.conf.fence_path, evidence);
	fputs("To continue without the other nodes, first restore the nodelist. Then power\n"
	      "those nodes off and run \"vcsctl node remove --powered-off\".\n"
	      "If that host was never a member, delete its section from fence.conf instead.\n",
	      stderr);
	return VCSCTL_ERROR;
}
