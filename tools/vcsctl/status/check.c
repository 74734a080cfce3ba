// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: verify the cluster state, fencing, the network, the guests, the local host and the
 * configuration files. Each finding is reported as OK, WARN or FAIL.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <libgen.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>
#include "../../../include/vcs_version.h"
#include "lib/fence_conf.h"
#include "lib/fence_agent.h"
#include "lib/file.h"
#include "lib/guestd_client.h"
#include "lib/reserved_disks.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/fence/fence_test.h"
#include "vcsctl/guest.h"
#include "vcsctl/module.h"
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/probe.h"
#include "status.h"

enum check_status {
	CHECK_OK,
	CHECK_WARN,		/* the cluster works, but needs attention */
	CHECK_FAIL,
};

struct check {
	struct vcsctl *ctl;
	const struct conf *conf;
	const struct conf_node *self;	/* the local node; NULL if @conf has no nodes */
	json_t *cluster;	/* status from the kernel; NULL if this node has not joined */
	json_t *results;
	bool failed;
};

static const struct {
	const char *label;
	const char *json;
} status_names[] = {
	[CHECK_OK] = { "OK", "ok" },
	[CHECK_WARN] = { "WARN", "warn" },
	[CHECK_FAIL] = { "FAIL", "fail" },
};

static void check_report(struct check *check, enum check_status status, const char *subject,
			 const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	check->failed |= status == CHECK_FAIL;
	if (!check->ctl->json) {
		printf("%-4s  %-8s  %s\n", status_names[status].label, subject, text);
		fflush(stdout);
		return;
	}
	json_array_append_new(check->results,
			      json_pack("{s:s, s:s, s:s+}", "status", status_names[status].json,
					"subject", subject, "message", text, ""));
}

static const char *node_label(uint32_t nodeid)
{
	static char text[32];

	snprintf(text, sizeof(text), "node %u", nodeid);
	return text;
}

/* A listener that has waited this long counts as stalled; a normal recovery is faster. */
#define LISTENER_STALL_MS	10000
#define RESAMPLE_SECONDS	1

/* Report that this node is not a member: WARN if it may never have joined, otherwise FAIL. */
static void check_report_not_joined(struct check *check, const json_t *cluster)
{
	const char *name = check->conf->cluster;

	if (vcs_json_int(cluster, "error"))
		check_report(check, CHECK_FAIL, "state",
			     "this node is no longer a member: %s; run \"systemctl restart vcs@%s\" to rejoin",
			     vcs_json_str(cluster, "reason"), name);
	else if (cluster)
		check_report(check, CHECK_FAIL, "state",
			     "this node has left the cluster; to rejoin, run \"systemctl start vcs@%s\", then mount its filesystems and start vcs-guestd, if used",
			     name);
	else
		check_report(check, CHECK_WARN, "state",
			     "this node is not in the cluster; run \"systemctl enable --now vcs@%s\"",
			     name);
}

static void check_membership(struct check *check, const json_t *cluster)
{
	const char *reason = cluster_reason(cluster);
	int nr = vcs_json_int(cluster, "nr_members");
	int votes = vcs_json_int(cluster, "total_votes");

	if (cluster_in_state(cluster, "evicted"))
		check_report(check, CHECK_FAIL, "state",
			     "this node was evicted: %s; it rejoins once everything in \"vcsctl listener list\" has stopped",
			     reason);
	else if (!cluster_in_state(cluster, "member"))
		check_report(check, CHECK_FAIL, "state", "%s%s%s",
			     vcs_json_str(cluster, "state"), *reason ? ": " : "", reason);
	else if (!vcs_json_true(cluster, "quorate"))
		check_report(check, CHECK_FAIL, "state",
			     "NOT quorate, filesystems are blocked: %s; " QUORUM_REMEDY, reason);
	else if (votes <= vcs_json_int(cluster, "quorum") &&
		 votes < vcs_json_int(cluster, "expected_votes"))
		check_report(check, CHECK_WARN, "state",
			     "member, quorate, but one more failure loses quorum; bring the missing nodes back");
	else
		check_report(check, CHECK_OK, "state", "member, quorate, with %d node%s",
			     nr, nr == 1 ? "" : "s");
}

/* Report members without a vote, if the failure of a single node would lose quorum. */
static void check_votes(struct check *check, const json_t *cluster)
{
	const char *name = check->conf->cluster;
	json_t *members = vcsctl_dump(check->ctl, VCS_CMD_GET_NODE, name), *member;
	uint32_t critical = 0, nodeid;
	size_t i;

	json_array_foreach(members, i, member)
		if (vcsctl_votes_if_quorum_lost(cluster, member) >= 0)
			critical = vcs_json_int(member, "nodeid");
	json_array_foreach(members, i, member) {
		if (!critical || vcs_json_int(member, "votes"))
			continue;
		nodeid = vcs_json_int(member, "nodeid");
		check_report(check, json_array_size(members) > 2 ? CHECK_FAIL : CHECK_WARN,
			     node_label(nodeid),
			     "has no vote, and the cluster loses quorum if node %u fails; unless it is being removed, run \"vcsctl node set %s %u votes=1\"",
			     critical, name, nodeid);
	}
	json_decref(members);
}

static bool replies_to_ping(const struct conf *conf, uint32_t nodeid)
{
	const struct conf_node *node = conf_node(conf, nodeid);

	return node && icmp_find_reachable(node, 1) > 0;
}

static void check_pending_fences(struct check *check)
{
	const char *name = check->conf->cluster, *last;
	json_t *fences = vcsctl_pending_fences(check->ctl, name, 0);
	json_t *log = vcsctl_dump(check->ctl, VCS_CMD_GET_LOG, name);
	char age[32];
	const json_t *fence, *attempt;
	uint32_t nodeid;
	size_t i;

	json_array_foreach(fences, i, fence) {
		nodeid = vcs_json_int(fence, "nodeid");
		attempt = vcsctl_last_fence_attempt(log, nodeid);
		last = vcs_json_str(attempt, "text");
		check_report(check, CHECK_FAIL, node_label(nodeid),
			     "recovery is blocked by a fence pending for %s%s%s; make sure that the node is powered off, then run \"vcsctl fence confirm %s %u\", whose checks can take a minute or more",
			     age_text(vcs_json_int(fence, "since_ms"), age, sizeof(age)),
			     *last ? ": " : "", last, name, nodeid);
		if (!strcmp(vcs_json_str(attempt, "log_code"), "fence-success") &&
		    replies_to_ping(check->conf, nodeid))
			check_report(check, CHECK_FAIL, node_label(nodeid),
				     "responds to ping although its fence agent reported success; unless it has rebooted, fence.conf points to ANOTHER HOST");
	}
	json_decref(log);
	json_decref(fences);
}

/* Returns true if the wait cause @cause is already reported by a more specific check. */
static bool cause_has_specific_check(const char *cause)
{
	return !strcmp(cause, "quorum") || !strncmp(cause, "unfence:", 8) ||
	       (!strncmp(cause, "fence:", 6) && strcmp(cause, "fence:0"));
}

/* Report the stalled listeners. Returns true if there are any. */
static bool check_listeners(struct check *check)
{
	json_t *listeners = vcsctl_dump(check->ctl, VCS_CMD_GET_LISTENER, check->conf->cluster);
	char text[STALL_TEXT_MAX];
	const json_t *listener;
	bool reported = false;
	const char *cause;
	int64_t age_ms;
	size_t i;

	json_array_foreach(listeners, i, listener) {
		cause = vcs_json_str(listener, "waiting_for");
		age_ms = vcs_json_int(listener, "since_ms");
		/* Report faults from vcs-dlmd immediately; it has already filtered brief ones. */
		if (!*cause || cause_has_specific_check(cause) ||
		    (age_ms < LISTENER_STALL_MS && !stall_cause_is_fault(cause)))
			continue;
		check_report(check, CHECK_FAIL, vcs_json_str(listener, "listener"),
			     "waiting for %s",
			     stall_describe(check->ctl, check->conf->cluster, cause, age_ms, text));
		reported = true;
	}
	json_decref(listeners);
	return reported;
}

/*
 * Report if this node is stalled. To ignore the brief waits of a mount or a join, read the state
 * twice. The age of the wait cause is not a usable test, since the cause may change during a stall.
 */
static void check_stall(struct check *check)
{
	const char *cause = vcs_json_str(check->cluster, "waiting_for");
	char text[STALL_TEXT_MAX];
	bool stalled = *cause;
	struct vcs_error e;
	json_t *cluster;

	if (!cluster_in_state(check->cluster, "member") || cause_has_specific_check(cause))
		return;
	if (stalled)
		sleep(RESAMPLE_SECONDS);
	cluster = vcsctl_get_cluster(check->ctl, check->conf->cluster, &e);
	stalled |= stall_find_cause(check->ctl, cluster);
	cause = vcs_json_str(cluster, "waiting_for");
	if (stalled && *cause)
		check_report(check, CHECK_FAIL, "stall", "this node is waiting for %s",
			     stall_describe(check->ctl, check->conf->cluster, cause,
					    stall_age_ms(check->ctl, cluster), text));
	json_decref(cluster);
}

static void check_nodelist(struct check *check)
{
	const char *name = check->conf->cluster;
	const struct nodelist_entry *node;
	struct nodelist nodelist;

	nodelist_get(check->ctl, name, &nodelist);
	nodelist_for_each(node, &nodelist) {
		if (node->state == VCS_NODELIST_REMOVED)
			check_report(check, CHECK_FAIL, node_label(node->nodeid),
				     "its removal is incomplete: it has no vote and cannot rejoin; run \"vcsctl node remove %s %u\"",
				     name, node->nodeid);
		if (!nodelist.config_version || node->has_stored)
			continue;
		if (vcsctl_is_member(check->ctl, name, node->nodeid))
			check_report(check, CHECK_FAIL, node_label(node->nodeid),
				     "has not stored the nodelist, and may refuse to fence; see \"systemctl status vcs@%s\" on that node",
				     name);
	}
	nodelist_free(&nodelist);
}

static void check_state(struct check *check)
{
	struct vcs_error e;
	json_t *cluster;

	/* check_host() reports a missing module. */
	if (!check->ctl->client && vcs_client_open(&check->ctl->client, &e))
		return;
	cluster = vcsctl_get_cluster(check->ctl, check->conf->cluster, &e);
	if (!cluster || cluster_in_state(cluster, "left")) {
		check_report_not_joined(check, cluster);
		json_decref(cluster);
		return;
	}
	check->cluster = cluster;
	check_membership(check, cluster);
	check_votes(check, cluster);
	check_pending_fences(check);
	if (!check_listeners(check))
		check_stall(check);
	check_nodelist(check);
}

static void check_unfence_method(void *check, const char *state, const char *line)
{
	enum check_status status = !strcmp(state, "complete") ? CHECK_OK :
				   !strcmp(state, "degraded") ? CHECK_WARN : CHECK_FAIL;

	check_report(check, status, "fencing", "%s", line);
}

/* Check that fencing covers all disks of a filesystem, including disks added since the mount. */
static void check_filesystem_disks(struct check *check, const char *path)
{
	char reason[DISK_REASON_MAX];
	dev_t device;

	if (file_read_device(&device, path) &&
	    !disks_are_listed(check->conf->cluster, device, reason))
		check_report(check, CHECK_FAIL, "fencing", "a fenced node could still write: %s",
			     reason);
}

static void check_unfencing(struct check *check)
{
	char pattern[64 + VCS_NAME_MAX];
	glob_t ids;
	size_t i;

	if (!check->cluster)
		return;
	if (strcmp(vcs_json_str(check->cluster, "state"), "left"))
		unfence_report_methods(check->ctl, check->cluster, check_unfence_method, check);
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/id", check->conf->cluster);
	if (glob(pattern, 0, NULL, &ids))
		return;
	for (i = 0; i < ids.gl_pathc; i++)
		check_filesystem_disks(check, ids.gl_pathv[i]);
	globfree(&ids);
}

/* Check that the agents of @target can run. Sets @reason to an error, or to "" on success. */
static void target_check_agents(const struct target *target, const char *path, char *reason,
				size_t len)
{
	const struct device *device;

	*reason = '\0';
	for (device = target->devices;
	     !*reason && device < target->devices + target->nr_devices; device++) {
		if (access(device->agent, X_OK))
			snprintf(reason, len,
				 "cannot execute fence agent %.100s; install fence-agents, or correct %.200s",
				 device->agent, path);
		else
			device_files_are_root_only(device, reason, len);
	}
}

/* Warn if vcs-fenced is not running. That is not a failure, because another node can fence. */
static void check_fence_daemon(struct check *check)
{
	if (!fence_daemon_is_running())
		check_report(check, CHECK_WARN, "fencing",
			     "vcs-fenced is not running, so this node cannot fence; run \"systemctl start vcs-fenced\"");
}

/* Warn if there are several clusters and fence.conf does not say which cluster it applies to. */
static void check_fence_cluster_scope(struct check *check, const struct config *config)
{
	const struct section *node;

	for (node = config->nodes; node < config->nodes + config->nr_nodes; node++)
		if (node->cluster)
			return;
	if (!config->nr_clusters && conf_has_other_clusters(check->conf))
		check_report(check, CHECK_WARN, "fencing",
			     "with two clusters joined, %s is ambiguous and no node is fenced; select the cluster with clusters= or [node %s/N]",
			     check->conf->fence_path, check->conf->cluster);
}

/* Returns the verdict for a fence device: WARN if it works but has never passed a fence test. */
static enum check_status fence_device_status(const char *cluster,
					     const struct device_status *result, char *advice,
					     size_t len)
{
	uint32_t nodeid = result->target->nodeid;
	time_t when = fence_test_last_passed(cluster, nodeid, result->device);

	*advice = '\0';
	if (!result->ok) {
		snprintf(advice, len, "; correct fence.conf and verify it with \"vcs-fenced -t\"");
		return CHECK_FAIL;
	}
	if (!when) {
		snprintf(advice, len,
			 "; never tested from this node, run \"vcsctl fence test %u\"", nodeid);
		return CHECK_WARN;
	}
	strftime(advice, len, "; last tested on %F", localtime(&when));
	return CHECK_OK;
}

static void check_report_fence_device(void *arg, const struct device_status *result)
{
	const char *name = result->device->name;
	struct check *check = arg;
	char advice[100];
	enum check_status status = fence_device_status(check->conf->cluster, result, advice,
						       sizeof(advice));

	check_report(check, status, node_label(result->target->nodeid),
		     "fence device%s%s: %s%s", name ? " " : "", name ?: "", result->text, advice);
}

/*
 * Print a checksum of the fence devices, for comparison between nodes. Every member must have the
 * same settings, but manual edits of fence.conf are not distributed automatically.
 */
static void check_report_fence_digest(struct check *check, const struct config *config)
{
	const struct conf *conf = check->conf;
	struct target *target;
	uint64_t sum = 0;
	size_t i, j;

	for (i = 0; i < conf->nr_nodes; i++) {
		target = config_target(config, conf->cluster, conf->nodes[i].nodeid);
		for (j = 0; target && j < target->nr_devices; j++)
			sum += device_digest(&target->devices[j]) * target->nodeid;
		target_free(target);
	}
	check_report(check, CHECK_OK, "fencing",
		     "device checksum %08x; compare it between nodes, and if it differs, run \"vcsctl node set NODE fence\" on the host whose fence.conf is correct",
		     (uint32_t)(sum ^ sum >> 32));
}

static void check_fence_targets(struct check *check, const struct config *config)
{
	const struct conf *conf = check->conf;
	struct target **targets = calloc(conf->nr_nodes + 1, sizeof(*targets));
	const struct conf_node *node;
	struct target *target;
	char reason[400];
	size_t nr = 0;

	if (!targets)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++) {
		if (node == check->self)
			continue;
		target = config_target(config, conf->cluster, node->nodeid);
		if (target)
			target_check_agents(target, conf->fence_path, reason, sizeof(reason));
		else
			snprintf(reason, sizeof(reason),
				 "%.200s has no agent for this node; add a section [node %u]",
				 conf->fence_path, node->nodeid);
		if (*reason) {
			check_report(check, CHECK_FAIL, node_label(node->nodeid), "%s",
				     reason);
			target_free(target);
		} else {
			targets[nr++] = target;
		}
	}
	if (!conf->nr_nodes)
		check_report(check, CHECK_OK, "fencing",
			     "%.200s is valid; run \"vcs-fenced -t\" to test its agents",
			     conf->fence_path);
	else
		check_report_fence_digest(check, config);
	fence_query_devices(targets, nr, check_report_fence_device, check);
	while (nr--)
		target_free(targets[nr]);
	free(targets);
}

static void check_fence(struct check *check)
{
	const char *path = check->conf->fence_path;
	char error[CONFIG_ERROR_MAX];
	struct config *config;

	if (access(path, F_OK)) {
		if (!check->conf->disks)
			check_report(check, CHECK_WARN, "fencing",
				     "%s does not exist, so recovery from a node failure waits for \"vcsctl fence confirm\"; see vcs-fence.conf(5)",
				     path);
		return;
	}
	config = config_load(path, error);
	if (!config) {
		check_report(check, CHECK_FAIL, "fencing", "%s", error);
		return;
	}
	if (config->readable_by_others)
		check_report(check, CHECK_WARN, "fencing", "%s: %s", path, CONFIG_MSG_READABLE);
	if (config->cycle_ignored)
		check_report(check, CHECK_WARN, "fencing", "%s: %s", path, CONFIG_MSG_CYCLE);
	check_fence_daemon(check);
	check_fence_cluster_scope(check, config);
	if (config_serves(config, check->conf->cluster))
		check_fence_targets(check, config);
	else
		check_report(check, CHECK_FAIL, "fencing",
			     "%s is for other clusters only; add %s to clusters=",
			     path, check->conf->cluster);
	config_free(config);
}

/*
 * Network checks. Each peer gets a small ping and a ping of the full route MTU. A one-byte UDP
 * packet to its heartbeat port reveals, by an ICMP error, whether that port is closed. Clock
 * offsets are also checked, although they matter only for comparing logs.
 */

#define SMALL_PING_BYTES	100
#define CLOCK_SKEW_MAX_MS	2000

struct peer_link {
	int mtu;		/* MTU of the route to the node; 0 if there is no route */
	int port;		/* heartbeat port; 0 unless the provider is cman */
	int udp;		/* socket connected to @port */
	bool udp_sent;
	char *absence_reason;	/* why the node is not a member; NULL if member or unknown */
	bool refused;		/* absent because of a configuration mismatch */
	bool left;		/* absent because it left cleanly */
};

struct network_check {
	struct check *check;
	/* Arrays with one entry for each of conf->nodes. */
	struct peer_link *links;
	struct icmp_probe *small, *large;
};

static int node_heartbeat_port(const struct conf *conf, const struct conf_node *node)
{
	return strcmp(conf->provider, "cman") ? 0 : node->port ?: conf_port(conf);
}

static void link_open_udp_probe(struct peer_link *link, const struct conf_node *node)
{
	in_port_t port = htons(link->port ?: 9);
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_port = port,
				    .sin6_addr = node->addr };
	struct sockaddr_in in = { .sin_family = AF_INET, .sin_port = port };
	bool is_ipv4 = node->family == AF_INET;
	socklen_t len = sizeof(int);

	memcpy(&in.sin_addr, &node->addr, sizeof(in.sin_addr));
	link->udp = socket(node->family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (link->udp < 0)
		return;
	if (connect(link->udp, is_ipv4 ? (void *)&in : (void *)&in6,
		    is_ipv4 ? sizeof(in) : sizeof(in6)) ||
	    getsockopt(link->udp, is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6,
		       is_ipv4 ? IP_MTU : IPV6_MTU, &link->mtu, &len))
		link->mtu = 0;
	else if (link->port)
		link->udp_sent = write(link->udp, "", 1) == 1;
}

static void link_record_absence(void *arg, const struct conf_node *node,
				const char *code, const char *reason)
{
	struct network_check *net = arg;
	struct peer_link *link = &net->links[node - net->check->conf->nodes];

	if (!reason)
		return;
	link->absence_reason = strdup(reason);
	link->refused = !strcmp(code, "refused");
	link->left = !strcmp(code, "member-left");
}

/* Returns true if the node's heartbeat port is closed, or a firewall rejected the packet. */
static bool link_port_is_closed(const struct peer_link *link)
{
	char byte;

	return link->udp_sent && recv(link->udp, &byte, 1, MSG_DONTWAIT) < 0 &&
	       errno == ECONNREFUSED;
}

static bool node_is_being_removed(struct check *check, uint32_t nodeid)
{
	const struct nodelist_entry *node;
	struct nodelist nodelist;
	bool removed;

	nodelist_get(check->ctl, check->conf->cluster, &nodelist);
	node = nodelist_find(&nodelist, nodeid);
	removed = node && node->state == VCS_NODELIST_REMOVED;
	nodelist_free(&nodelist);
	return removed;
}

/* Report a node that responds to ping but is not a member. */
static void check_report_absent_node(struct check *check, const struct peer_link *link,
				     const char *name, const char *address)
{
	char start[100] = "", port[100] = "";

	if (!link->refused)
		snprintf(start, sizeof(start), "; run \"systemctl start vcs@%s\" on that node",
			 check->conf->cluster);
	if (link->port && !link->refused && !link->left && !link_port_is_closed(link))
		snprintf(port, sizeof(port),
			 ", and if that hangs, open UDP port %d on both nodes",
			 link->port);
	/* Before the cluster has formed, even a healthy node is not a member, so only warn. */
	if (*port && !link->absence_reason && !vcs_json_int(check->cluster, "nr_members"))
		check_report(check, CHECK_WARN, name,
			     "%s is reachable; if the state line above reports it missing, open UDP port %d on both nodes",
			     address, link->port);
	else
		check_report(check, CHECK_FAIL, name,
			     "%s is reachable, but is not a member: %s%s%s", address,
			     link->absence_reason ?: "no heartbeats received", start, port);
}

static bool node_is_live_member(struct check *check, const struct conf_node *node)
{
	json_t *member = vcsctl_get_member(check->ctl, check->conf->cluster, node->nodeid);
	bool live = member && strcmp(vcs_json_str(member, "node_state"), "suspect");

	json_decref(member);
	return live;
}

/* Report a large clock offset. ICMP timestamps have no date, so only the time is compared. */
static void check_clock_offset(struct check *check, const char *name, int32_t offset_ms)
{
	char text[32];

	if (offset_ms == ICMP_NO_TIME || abs(offset_ms) < CLOCK_SKEW_MAX_MS)
		return;
	check_report(check, CHECK_FAIL, "clock",
		     "the clock of %s is %s %s the local clock, ignoring the date; synchronize both with chrony",
		     name, age_text(abs(offset_ms), text, sizeof(text)),
		     offset_ms < 0 ? "behind" : "ahead of");
}

static void check_node_link(const struct network_check *net, size_t i)
{
	struct check *check = net->check;
	const struct conf_node *node = &check->conf->nodes[i];
	const struct peer_link *link = &net->links[i];
	const char *name = node_label(node->nodeid);
	char address[INET6_ADDRSTRLEN];

	conf_format_address(node->family, &node->addr, address, sizeof(address));
	if (!link->mtu)
		check_report(check, CHECK_FAIL, name,
			     "no route to %s; see \"ip route get %s\"",
			     address, address);
	else if (!net->small[i].replied)
		check_report(check, CHECK_WARN, name,
			     "%s does not respond to ping: %s", address, link->absence_reason ?:
			     "the host is down, the address is wrong, or a firewall blocks it");
	else if (!net->large[i].replied)
		check_report(check, CHECK_FAIL, name,
			     "%s is reachable, but not with packets of the local MTU, %d bytes; set the same MTU on every node and switch",
			     address, link->mtu);
	else if (check->cluster && !node_is_live_member(check, node) &&
		 !node_is_being_removed(check, node->nodeid))
		check_report_absent_node(check, link, name, address);
	else
		check_report(check, CHECK_OK, name, "%s is reachable, MTU %d", address, link->mtu);
	check_clock_offset(check, name, net->small[i].clock_offset_ms);
}

/* Returns 0, or a negative errno if the probes could not be sent. */
static int network_probe(struct network_check *net)
{
	const struct conf *conf = net->check->conf;
	size_t i;
	int err;

	for (i = 0; i < conf->nr_nodes; i++) {
		if (&conf->nodes[i] == net->check->self)
			continue;
		net->links[i].port = node_heartbeat_port(conf, &conf->nodes[i]);
		link_open_udp_probe(&net->links[i], &conf->nodes[i]);
		net->small[i].size = net->links[i].mtu ? SMALL_PING_BYTES : 0;
	}
	err = icmp_probe_nodes(conf, net->small);
	for (i = 0; i < conf->nr_nodes; i++)
		net->large[i].size = net->small[i].replied ? net->links[i].mtu : 0;
	return err ?: icmp_probe_nodes(conf, net->large);
}

static void check_network(struct check *check)
{
	const struct conf *conf = check->conf;
	struct network_check net = {
		.check = check,
		.links = calloc(conf->nr_nodes + 1, sizeof(*net.links)),
		.small = calloc(conf->nr_nodes + 1, sizeof(*net.small)),
		.large = calloc(conf->nr_nodes + 1, sizeof(*net.large)),
	};
	size_t i;
	int err;

	if (!net.links || !net.small || !net.large)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	err = network_probe(&net);
	if (err)
		check_report(check, CHECK_WARN, "network", "not tested: %s%s",
			     strerror(-err), err == -EPERM ? "; run as root" : "");
	if (check->cluster && !err)
		absent_nodes_report(check->ctl, check->cluster, conf, link_record_absence, &net);
	for (i = 0; i < conf->nr_nodes; i++) {
		if (&conf->nodes[i] == check->self)
			continue;
		if (!err)
			check_node_link(&net, i);
		close(net.links[i].udp);
		free(net.links[i].absence_reason);
	}
	free(net.large);
	free(net.small);
	free(net.links);
}

/*
 * DLM checks. GFS2 needs TCP connectivity between the DLMs of all members. A refused connection
 * counts as success: a node without mounts does not listen, and the reset passed the firewall.
 */

#define DLM_PROBE_MS	2000	/* probe timeout; allows for a briefly stalled peer */

static void check_report_blocked_port(struct check *check, const char *subject,
				      const struct sockaddr_storage *addr, const char *problem)
{
	char host[NI_MAXHOST];

	getnameinfo((const struct sockaddr *)addr, sizeof(*addr), host, sizeof(host), NULL, 0,
		    NI_NUMERICHOST);
	check_report(check, CHECK_FAIL, subject,
		     "TCP port %d of %s %s; GFS2 needs it, so open it in the firewall of both nodes",
		     REACH_PORT, host, problem);
}

static void check_dlm_ports(struct check *check, const struct dlm_probe *probe)
{
	size_t nr_open = 0, i;
	char subject[32];

	for (i = 0; i < probe->nr; i++) {
		snprintf(subject, sizeof(subject), "node %u", probe->nodeids[i]);
		if (probe->nodes[i].reach == REACH_NONE && !probe->nodes[i].refused)
			check_report_blocked_port(check, subject, &probe->nodes[i].addr,
						  "does not respond");
		else if (probe->inbound[i] == INBOUND_BLOCKED)
			check_report_blocked_port(check, subject, &probe->local_addr,
						  "is unreachable from that node");
		else if (probe->inbound[i] == INBOUND_UNTESTED)
			check_report(check, CHECK_WARN, subject,
				     "TCP port %d is reachable; the reverse direction was not tested, so run \"vcsctl check\" on that node",
				     REACH_PORT);
		else
			nr_open++;
	}
	if (nr_open == probe->nr)
		check_report(check, CHECK_OK, "GFS2",
			     "TCP port %d is open to and from every member", REACH_PORT);
}

/* Warn if the vcs-dlmd unit was stopped, but the daemon keeps running because of a mount. */
static void check_dlmd_unit(struct check *check)
{
	const char *name = check->conf->cluster;
	char command[100], state[32] = "";
	FILE *pipe;

	snprintf(command, sizeof(command), "systemctl is-active 'vcs-dlmd@%s' 2>/dev/null", name);
	pipe = popen(command, "re");
	if (!pipe)
		return;
	/* The strstr() matches both "activating" and "deactivating". */
	if (fgets(state, sizeof(state), pipe) && cluster_has_lockspace(check->ctl, name) &&
	    (strstr(state, "activating") || !strcmp(state, "failed\n")))
		check_report(check, CHECK_WARN, "GFS2",
			     "vcs-dlmd@%s was stopped while a filesystem was mounted, and keeps running until all are unmounted; to cancel the pending stop, run \"systemctl start vcs-dlmd@%s\" within three minutes",
			     name, name);
	pclose(pipe);
}

static void check_dlm(struct check *check)
{
	struct dlm_probe probe;
	int err;

	if (!check->cluster)
		return;
	check_dlmd_unit(check);
	/* Skip the test unless the DLM is loaded or built in. */
	if (access("/sys/kernel/dlm", F_OK))
		return;
	if (!dlm_probe_init(&probe, check->ctl->client, check->conf->cluster))
		return;
	err = reach_probe(&probe.local_addr, probe.nodes, probe.nr, DLM_PROBE_MS);
	if (err == -EADDRNOTAVAIL) {
		check_report(check, CHECK_FAIL, "GFS2",
			     "cannot be mounted, because this node's address in \"vcsctl node list\" is not configured on this host; configure it, or run \"vcsctl node set %s %u address=ADDRESS\" and rejoin",
			     check->conf->cluster, probe.local);
		return;
	}
	if (err) {
		check_report(check, CHECK_WARN, "GFS2", "TCP port %d was not tested: %s%s",
			     REACH_PORT, strerror(-err), err == -EPERM ? "; run as root" : "");
		return;
	}
	dlm_probe_test_inbound(&probe, DLM_PROBE_MS);
	check_dlm_ports(check, &probe);
}

/* Returns true if a guest that should be running is waiting, has crashed, or has an error. */
static bool guest_has_failed(const json_t *guest)
{
	const char *state = vcs_json_str(guest, "state");

	return !strcmp(vcs_json_str(guest, "target_state"), "running") &&
	       (!strcmp(state, "waiting") || !strcmp(state, "crashed") ||
		vcs_json_true(guest, "has_error"));
}

static void check_guest_list(struct check *check, const json_t *guest_list)
{
	const json_t *guests = json_object_get(guest_list, "guests"), *entry;
	size_t i, nr_available = 0;

	if (*vcs_json_str(guest_list, "load_error"))
		check_report(check, CHECK_FAIL, "guests", "%s",
			     vcs_json_str(guest_list, "load_error"));
	if (*vcs_json_str(guest_list, "unlisted_guests"))
		check_report(check, CHECK_WARN, "guests",
			     "these unmanaged guests use GFS2 on this host and will not fail over: %s; see \"vcsctl guest add\"",
			     vcs_json_str(guest_list, "unlisted_guests"));
	json_array_foreach(guests, i, entry)
		if (*vcs_json_str(entry, "message"))
			check_report(check, guest_has_failed(entry) ? CHECK_FAIL : CHECK_WARN,
				     "guests", "%s: %s", vcs_json_str(entry, "guest"),
				     vcs_json_str(entry, "message"));
	json_array_foreach(json_object_get(guest_list, "hosts"), i, entry)
		if (*vcs_json_str(entry, "unavailable_reason"))
			check_report(check,
				     vcs_json_true(entry, "storage_failed") ? CHECK_FAIL :
									      CHECK_WARN,
				     "guests", "node %" PRId64 " cannot host guests: %s",
				     vcs_json_int(entry, "nodeid"),
				     vcs_json_str(entry, "unavailable_reason"));
		else
			nr_available++;
	if (nr_available > 1)
		check_report(check, CHECK_OK, "guests", "%zu managed; %zu hosts available",
			     json_array_size(guests), nr_available);
	else if (json_array_size(guests))
		check_report(check, CHECK_FAIL, "guests",
			     "fewer than two hosts are available, so guests cannot fail over");
}

static void check_guests(struct check *check)
{
	json_t *guest_list;

	if (!check->cluster)
		return;
	guest_list = guestd_request("list", "", 0);
	/* ENOENT means that vcs-guestd has not run since boot, as it never deletes its socket. */
	if (!guest_list && errno != ENOENT)
		check_report(check, CHECK_WARN, "guests", "vcs-guestd does not respond: %m");
	if (!strcmp(vcs_json_str(guest_list, "cluster"), check->conf->cluster)) {
		guest_list_add_missing_hosts(check->ctl, guest_list);
		check_guest_list(check, guest_list);
	}
	json_decref(guest_list);
}

#define MIN_FREE_BYTES	(1 << 20)

static void check_module_version(struct check *check, const char *running)
{
	const char *loaded, *installed = module_installed_version();
	struct vcs_client *client;

	/* Opening a client autoloads the module. */
	if (vcs_client_open(&client, NULL)) {
		check_report(check, CHECK_FAIL, "module", "%s", module_diagnose());
		return;
	}
	vcs_client_close(client);
	loaded = module_loaded_version();
	if (!*installed)
		check_report(check, CHECK_WARN, "module",
			     "version %s is loaded, but will be missing after a reboot: %s",
			     loaded, module_not_installed_text(running));
	else if (strcmp(loaded, installed))
		check_report(check, CHECK_WARN, "module",
			     "version %s is loaded, but %s is installed; leave the cluster, run \"modprobe -r vcs_cman vcs_userbridge vcs_reserve vcs\", and join again",
			     loaded, installed);
	else if (strcmp(loaded, VCS_VERSION))
		check_report(check, CHECK_WARN, "module",
			     "module version %s does not match vcsctl version %s; install both from the same release",
			     *loaded ? loaded : "unknown", VCS_VERSION);
	else
		check_report(check, CHECK_OK, "module", "%s", VCS_VERSION);
}

/*
 * Report installed kernels that lack the modules, because this node could not rejoin after booting
 * them. A kernel newer than the running one is a failure, since it boots by default. An older
 * kernel is only a warning.
 */
static void check_other_kernels(struct check *check, const char *running)
{
	const char *release;
	glob_t kernels;
	size_t i;

	if (glob("/lib/modules/*/kernel", 0, NULL, &kernels))
		return;
	for (i = 0; i < kernels.gl_pathc; i++) {
		release = basename(dirname(kernels.gl_pathv[i]));
		if (strcmp(release, running) && !modules_are_installed(release))
			check_report(check,
				     strverscmp(release, running) > 0 ? CHECK_FAIL : CHECK_WARN,
				     "module", "%s", module_not_installed_text(release));
	}
	globfree(&kernels);
}

/*
 * Report full system filesystems, which break logging, daemon startup and updates. GFS2 is not
 * checked, because statfs() can block on a cluster lock.
 */
static void check_free_space(struct check *check)
{
	static const char *const paths[] = { "/", "/var", "/var/log", "/run", "/tmp" };
	struct statvfs disk;
	bool full = false;
	struct stat st;
	dev_t reported_dev = 0;
	size_t i;

	for (i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		/* A memory-backed filesystem may have no size limit. */
		if (statvfs(paths[i], &disk) || !disk.f_blocks ||
		    disk.f_flag & ST_RDONLY ||
		    (disk.f_bavail * disk.f_frsize >= MIN_FREE_BYTES &&
		     (!disk.f_files || disk.f_favail)))
			continue;
		if (stat(paths[i], &st) || (full && st.st_dev == reported_dev))
			continue;
		reported_dev = st.st_dev;
		full = true;
		check_report(check, CHECK_FAIL, "disk",
			     "%s is full; see \"%s %s\" and free some space", paths[i],
			     disk.f_files && !disk.f_favail ? "df -i" : "df -h", paths[i]);
	}
	if (!full)
		check_report(check, CHECK_OK, "disk",
			     "/, /var, /var/log, /run and /tmp have free space; for GFS2, see \"df -t gfs2\"");
}

static void check_clock_sync(struct check *check)
{
	struct timex clock = { 0 };

	if (adjtimex(&clock) == TIME_ERROR || clock.status & STA_UNSYNC)
		check_report(check, CHECK_WARN, "clock",
			     "not synchronized, so logs cannot be compared between nodes; install chrony");
	else
		check_report(check, CHECK_OK, "clock", "synchronized");
}

static void check_host(struct check *check)
{
	struct utsname running;

	uname(&running);
	check_module_version(check, running.release);
	check_other_kernels(check, running.release);
	check_free_space(check);
	check_clock_sync(check);
}

/* NAME.conf and NAME.key may be rewritten up to this long after the nodelist file. */
#define STORE_SLACK_S 10

static void check_report_file_digest(struct check *check)
{
	const struct conf *conf = check->conf;
	char digest[65] = "";
	FILE *pipe;

	/* Pass the paths in the environment, so that the shell does not parse them. */
	setenv("CONF", conf->path, 1);
	setenv("KEY", conf->no_key ? "/dev/null" : conf->key_path, 1);
	pipe = popen("cat \"$CONF\" \"$KEY\" | sha256sum", "re");
	if (pipe && fread(digest, 1, 64, pipe) == 64)
		check_report(check, CHECK_OK, "files",
			     "configuration and key checksum %.4s-%.4s; it must be the same on every node",
			     digest, digest + 4);
	if (pipe)
		pclose(pipe);
}

/*
 * Returns true if the modification time @changed_s is after the join time @joined_s. Times before
 * the boot or in the future are ignored, because they indicate that the clock was wrong.
 */
static bool is_modified_since_join(time_t changed_s, int64_t joined_s)
{
	time_t now_s = time(NULL);
	struct sysinfo info;

	return changed_s > joined_s && changed_s <= now_s + 1 &&
	       (sysinfo(&info) || changed_s > now_s - info.uptime);
}

/* Warn about files edited since the join, other than by a nodelist change. */
static void check_files_unmodified(struct check *check)
{
	const char *const paths[] = { check->conf->path, check->conf->key_path };
	json_t *log = vcsctl_dump(check->ctl, VCS_CMD_GET_LOG, check->conf->cluster);
	int64_t joined_s = INT64_MAX;
	const json_t *entry;
	struct stat file;
	size_t i;

	json_array_foreach(log, i, entry)
		if (!strcmp(vcs_json_str(entry, "log_code"), "join"))
			joined_s = vcs_json_int(entry, "time_ns") / 1000000000;
	json_decref(log);
	if (!stat(check->conf->nodelist_path, &file) && file.st_mtime >= joined_s)
		joined_s = file.st_mtime + STORE_SLACK_S;
	for (i = 0; i < 2; i++)
		if (!stat(paths[i], &file) && is_modified_since_join(file.st_mtime, joined_s))
			check_report(check, CHECK_WARN, "files",
				     "%s was modified after this node joined, and the change is not in effect; see vcs-cluster.conf(5) for how to apply it",
				     paths[i]);
}

static void check_files(struct check *check)
{
	const struct conf *conf = check->conf;
	unsigned char key[VCS_KEY_LEN];
	const char *reason = conf->no_key ? NULL :
					    vcsctl_try_read_key(conf->key_path, key);

	explicit_bzero(key, sizeof(key));
	if (check->self)
		check_report(check, CHECK_OK, "files",
			     "%s: %zu node%s, this host is node %u", conf->path,
			     conf->nr_nodes, conf->nr_nodes == 1 ? "" : "s",
			     check->self->nodeid);
	else
		check_report(check, CHECK_OK, "files", "%s", conf->path);
	if (check->cluster)
		check_files_unmodified(check);
	if (reason)
		check_report(check, CHECK_FAIL, "key", "%s", reason);
	else
		check_report_file_digest(check);
}

static int check_all(struct vcsctl *ctl, const struct conf *conf)
{
	struct check check = { .ctl = ctl, .conf = conf };

	if (conf->nr_nodes) {
		check.self = conf_local_node(conf);
		if (!check.self)
			return VCSCTL_ERROR;
	}
	check.results = json_array();
	check_state(&check);
	check_unfencing(&check);
	check_fence(&check);
	check_network(&check);
	check_dlm(&check);
	check_guests(&check);
	check_host(&check);
	check_files(&check);
	if (ctl->json)
		vcsctl_print_json(check.results);
	json_decref(check.cluster);
	json_decref(check.results);
	return check.failed ? VCSCTL_ERROR : VCSCTL_OK;
}

static int check_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct conf conf;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_check_max_args(ctl, argc, argv, 1);
	conf_locate(&conf, argv[optind]);
	ret = conf_load(&conf) ?: check_all(ctl, &conf);
	conf_free(&conf);
	return ret;
}

const struct vcsctl_cmd cmd_check = {
	.name = "check",
	.args = "[CLUSTER]",
	.summary = "check the configuration and health of a cluster",
	.options =
"Works before and after joining. CLUSTER may also be the path of a NAME.conf\n"
"file, with NAME.key and fence.conf in the same directory. Nothing is modified;\n"
"fence devices are only queried for their status.\n"
"\n",
	.run = check_main,
};
