// SPDX-License-Identifier: GPL-2.0-only
/*
 * Safety checks before a manual override of quorum or fencing.
 *
 * An override lets the cluster recover a node's data without fencing the node, which corrupts data
 * if the node is still running. override_verify_and_fence() lists the checks, none of which can be
 * skipped. Passing them does not prove that the node is off; the administrator remains responsible.
 */
#include <poll.h>
#include <sys/param.h>
#include "lib/cluster/declared_off.h"
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/dlm_state.h"
#include "lib/cluster/nodelist.h"
#include "lib/fence/run.h"
#include "lib/net/icmp.h"
#include "lib/net/packet.h"
#include "vcsctl/config/conf.h"
#include "journal_activity.h"
#include "override.h"

/*
 * The lvchange command bypasses LVM's locking. A shared logical volume cannot be activated
 * normally, because the DLM is blocked until the override is complete.
 */
#define UNAVAILABLE_DISK_REMEDY \
	"Run this command on a node that has the disk, or attach the disk. For a shared logical volume, run \"lvchange -ay --lockopt skipvg,skiplv VG/LV\""
#define ACTIVE_WRITER_REMEDY \
	"Repair the network, or power off the missing nodes. Do not retry until those nodes are off, because a hung node can pass the checks and resume writing later"
#define SINGLE_NODE_REMEDY \
	"The local nodelist has only this node, so it is probably incomplete: copy /etc/vcs from a member"
#define DUPLICATE_DEVICE_REASON \
	"another node has the same device in fence.conf; give each node its own address or plug"
#define AMBIGUOUS_CLUSTER_REASON \
	"this host has several clusters, but fence.conf does not name a cluster for the node; add clusters= to [daemon], or rename [node N] to [node CLUSTER/N]"
#define OUTDATED_CONF_REASON \
	"fence.conf on this host may be outdated, because the latest cluster configuration has not been written to /etc/vcs; power the node off manually"

/* The limit of mkfs.gfs2. OCFS2 and clustered MD have longer lockspace names, which are UUIDs. */
#define GFS2_NAME_MAX	30

/* A node that the administrator has declared powered off. */
struct missing_node {
	struct cluster_node node;
	struct target *target;		/* NULL without a usable fence device */
};

struct override {
	struct vcsctl *ctl;
	struct conf conf;
	struct cluster_snapshot snapshot;
	struct {
		struct missing_node *at;
		size_t nr;
	} missing;
	uint32_t self;			/* also known before the first view */
	uint32_t tie_breaker;		/* whose half keeps quorum in an even split, or 0 */

	struct config *fence_conf;	/* NULL if it is missing, or with @fence_conf_error */
	char fence_conf_error[CONFIG_ERROR_MAX];
	bool fence_conf_outdated, several_clusters;

	struct filesystem_list filesystems;	/* of the cluster, on this host's disks */
	bool unverified;		/* the devices of some node have not confirmed "off" */
};

static void override_release(struct override *o)
{
	for_each(missing, o->missing)
		target_free(missing->target);
	for_each(report, o->snapshot.reports)
		free(report->text);
	free(o->missing.at);
	free(o->snapshot.members.at);
	free(o->snapshot.groups.at);
	free(o->snapshot.reports.at);
	free(o->snapshot.running_peers.at);
	free(o->filesystems.at);
	config_free(o->fence_conf);
	conf_free(&o->conf);
}

static const char *label(const struct override *o, uint32_t nodeid)
{
	return node_label(o->ctl, o->conf.path, nodeid);
}

static int fail_still_running(const struct override *o, uint32_t nodeid, const char *evidence,
			      const char *remedy)
{
	return vcsctl_fail(VCSCTL_ERROR, "refused: %s is still running: %s. %s", label(o, nodeid),
			   evidence, remedy);
}

/* The kernel reports none if this node has tie_breaker=0, but the missing nodes may differ. */
static uint32_t find_tie_breaker(const struct nodelist *nodelist)
{
	uint32_t lowest = UINT32_MAX, votes = 0;

	nodelist_for_each(node, nodelist) {
		votes += node->votes;
		if (node->votes)
			lowest = MIN(lowest, node->nodeid);
	}
	return votes > 2 ? lowest : 0;
}

static bool node_is_declared_off(const struct override *o, uint32_t nodeid)
{
	for_each(missing, o->missing)
		if (missing->node.nodeid == nodeid)
			return true;
	return false;
}

/*
 * After a forced quorum, a booting node may need confirmations before it can join the running
 * cluster (safety.rst, T5). It has no view yet, so it knows the members only by their heartbeats.
 *
 * A node that is declared off never counts. It may have been cut off from the network a moment ago,
 * and its disk heartbeat is then the only sign that it is running.
 */
static void find_running_peers(struct override *o, const struct nodelist *nodelist)
{
	bool quorum_was_forced = false;

	nodelist_for_each(node, nodelist)
		quorum_was_forced |= node->outdated;
	if (!quorum_was_forced || o->snapshot.cluster.state != VCS_CLUSTER_JOINING)
		return;
	nodelist_for_each(node, nodelist)
		if (peer_is_sending_heartbeats(node) && !node_is_declared_off(o, node->nodeid))
			*list_add(o->snapshot.running_peers) = node->nodeid;
}

static void add_dlm_report(uint32_t nodeid, const char *text, void *arg)
{
	struct cluster_snapshot *snapshot = arg;

	*list_add(snapshot->reports) = (struct dlm_report){ nodeid, copy_string(text) };
}

static void load_fence_conf(struct override *o)
{
	o->several_clusters |= conf_has_other_clusters(&o->conf);
	if (!access(o->conf.fence_path, F_OK) || errno != ENOENT)
		o->fence_conf = config_load(o->conf.fence_path, o->fence_conf_error);
}

/* This node need not have joined. The kernel's nodelist overrides NAME.conf. */
static int load_state(struct override *o, const uint32_t *nodeids, size_t nr)
{
	struct cluster_snapshot *snapshot = &o->snapshot;
	int ret = access(o->conf.path, F_OK) ? VCSCTL_OK : conf_load(&o->conf);
	const char *name = o->conf.cluster;
	DEFINE_NODELIST(nodelist);
	struct vcs_error e;

	if (ret)
		return ret;

	autofree struct cluster_list clusters = query_clusters(o->ctl, false, &e);

	o->several_clusters = clusters.nr > 1;
	snapshot->cluster = query_cluster(o->ctl, name, &e);
	/* A list that is empty because of an error would pass the checks. */
	if (e.err && e.err != ENOENT && e.err != ENOPROTOOPT)
		return vcsctl_fail_error(&e);
	if (cluster_is_known(&snapshot->cluster)) {
		snapshot->members = query_members(o->ctl, name, NULL);
		snapshot->groups = query_groups(o->ctl, name, NULL);
	}
	dlm_reports_walk(add_dlm_report, snapshot);
	if (o->ctl->client)
		nodelist_read(&nodelist, o->ctl->client, name);
	o->self = snapshot->cluster.local_node ?: nodelist.self;
	o->tie_breaker = snapshot->cluster.tie_breaker ?: find_tie_breaker(&nodelist);
	o->fence_conf_outdated = !nodelist_is_stored(&nodelist) &&
				 fence_conf_changed_since_version(nodelist.user_data,
								  nodelist.stored_version);
	/* The file is written before the nodelist counts as stored, so it must be read second. */
	load_fence_conf(o);
	for_each_in(nodeid, nodeids, nr) {
		const struct cluster_node *known = nodelist_find(&nodelist, *nodeid) ?:
						   conf_node(&o->conf, *nodeid);
		struct cluster_node *node = &list_add(o->missing)->node;

		*node = known ? *known : (struct cluster_node){ .nodeid = *nodeid };
		if (!node->links[0].family)
			fprintf(stderr,
				"%s: the network is NOT checked for signs that the node is running, because %s has no address for it\n",
				label(o, *nodeid), o->conf.path);
	}
	find_running_peers(o, &nodelist);
	return VCSCTL_OK;
}

static int check_this_is_no_witness(const struct override *o)
{
	if (!conf_node_is_witness(&o->conf, o->self))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: this node is a witness, so it cannot check whether other nodes are writing to the shared disks. Run this command on a storage node");
}

static int check_nodes_are_no_live_members(const struct override *o)
{
	for_each(missing, o->missing) {
		uint32_t nodeid = missing->node.nodeid;

		if (nodeid == o->self)
			return fail_still_running(o, nodeid, "it is the local host",
						  "Specify only nodes that are powered off; see \"vcsctl status\"");
		if (snapshot_node_is_live_peer(&o->snapshot, nodeid))
			return fail_still_running(o, nodeid,
						  "it is a member and is sending heartbeats",
						  "Specify only nodes that are powered off; see \"vcsctl node list\"");
	}
	return VCSCTL_OK;
}

static bool has_storage_fence_level(const struct override *o, uint32_t nodeid)
{
	auto_release(target_free) struct target *target =
		config_resolve_node(o->fence_conf, o->conf.cluster, nodeid);

	for (size_t i = 0; target && i < target->nr_devices; i++)
		if (target_level_is_storage(target, i))
			return true;
	return false;
}

/*
 * Before the missing nodes went down, they could have storage-fenced a member of this inquorate
 * partition, and recovered its locks. That member must not resume with its old locks and caches.
 */
static int check_no_survivor_was_storage_fenced(const struct override *o)
{
	/* load_fence_devices() refuses an unusable fence.conf. */
	if (o->snapshot.cluster.quorate || !o->fence_conf)
		return VCSCTL_OK;
	for_each(member, o->snapshot.groups) {
		uint32_t nodeid = member->nodeid;

		if (dlm_group_lockspace_name(member->name) &&
		    (nodeid == o->self || snapshot_node_is_live_peer(&o->snapshot, nodeid)) &&
		    has_storage_fence_level(o, nodeid))
			return vcsctl_fail(VCSCTL_ERROR,
					   "refused: %s might hold stale DLM locks, because the missing nodes might have fenced it from the storage and recovered its locks. Reboot that node, and only then restore its disk access. Then repeat this command",
					   label(o, nodeid));
	}
	return VCSCTL_OK;
}

/* Keeps vcs-fenced from powering the nodes on after a fence. A failure is only a warning. */
static int mark_nodes(const struct override *o, bool (*mark)(const char *cluster, uint32_t nodeid))
{
	for_each(missing, o->missing) {
		const char *name = label(o, missing->node.nodeid);

		if (!mark(o->conf.cluster, missing->node.nodeid))
			fprintf(stderr,
				"%s: cannot record that the node is powered off: %m; a later fence with action=reboot might power it back on\n",
				name);
	}
	return VCSCTL_OK;
}

/* @addrs has VCS_LINKS_MAX entries for each missing node. */
static int fail_active_on_network(const struct override *o, const struct link_addr *addrs,
				  size_t index, const char *activity)
{
	autofree char *evidence =
		format("its address %s %s", link_addr_format(&addrs[index]).text, activity);

	return fail_still_running(o, o->missing.at[index / VCS_LINKS_MAX].node.nodeid, evidence,
				  "Power the node off. If another host now uses this address, remove the address from that host");
}

static int check_no_packets(const struct override *o, const struct link_addr *addrs, size_t nr)
{
	autofree struct pollfd *fds = NULL;
	char sender[PACKET_SENDER_MAX];
	int ret = VCSCTL_OK;
	size_t nr_fds = 0;
	bool ok = true;

	for (const struct link_addr *addr = addrs; ok && addr < addrs + nr; addr++) {
		struct pollfd *entry = array_add(fds, nr_fds);

		*entry = (struct pollfd){ .fd = -1, .events = POLLIN };
		if (!addr->family)
			continue;
		entry->fd = packet_open_sniffer_socket(addr->family, &addr->addr);
		ok = entry->fd >= 0;
	}
	if (!ok || poll(fds, nr_fds, PACKET_LISTEN_MS) < 0)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "cannot check for cluster packets from the nodes: %m");
	for_each_in(entry, fds, nr_fds) {
		autoclose int fd = entry->fd;

		if (ret || !entry->revents)
			continue;

		autofree char *activity = format("is sending packets to this host (%s)",
						 packet_read_and_describe_sender(fd, sender));

		ret = fail_active_on_network(o, addrs, entry - fds, activity);
	}
	return ret;
}

static int check_network_is_silent(const struct override *o)
{
	autofree struct link_addr *addrs = NULL;
	size_t nr = 0;

	fputs("checking the network and the shared disks for activity ...\n", stderr);
	for_each(missing, o->missing)
		for_each_of(link, missing->node.links)
			(*array_add(addrs, nr)) = *link;

	int found = icmp_find_reachable(addrs, nr);

	if (found < 0)
		return vcsctl_fail(VCSCTL_ERROR, "cannot ping the nodes: %s", strerror(-found));
	if (found)
		return fail_active_on_network(o, addrs, found - 1, "replies to ping");
	return check_no_packets(o, addrs, nr);
}

static int check_no_unknown_writer(struct override *o, unsigned int seconds,
				   struct journal_activity *activity, const char *remedy)
{
	const struct journal_watch watch = {
		o->conf.cluster, seconds, &o->snapshot, &o->filesystems,
	};
	int err = journal_activity_find(&watch, activity);

	if (err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot examine the shared disks: %s",
				   strerror(-err));
	if (!activity->active[0])
		return VCSCTL_OK;
	if (activity->heartbeat_node)
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: %s is still running: it has GFS2 filesystem %s mounted, and writes heartbeats to its disk. %s",
				   label(o, activity->heartbeat_node), activity->active, remedy);
	if (activity->possible_owner)
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: journal %u of GFS2 filesystem %s is being written, and vcsctl cannot tell whether the writer is a live member. Run this command on %s, which has the filesystem mounted, and make sure that vcs-dlmd runs there; or stop all writers on the live members",
				   activity->journal, activity->active,
				   label(o, activity->possible_owner));
	return vcsctl_fail(VCSCTL_ERROR,
			   "refused: a node outside this partition is writing to GFS2 filesystem %s: journal %u is active, and belongs to no live member. %s",
			   activity->active, activity->journal, remedy);
}

/* On a disk that cannot be read, the writes of a running node would go unnoticed. */
static int check_disks_are_idle(struct override *o, unsigned int seconds)
{
	struct journal_activity activity;

	if (check_no_unknown_writer(o, seconds, &activity, ACTIVE_WRITER_REMEDY))
		return VCSCTL_ERROR;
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
 * Returns NULL if the node has no devices, or if they might control the wrong host. In that case,
 * *@reason is set. vcs-fenced applies the same rules.
 */
static struct target *find_usable_devices(const struct override *o, uint32_t nodeid,
					  const char **reason)
{
	const struct config *config = o->fence_conf;

	*reason = NULL;
	if (!config || !config_serves_cluster(config, o->conf.cluster))
		return NULL;

	auto_release(target_free) struct target *target =
		config_build_target(config, o->conf.cluster, nodeid);

	if (!target)
		return NULL;
	if (target->duplicate_nodeid)
		*reason = DUPLICATE_DEVICE_REASON;
	else if (o->several_clusters && !target->cluster && !config->nr_clusters)
		*reason = AMBIGUOUS_CLUSTER_REASON;
	else if (o->fence_conf_outdated)
		*reason = OUTDATED_CONF_REASON;
	target_find_own_keys(target, config, o->conf.cluster, o->self);
	return *reason ? NULL : take_ptr(target);
}

static int load_fence_devices(struct override *o)
{
	const char *reason;

	if (!o->fence_conf && *o->fence_conf_error)
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot power off the nodes, because fence.conf is unusable: %s. Correct the file, or rename it to continue without fence devices",
				   o->fence_conf_error);
	for_each(missing, o->missing) {
		missing->target = find_usable_devices(o, missing->node.nodeid, &reason);
		if (reason)
			fprintf(stderr, "%s: its fence device is NOT used: %s\n",
				label(o, missing->node.nodeid), reason);
	}
	return VCSCTL_OK;
}

/* Is this node off? @devices answer, or all power devices if it is 0. @target may be NULL. */
static struct fence_outcome query_power(const struct override *o, const struct target *target,
					uint64_t devices)
{
	if (!target)
		return (struct fence_outcome){ .power = POWER_UNKNOWN };
	return fence_run_wait(&(struct fence_order){
		.verb = FENCE_STATUS, .target = target, .cluster = o->conf.cluster,
		.devices = devices ?: target_devices_of_kind(target, FENCE_KIND_POWER),
	});
}

/*
 * If this node is inquorate, the missing nodes might be a healthy majority that must not be powered
 * off. Nodes whose devices report "off" do not count. While this node is joining, the kernel
 * reports that quorum needs 0 votes, so the override is refused if any missing node is on.
 */
static int check_missing_nodes_lack_quorum(const struct override *o)
{
	const struct cluster_info *cluster = &o->snapshot.cluster;
	/* These describe the nodes that are neither live members nor off. */
	int64_t votes = cluster->expected_votes;
	bool have_tie_breaker = o->tie_breaker;
	uint32_t powered = 0;

	if (cluster->quorate)
		return VCSCTL_OK;
	for_each(member, o->snapshot.members) {
		if (member->state != VCS_NODE_MEMBER)
			continue;
		votes -= member->votes;
		have_tie_breaker &= member->nodeid != o->tie_breaker;
	}
	for_each(missing, o->missing) {
		enum power_state power = query_power(o, missing->target, 0).power;

		if (power == POWER_ON && !powered)
			powered = missing->node.nodeid;
		if (power != POWER_OFF)
			continue;
		votes -= missing->node.votes;
		have_tie_breaker &= missing->node.nodeid != o->tie_breaker;
	}
	if (!powered || !cluster_would_be_quorate(cluster, MAX(votes, 0), have_tie_breaker))
		return VCSCTL_OK;
	return fail_still_running(o, powered, "its fence device reports \"on\"",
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

/* Uses every level. Only a status query counts as verification, whatever "off" has reported. */
static int power_off_node(struct override *o, const struct missing_node *missing)
{
	struct progress progress = { .label = label(o, missing->node.nodeid) };
	const struct target *target = missing->target;
	const struct device *still_on = NULL;
	bool verified = false;

	for (size_t i = 0; target && i < target->nr_devices; i++) {
		if (i && target->devices[i].level == target->devices[i - 1].level)
			continue;

		uint64_t level = target_level_devices(target, i);
		struct fence_outcome outcome = fence_run_wait(&(struct fence_order){
			.verb = FENCE_OFF, .target = target, .cluster = o->conf.cluster,
			.devices = level, .starting = print_fence_start,
			.finished = print_fence_step, .arg = &progress,
		});

		if (outcome.power == POWER_UNKNOWN)
			outcome = query_power(o, target, level);
		verified |= outcome.power == POWER_OFF;
		still_on = outcome.device_on ?: still_on;
	}
	o->unverified |= !verified;
	if (!still_on)
		return VCSCTL_OK;

	autofree char *evidence = format("its fence device (%s, plug %s) reports \"on\"",
					 still_on->agent, still_on->plug);

	return fail_still_running(o, missing->node.nodeid, evidence,
				  "Power it off, or correct fence.conf if that device controls another host");
}

static int power_off_nodes(struct override *o)
{
	for_each(missing, o->missing)
		if (power_off_node(o, missing))
			return VCSCTL_ERROR;
	return VCSCTL_OK;
}

/*
 * Returns the name of @member's lockspace if that could be a GFS2 filesystem whose disk this host
 * lacks. A lockspace that this node uses without such a disk belongs to another application.
 */
static const char *lockspace_without_disk(const struct override *o, const struct group_info *member)
{
	const char *name = dlm_group_lockspace_name(member->name);

	if (!name || !strncmp(name, "lvm_", 4) || strlen(name) > GFS2_NAME_MAX ||
	    find_filesystem(o->filesystems, name))
		return NULL;
	for_each(other, o->snapshot.groups)
		if (other->nodeid == o->snapshot.cluster.local_node &&
		    !strcmp(other->name, member->name))
			return NULL;
	return name;
}

/* This can mistake another application for GFS2, so a verified power-off makes it unnecessary. */
static int check_missing_mounts_have_disks(const struct override *o)
{
	for_each(member, o->snapshot.groups) {
		const char *name = lockspace_without_disk(o, member);

		if (o->unverified && name && member->phase != VCS_GROUP_LEFT &&
		    !snapshot_node_is_live_peer(&o->snapshot, member->nodeid))
			return vcsctl_fail(VCSCTL_ERROR,
					   "refused: %s has mounted GFS2 filesystem %s:%s, whose disk is not active on this host, so vcsctl cannot check whether that node is still writing to it. "
					   UNAVAILABLE_DISK_REMEDY, label(o, member->nodeid),
					   o->conf.cluster, name);
	}
	return VCSCTL_OK;
}

static int warn_of_unchecked_filesystems(const struct override *o)
{
	static const char warning[] = "warning: cannot check whether other nodes are writing to";
	autofree struct filesystem_list absent = {};

	for_each(fs, o->filesystems)
		if (!fs->journals_located)
			fprintf(stderr,
				"%s GFS2 filesystem %s:%s, because its journals were not found on the disk\n",
				warning, o->conf.cluster, fs->name);
	for_each(member, o->snapshot.groups) {
		const char *name = lockspace_without_disk(o, member);

		if (!name || find_filesystem(absent, name))
			continue;
		strcpy(list_add(absent)->name, name);
		fprintf(stderr,
			"%s GFS2 filesystem %s:%s, because its disk is not active on this host\n",
			warning, o->conf.cluster, name);
	}
	if (!o->filesystems.nr && !absent.nr)
		fprintf(stderr,
			"%s the shared disks, because this host sees no GFS2 filesystem of cluster %s\n",
			warning, o->conf.cluster);
	return VCSCTL_OK;
}

/*
 * Watch the journals for a whole commit interval, even if they are all clean. A writer's journal
 * stays clean until its first commit, which overwriting a file with fdatasync() does not force. An
 * idle node starts its disk heartbeats only after the failure timeout.
 */
static int watch_unverified_nodes(struct override *o)
{
	const struct cluster_snapshot *snapshot = &o->snapshot;
	int seconds = MAX(JOURNAL_WATCH_LONG_S,
			  snapshot->cluster.failure_timeout_ms / 1000 + JOURNAL_WATCH_HEARTBEAT_S);

	if (!o->unverified)
		return VCSCTL_OK;
	if (o->filesystems.nr) {
		for_each(report, snapshot->reports)
			if (report->nodeid && !*report->text &&
			    report->nodeid != snapshot->cluster.local_node &&
			    !snapshot_node_is_live_peer(snapshot, report->nodeid))
				fprintf(stderr,
					"warning: node %u was not running vcs-dlmd, so it writes no disk heartbeats, and goes unnoticed while it is idle; interrupt this command unless you know that it is off\n",
					report->nodeid);
		fprintf(stderr,
			"no fence device reports \"off\": watching the GFS2 journals for %d s to detect writes ...\n",
			seconds);
		if (check_disks_are_idle(o, seconds))
			return VCSCTL_ERROR;
	}
	fprintf(stderr,
		"warning: not every node was verified to be off. A node that is only hung or paused will corrupt the shared data when it resumes; make sure that it cannot resume\n");
	return VCSCTL_OK;
}

int override_verify_and_fence(struct vcsctl *ctl, const char *cluster, const uint32_t *nodeids,
			      size_t nr)
{
	struct override o __attribute__((cleanup(override_release))) = { .ctl = ctl };

	conf_locate(&o.conf, cluster);
	return load_state(&o, nodeids, nr) ?:
	       check_this_is_no_witness(&o) ?:
	       check_nodes_are_no_live_members(&o) ?:
	       check_no_survivor_was_storage_fenced(&o) ?:
	       mark_nodes(&o, declared_off_hold) ?:
	       check_network_is_silent(&o) ?:
	       check_disks_are_idle(&o, JOURNAL_WATCH_SHORT_S) ?:
	       /* Only now, so that a mistyped name does not power off a healthy host. */
	       load_fence_devices(&o) ?:
	       check_missing_nodes_lack_quorum(&o) ?:
	       power_off_nodes(&o) ?:
	       check_missing_mounts_have_disks(&o) ?:
	       warn_of_unchecked_filesystems(&o) ?:
	       watch_unverified_nodes(&o) ?:
	       mark_nodes(&o, declared_off_add);
}

/* Returns the ID of another node in fence.conf that is powered on, or 0. */
static uint32_t find_powered_on_node(struct override *o, uint32_t self)
{
	const char *reason;

	load_fence_conf(o);
	for (size_t i = 0; o->fence_conf && i < o->fence_conf->nr_nodes; i++) {
		uint32_t nodeid = o->fence_conf->nodes[i].nodeid;
		auto_release(target_free) struct target *target =
			find_usable_devices(o, nodeid, &reason);

		if (nodeid != self && query_power(o, target, 0).power == POWER_ON)
			return nodeid;
	}
	return 0;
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
	struct override o __attribute__((cleanup(override_release))) = { .ctl = ctl };
	struct journal_activity activity;
	autofree char *evidence = NULL;

	conf_locate(&o.conf, cluster);
	if (check_no_unknown_writer(&o, JOURNAL_WATCH_SHORT_S, &activity, SINGLE_NODE_REMEDY))
		return VCSCTL_ERROR;
	if (activity.unclean[0])
		evidence = format("a journal of GFS2 filesystem %s %s", activity.unclean,
				  "is in use or was not unmounted cleanly");
	else if (activity.unavailable[0])
		evidence = format("the GFS2 filesystem on %s cannot be checked for writers",
				  activity.unavailable);
	if (!evidence || !access(o.conf.nodelist_path, F_OK))
		return VCSCTL_OK;

	uint32_t powered = find_powered_on_node(&o, self);

	if (!powered)
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR,
		    "refused: the nodelist has only this node, but another node might be running. The host listed as %s in %s is powered on, and %s. Restore the full nodelist",
		    format_node_section(powered, node_name(ctl, cluster, powered)).text,
		    o.conf.fence_path, evidence);
	fputs("To continue without the other nodes, first restore the nodelist. Then power\n"
	      "those nodes off and run \"vcsctl node remove --powered-off\".\n"
	      "If that host was never a member, delete its section from fence.conf instead.\n",
	      stderr);
	return VCSCTL_ERROR;
}
