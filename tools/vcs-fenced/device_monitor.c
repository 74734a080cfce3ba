// SPDX-License-Identifier: GPL-2.0-only
/*
 * Detects power devices that report "off" while their node is running (safety.rst, S10).
 *
 * At fence time, "off" may mean that the node has lost power, or that the device is wired to
 * another machine. Miswiring can be detected only while the node is known to be running. A node's
 * devices are therefore queried when the node joins. After that, one member is rechecked each
 * minute.
 *
 * Membership does not prove that a node is running, because a node remains a member for a while
 * after a power loss. A device is therefore considered miswired only if a packet from the node
 * arrives between two "off" replies.
 */
#include <arpa/inet.h>
#include <sys/stat.h>
#include "lib/cluster/declared_off.h"
#include "lib/fence/distrust.h"
#include "lib/fence/record.h"
#include "lib/net/packet.h"
#include "lib/sys/clock.h"
#include "lib/sys/file.h"
#include "fenced.h"

#define TICK_MS		1000
#define INTERVAL_MS	60000
/* Delay before capturing packets, so that those sent before a power loss are not counted. */
#define IN_FLIGHT_MS	500

struct member {
	char cluster[VCS_NAME_MAX + 1];
	uint32_t nodeid;
	/*
	 * @nodeid minus the local node ID. Peers are checked in order of this value, so that the
	 * nodes do not all query the same device at once.
	 */
	uint32_t distance;
	char incarnation[DISTRUST_INCARNATION_SIZE];
	uint64_t checked_ms;	/* time of the last check of this incarnation, or 0 */
};

static struct {
	struct fenced *fenced;
	struct watch tick;
	/* These tell whether @members is current. The directories can lag behind the view. */
	uint64_t generations;
	size_t nr_node_dirs;
	struct member *members;	/* all members except the local node */
	size_t nr_members;
	uint64_t last_check_ms;
	struct timespec records_changed;	/* when the published test records were written */
	bool member_joined;	/* the new member may lack the test records */
	/* The fields below describe the running device check, and are valid if @target is set. */
	struct member member;
	struct target *target;
	const struct device *device;
	struct fence_run *run;
	struct watch timer;
	struct watch packets;
} monitor;

static void read_node_attribute(const struct member *member, const char *name, char *text,
				size_t size)
{
	file_read_line(text, size, "/sys/cluster/%s/nodes/%u/%s", member->cluster, member->nodeid,
		       name);
}

static bool membership_has_changed(void)
{
	uint64_t generations = 0;
	size_t nr_node_dirs = 0;

	for_each_file(path, "/sys/cluster/*/generation")
		generations += file_read_number(0, "%s", path);
	for_each_file(path, "/sys/cluster/*/nodes/*")
		nr_node_dirs++;
	if (generations == monitor.generations && nr_node_dirs == monitor.nr_node_dirs)
		return false;
	monitor.generations = generations;
	monitor.nr_node_dirs = nr_node_dirs;
	return true;
}

/* Returns false for the local node, or a node that has just left. */
static bool read_member_from_sysfs(const char *path, struct member *member)
{
	char local[16];

	*member = (struct member){ 0 };
	if (sscanf(path, "/sys/cluster/%31[^/]/nodes/%u", member->cluster, &member->nodeid) != 2 ||
	    !file_read_line(local, sizeof(local), "/sys/cluster/%s/local_node", member->cluster))
		return false;
	member->distance = member->nodeid - strtoul(local, NULL, 10);
	read_node_attribute(member, "incarnation", member->incarnation,
			    sizeof(member->incarnation));
	for_each_in(old, monitor.members, monitor.nr_members)
		if (old->nodeid == member->nodeid && !strcmp(old->cluster, member->cluster) &&
		    !strcmp(old->incarnation, member->incarnation))
			member->checked_ms = old->checked_ms;
	return member->distance && member->incarnation[0];
}

static void refresh_member_list(void)
{
	struct member *members = NULL, member;
	size_t nr = 0;

	for_each_file(path, "/sys/cluster/*/nodes/*")
		if (read_member_from_sysfs(path, &member))
			*array_add(members, nr) = member;
	free(monitor.members);
	monitor.members = members;
	monitor.nr_members = nr;
}

static void start_next_device_check(void);

static void probe_device(void (*done)(void *arg, const struct fence_outcome *outcome))
{
	monitor.run = fence_run_start(monitor.fenced->loop, &(struct fence_order){
		.verb = FENCE_PROBE, .target = monitor.target, .background = true,
		.devices = DEVICE_BIT(monitor.device - monitor.target->devices), .done = done,
	});
}

static void on_second_power_status(void *, const struct fence_outcome *outcome)
{
	const struct member *member = &monitor.member;
	const struct device *device = monitor.device;

	monitor.run = NULL;
	/* The node may have booted only after the first query. */
	if (outcome->power == POWER_ON) {
		distrust_remove(member->cluster, member->nodeid, device);
	} else {
		distrust_publish_for_node(monitor.fenced, member->cluster, member->nodeid);
		log_node(LOG_ERR, member,
			 ": the fence device %s (plug %s) %s and will not be used: %s",
			 device->name ?: device->agent, device->plug, DISTRUST_REASON,
			 DISTRUST_REMEDY);
	}
	start_next_device_check();
}

static void stop_packet_capture(void)
{
	watch_close(&monitor.packets);
	watch_stop(&monitor.timer);
}

/* The node is up although its device reported "off". Distrust the device immediately. */
static void on_packet_from_member(struct watch *)
{
	distrust_add(monitor.member.cluster, monitor.member.nodeid, monitor.device,
		     monitor.member.incarnation);
	stop_packet_capture();
	probe_device(on_second_power_status);
}

static void on_packet_capture_timeout(struct watch *)
{
	stop_packet_capture();
	start_next_device_check();
}

static void start_packet_capture(struct watch *timer)
{
	char text[INET6_ADDRSTRLEN];
	struct in6_addr address;
	int family, fd = -1;

	read_node_attribute(&monitor.member, "address", text, sizeof(text));
	family = strchr(text, ':') ? AF_INET6 : AF_INET;
	if (inet_pton(family, text, &address) == 1) {
		fd = packet_open_sniffer_socket(family, &address);
		if (fd < 0)
			log_text(LOG_ERR, "cannot listen for packets from %s: %m", text);
	}
	if (fd >= 0)
		loop_watch(monitor.fenced->loop, &monitor.packets, fd, on_packet_from_member);
	loop_start_timer(monitor.fenced->loop, timer, PACKET_LISTEN_MS, on_packet_capture_timeout);
}

static void on_first_power_status(void *, const struct fence_outcome *outcome)
{
	monitor.run = NULL;
	if (outcome->power == POWER_OFF)
		loop_start_timer(monitor.fenced->loop, &monitor.timer, IN_FLIGHT_MS,
				 start_packet_capture);
	else
		start_next_device_check();
}

static void start_next_device_check(void)
{
	const struct device *end = monitor.target->devices + monitor.target->nr_devices;

	monitor.device = monitor.device ? monitor.device + 1 : monitor.target->devices;
	for (; monitor.device < end; monitor.device++) {
		/*
		 * A storage device rightly reports "off" until the node is unfenced. From a
		 * distrusted device, "on" could describe the wrong machine.
		 */
		if (monitor.device->storage ||
		    distrust_lookup(monitor.member.cluster, monitor.member.nodeid, monitor.device))
			continue;
		probe_device(on_first_power_status);
		return;
	}
	target_free(take_ptr(monitor.target));
}

static void start_member_device_checks(struct member *member)
{
	char state[16];

	/* A member that is not suspect is running, whatever an administrator has declared. */
	read_node_attribute(member, "state", state, sizeof(state));
	if (!strcmp(state, "member"))
		declared_off_remove_record(member->cluster, member->nodeid);
	monitor.member_joined |= !member->checked_ms;
	monitor.last_check_ms = now_ms();
	member->checked_ms = monitor.last_check_ms;
	monitor.target = fenced_load_target(monitor.fenced, member->cluster, member->nodeid);
	monitor.member = *member;
	monitor.device = NULL;
	if (monitor.target)
		start_next_device_check();
}

static struct member *least_recently_checked_member(void)
{
	struct member *best = NULL;

	for_each_in(member, monitor.members, monitor.nr_members)
		if (!best || member->checked_ms < best->checked_ms ||
		    (member->checked_ms == best->checked_ms && member->distance < best->distance))
			best = member;
	return best;
}

static void publish_test_records_if_needed(void)
{
	struct stat dir;

	if (stat(FENCE_RECORD_DIR, &dir) ||
	    (!monitor.member_joined &&
	     !memcmp(&dir.st_mtim, &monitor.records_changed, sizeof(dir.st_mtim))))
		return;
	monitor.member_joined = false;
	monitor.records_changed = dir.st_mtim;
	test_records_publish(monitor.fenced);
}

static void on_device_monitor_tick(struct watch *tick)
{
	bool interval_elapsed = now_ms() - monitor.last_check_ms >= INTERVAL_MS;

	loop_start_timer(monitor.fenced->loop, tick, TICK_MS, on_device_monitor_tick);
	distrust_share_poll(monitor.fenced);
	config_check_poll(monitor.fenced);
	/* Some devices accept only one session, so wait for any other check or fence. */
	if (monitor.target || monitor.fenced->nr_fence_ops)
		return;
	publish_test_records_if_needed();
	if (membership_has_changed() || interval_elapsed) {
		refresh_member_list();
		/* Publish the distrust records again, in case a node has missed them. */
		for_each_in(member, monitor.members, monitor.nr_members)
			distrust_publish_for_node(monitor.fenced, member->cluster, member->nodeid);
		distrust_publish_all_records(monitor.fenced);
	}

	struct member *member = least_recently_checked_member();

	if (member && (!member->checked_ms || interval_elapsed))
		start_member_device_checks(member);
}

void device_monitor_start(struct fenced *fenced)
{
	monitor.fenced = fenced;
	loop_start_timer(fenced->loop, &monitor.tick, 0, on_device_monitor_tick);
}

void device_monitor_stop(void)
{
	if (monitor.run)
		fence_run_abort(monitor.run);
	config_check_stop();
	stop_packet_capture();
	distrust_share_stop();
	watch_stop(&monitor.tick);
	target_free(monitor.target);
	free(monitor.members);
}
