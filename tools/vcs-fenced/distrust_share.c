// SPDX-License-Identifier: GPL-2.0-only
/*
 * Propagates the records of distrusted fence devices to all nodes (safety.rst, S10).
 *
 * A node publishes a distrust record by joining a group whose name encodes the record. A struct
 * announcement represents this temporary membership. The kernel replicates the list of groups to
 * every member, with any provider and even while a fence is pending. The other nodes read that list
 * every second and before each fence, and store a copy of the record.
 *
 * A node cannot leave the cluster while it is in a group. The publishing node therefore leaves the
 * group after a few seconds, unless the node that the device controls is waiting to be fenced. The
 * device monitor publishes the records again periodically.
 *
 * When a device passes a fence test, the testing host marks the record as cleared. If another host
 * still publishes the record, the testing host joins a group with the same name plus
 * CLEARED_SUFFIX. Hosts that were down during the test thus learn that the device is trusted again.
 *
 * The record of a passed fence test travels the same way. The node that ran the test publishes it
 * at once, and again whenever a node joins.
 */
#include <fcntl.h>
#include <inttypes.h>
#include "lib/fence/distrust.h"
#include "lib/fence/record.h"
#include "lib/sys/clock.h"
#include "lib/sys/file.h"
#include "fenced.h"

#define CLEARED_SUFFIX	":cleared"

struct announcement {
	struct watch watch;
	struct announcement *next;
	struct loop *loop;
	struct vcs_listener *listener;	/* NULL while not joined */
	bool ended;
	bool error_logged;
	uint64_t expires_ms;
	char cluster[VCS_NAME_MAX + 1];
	char name[VCS_LISTENER_NAME_MAX + 1];
};

struct exchange {
	struct fenced *fenced;
	const char *cluster;
};

static struct announcement *announcements;

static void log_join_error(struct announcement *announcement, const struct vcs_error *e)
{
	if (!announcement->error_logged)
		log_text(LOG_ERR,
			 "%s: cannot tell the other nodes about a fence device: %s",
			 announcement->cluster, e->text);
	announcement->error_logged = true;
}

static void on_group_stop(struct vcs_listener *listener, void *)
{
	vcs_listener_stopped(listener);
}

static void on_group_start(struct vcs_listener *listener, const struct vcs_change *change, void *)
{
	vcs_listener_done(listener, change->id, 0);
}

static void on_group_ended(struct vcs_listener *listener, int error, void *arg)
{
	struct announcement *announcement = arg;

	announcement->ended = true;
	if (error != -ECONNABORTED)
		log_join_error(announcement, vcs_listener_error(listener));
}

static void leave_group(struct announcement *announcement)
{
	if (!announcement->listener)
		return;
	watch_stop(&announcement->watch);
	vcs_unregister_listener(announcement->listener);
	vcs_listener_close(announcement->listener);
	announcement->listener = NULL;
}

static void dispatch_listener_events(struct watch *watch)
{
	struct announcement *announcement = watch_owner(watch, struct announcement, watch);

	if (vcs_listener_dispatch(announcement->listener) || announcement->ended)
		leave_group(announcement);
}

static void join_group(struct announcement *announcement)
{
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops),
		.stop = on_group_stop,
		.start = on_group_start,
		.ended = on_group_ended,
	};
	/* The group protects no resource, and so must not cause any additional fencing. */
	static const struct vcs_listener_options options = {
		.size = sizeof(options),
		.level = VCS_LEVEL_USER,
		.storage_fence_ok = true,
		.start_clean = true,
	};
	struct vcs_error e;

	announcement->ended = false;
	if (vcs_register_listener(&announcement->listener, announcement->cluster,
				  announcement->name, &options, &ops, announcement, &e)) {
		log_join_error(announcement, &e);
		return;
	}
	loop_watch(announcement->loop, &announcement->watch,
		   vcs_listener_fd(announcement->listener), dispatch_listener_events);
	dispatch_listener_events(&announcement->watch);
}

static void announce(struct loop *loop, const char *cluster, const char *name)
{
	struct announcement *announcement;

	for (announcement = announcements; announcement; announcement = announcement->next)
		if (!strcmp(announcement->cluster, cluster) && !strcmp(announcement->name, name))
			break;
	if (!announcement) {
		announcement = calloc(1, sizeof(*announcement));
		if (!announcement) {
			log_text(LOG_ERR,
				 "%s: cannot tell the other nodes about a fence device: %m",
				 cluster);
			return;
		}
		announcement->loop = loop;
		snprintf(announcement->cluster, sizeof(announcement->cluster), "%s", cluster);
		snprintf(announcement->name, sizeof(announcement->name), "%s", name);
		announcement->next = announcements;
		announcements = announcement;
	}
	announcement->expires_ms = now_ms() + DISTRUST_ANNOUNCE_MS;
	if (!announcement->listener)
		join_group(announcement);
}

static void remove_expired_announcements(uint64_t expired_by_ms)
{
	struct announcement **link = &announcements, *announcement;

	while ((announcement = *link)) {
		if (announcement->expires_ms > expired_by_ms) {
			link = &announcement->next;
			continue;
		}
		*link = announcement->next;
		leave_group(announcement);
		free(announcement);
	}
}

static void publish_distrust_record(struct fenced *f, const char *cluster, uint32_t nodeid,
				    const struct device *device, const char *incarnation,
				    bool cleared)
{
	char name[VCS_LISTENER_NAME_MAX + 1];

	/*
	 * A witness must not join the group: a failed group member has to be fenced, and a witness
	 * cannot be fenced. The kernel refuses only if the node has joined with witness=1, which it
	 * has not if fence.conf was changed since, or the previous release's modules are loaded.
	 */
	if (local_node_is_witness(f, cluster))
		return;
	snprintf(name, sizeof(name), DISTRUST_GROUP_PREFIX "%u:%016" PRIx64 ":%s%s", nodeid,
		 device_address_digest(device), incarnation, cleared ? CLEARED_SUFFIX : "");
	announce(f->loop, cluster, name);
}

void distrust_publish_for_node(struct fenced *f, const char *cluster, uint32_t nodeid)
{
	auto_release(target_free) struct target *target = fenced_load_target(f, cluster, nodeid);

	for (size_t i = 0; target && i < target->nr_devices; i++) {
		const char *incarnation = distrust_lookup(cluster, nodeid, &target->devices[i]);

		if (incarnation)
			publish_distrust_record(f, cluster, nodeid, &target->devices[i],
						incarnation, false);
	}
}

static bool fence_test_is_running(void)
{
	autoclose int fd = open(FENCE_TEST_LOCK, O_RDONLY | O_CLOEXEC);

	return fd >= 0 && lockf(fd, F_TEST, 0);
}

static void republish_node_distrust(uint32_t nodeid, void *arg)
{
	const struct exchange *exchange = arg;

	distrust_publish_for_node(exchange->fenced, exchange->cluster, nodeid);
}

void distrust_publish_all_records(struct fenced *f)
{
	if (fence_test_is_running())
		return;
	for_each_file(dir, "/sys/cluster/*")
		distrust_walk_records(basename(dir), republish_node_distrust,
				      &(struct exchange){ f, basename(dir) });
}

/* Returns true if @nodeid is this node, which never fences itself or distrusts its own devices. */
static bool is_local_node(const char *cluster, uint32_t nodeid)
{
	return cluster_attr_read_u32(cluster, "local_node") == nodeid;
}

static void import_distrust_record(const struct exchange *exchange, uint32_t sender,
				   uint32_t nodeid, const struct device *device,
				   const char *incarnation)
{
	const char *cluster = exchange->cluster;

	if (distrust_is_cleared(cluster, nodeid, device, incarnation)) {
		publish_distrust_record(exchange->fenced, cluster, nodeid, device, incarnation,
					true);
	} else if (!distrust_lookup(cluster, nodeid, device)) {
		distrust_add(cluster, nodeid, device, incarnation);
		log_text(LOG_ERR,
			 "%s: node %u: according to node %u, the fence device %s (plug %s) %s",
			 cluster, nodeid, sender, device->name ?: device->agent, device->plug,
			 DISTRUST_REASON " and will not be used: " DISTRUST_REMEDY);
	}
}

static void clear_distrust_from_peer(const char *cluster, uint32_t sender, uint32_t nodeid,
				     const struct device *device, const char *incarnation)
{
	bool was_distrusted = distrust_lookup(cluster, nodeid, device);

	distrust_mark_cleared(cluster, nodeid, device, incarnation);
	if (was_distrusted && !distrust_lookup(cluster, nodeid, device))
		log_text(LOG_NOTICE,
			 "%s: node %u: the fence device %s (plug %s) is trusted again: according to node %u, it has passed a fence test",
			 cluster, nodeid, device->name ?: device->agent, device->plug, sender);
}

static void import_distrust_from_peer(const struct vcs_message *member, void *arg)
{
	const char *name = vcs_message_string(member, VCS_A_LISTENER);
	uint32_t sender = vcs_message_u32(member, VCS_A_NODEID), nodeid;
	char incarnation[DISTRUST_INCARNATION_SIZE];
	const struct exchange *exchange = arg;
	const char *cluster = exchange->cluster;
	const struct device *device;
	struct target *target;
	uint64_t digest;
	size_t i;
	int end;

	if (sscanf(name, DISTRUST_GROUP_PREFIX "%u:%" SCNx64 ":%16[0-9a-f]%n", &nodeid, &digest,
		   incarnation, &end) != 3 ||
	    is_local_node(cluster, nodeid) || is_local_node(cluster, sender))
		return;
	target = fenced_load_target(exchange->fenced, cluster, nodeid);
	for (i = 0; target && i < target->nr_devices; i++) {
		device = &target->devices[i];
		if (device_address_digest(device) != digest)
			continue;
		if (strcmp(name + end, CLEARED_SUFFIX))
			import_distrust_record(exchange, sender, nodeid, device, incarnation);
		else
			clear_distrust_from_peer(cluster, sender, nodeid, device, incarnation);
	}
	target_free(target);
}

static bool node_has_device(const struct exchange *exchange, uint32_t nodeid, uint64_t digest)
{
	auto_release(target_free) struct target *target =
		fenced_load_target(exchange->fenced, exchange->cluster, nodeid);

	for (size_t i = 0; target && i < target->nr_devices; i++)
		if (device_digest(&target->devices[i]) == digest)
			return true;
	return false;
}

static void publish_test_record(void *arg, uint32_t nodeid, uint64_t digest, time_t when)
{
	const struct exchange *exchange = arg;
	char name[VCS_LISTENER_NAME_MAX + 1];

	snprintf(name, sizeof(name), FENCE_RECORD_GROUP_PREFIX "%u:%016" PRIx64 ":%" PRIx64, nodeid,
		 digest, (uint64_t)when);
	if (node_has_device(exchange, nodeid, digest))
		announce(exchange->fenced->loop, exchange->cluster, name);
}

void test_records_publish(struct fenced *f)
{
	for_each_file(dir, "/sys/cluster/*")
		if (!local_node_is_witness(f, basename(dir)))
			fence_record_walk_own(basename(dir), publish_test_record,
					      &(struct exchange){ f, basename(dir) });
}

static void import_test_record(const struct vcs_message *member, void *arg)
{
	uint32_t sender = vcs_message_u32(member, VCS_A_NODEID), nodeid;
	const struct exchange *exchange = arg;
	uint64_t digest, when;

	if (sscanf(vcs_message_string(member, VCS_A_LISTENER),
		   FENCE_RECORD_GROUP_PREFIX "%u:%" SCNx64 ":%" SCNx64, &nodeid, &digest,
		   &when) == 3 &&
	    (time_t)when > passed_test_timestamp(exchange->cluster, nodeid, digest) &&
	    node_has_device(exchange, nodeid, digest) &&
	    !fence_record_write(exchange->cluster, nodeid, digest, when, sender))
		log_text(LOG_WARNING, "cannot record a fence test in " FENCE_RECORD_DIR ": %m");
}

static void import_record_from_peer(const struct vcs_message *member, void *arg)
{
	const struct exchange *exchange = arg;

	import_distrust_from_peer(member, arg);
	/* Writing to the disk could delay a fence. */
	if (!exchange->fenced->nr_fence_ops)
		import_test_record(member, arg);
}

/*
 * While @fence is pending, keeps publishing which fence devices of its target are distrusted. Any
 * member may become the fence actor, and must then not use those devices.
 */
static void publish_distrust_if_fence_pending(const struct vcs_message *fence, void *arg)
{
	uint32_t state = vcs_message_u32(fence, VCS_A_FENCE_STATE);
	const struct exchange *exchange = arg;

	if (state == VCS_FENCE_PENDING || state == VCS_FENCE_CLAIMED)
		distrust_publish_for_node(exchange->fenced, exchange->cluster,
					  vcs_message_u32(fence, VCS_A_NODEID));
}

void distrust_sync_with_peers(struct fenced *f, const char *cluster)
{
	struct exchange exchange = { .fenced = f, .cluster = cluster };

	/* Errors are ignored, because the next poll repeats the dumps. */
	vcs_client_dump(cluster_request(f, VCS_CMD_GET_GROUP, cluster), import_record_from_peer,
			&exchange);
	vcs_client_dump(cluster_request(f, VCS_CMD_GET_FENCE, cluster),
			publish_distrust_if_fence_pending, &exchange);
}

void distrust_share_poll(struct fenced *f)
{
	for_each_file(dir, "/sys/cluster/*")
		if (f->client)
			distrust_sync_with_peers(f, basename(dir));
	remove_expired_announcements(now_ms());
}

void distrust_share_stop(void)
{
	remove_expired_announcements(UINT64_MAX);
}
