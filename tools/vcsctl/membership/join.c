// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl cluster join, and the join procedure that it shares with vcsctl cluster up.
 *
 * A join waits for quorum, not just for the first view, so that a script can use the cluster
 * immediately. vcsctl subscribes to events before it sends the request, so as not to miss any.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fence/run.h"
#include "lib/sys/file.h"
#include "lib/cluster/state_version.h"
#include "lib/sys/virtual_host.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/fence/override.h"
#include "vcsctl/nodelist/store.h"
#include "join.h"

/*
 * Default timing profile
 *
 * Virtual machines get longer failure detection timeouts, because a hypervisor may pause them for
 * seconds.
 */

static void add_timing_profile_option(const struct vcsctl *ctl, struct join_request *join)
{
	bool is_virtual;
	char type[32];

	if (strcmp(join->provider, "cman") ||
	    join_has_option(join, "profile") ||
	    join_has_option(join, "heartbeat") || join_has_option(join, "dead_threshold"))
		return;
	is_virtual = host_is_virtual(type, sizeof(type));
	join_add_options(ctl, join, is_virtual ? "profile=virtual" :
						 "profile=real");
	if (ctl->json)
		return;
	if (is_virtual)
		fprintf(stderr,
			"vcsctl: using profile=virtual: this host is a virtual machine (%s)\n",
			type);
	else
		fprintf(stderr, "vcsctl: using profile=real: %s\n",
			type[0] ? "this host is not a virtual machine" :
			"systemd-detect-virt is not available");
}

/*
 * Unfencing: a storage fence agent must grant a node access before the node can use the disks. The
 * agent must run after the node has become a member, because until then an earlier fence of the
 * node may still be in progress. The agent must finish before the node enters a group; otherwise a
 * new fence could race with the agent. The kernel therefore keeps the node out of all groups until
 * VCS_CMD_UNFENCE_DONE.
 */

static const char *get_fence_conf_path(const struct join_request *join)
{
	return join->conf ? join->conf->fence_path : CONF_DIR "/fence.conf";
}

static bool node_has_storage_fence_device(const struct config *config, const char *cluster,
					  uint32_t nodeid)
{
	struct target *target = config_build_target(config, cluster, nodeid);
	bool found = false;
	size_t i;

	for (i = 0; target && i < target->nr_devices; i++)
		found |= target->devices[i].storage > 0;
	target_free(target);
	return found;
}

/* Look at every node in fence.conf, because the local node ID might not be known yet. */
static bool any_node_has_storage_fence_device(const struct join_request *join)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(get_fence_conf_path(join), error);
	bool found = false;
	size_t i;

	if (config && config_serves_cluster(config, join->cluster)) {
		found = node_has_storage_fence_device(config, join->cluster, 1);
		for (i = 0; i < config->nr_nodes; i++)
			found |= node_has_storage_fence_device(config, join->cluster,
							       config->nodes[i].nodeid);
	}
	config_free(config);
	return found;
}

static void add_fence_options(const struct vcsctl *ctl, struct join_request *join)
{
	if (join_has_option(join, "disks") && !join_has_option(join, "fence"))
		join_add_options(ctl, join, "fence=reserve+upcall+manual");
	if (!join_has_option(join, "unfence_agent") && any_node_has_storage_fence_device(join))
		join_add_options(ctl, join, "unfence_agent=1");
}

static void report_unfence_step(void *, const struct fence_step *step)
{
	if (!step->ok)
		vcsctl_fail(VCSCTL_ERROR,
			    "unfencing with %s failed: %s; this node is a member, but cannot mount GFS2 until this command is run again and succeeds",
			    step->device->agent, step->text);
}

static int unfence_with_all_devices(const struct join_request *join, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(get_fence_conf_path(join), error);
	struct target *target;
	int ret = VCSCTL_OK;

	if (!config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);
	target = config_build_target(config, join->cluster, nodeid);
	if (target) {
		struct fence_order order = {
			.verb = FENCE_ON, .target = target, .finished = report_unfence_step,
			.devices = target_devices_of_kind(target, FENCE_KIND_STORAGE),
		};

		if (fence_run_wait(&order).result != VCS_FENCE_SUCCESS)
			ret = VCSCTL_ERROR;
	}
	target_free(target);
	config_free(config);
	return ret;
}

static int unfence_run_agents(struct vcsctl *ctl, const struct join_request *join)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, join->cluster, &e);
	int ret;

	if (!cluster)
		return vcsctl_fail_error(&e);
	if (!vcs_json_true(cluster, "agent_unfence_pending")) {
		json_decref(cluster);
		return VCSCTL_OK;
	}
	if (strcmp(vcs_json_str(cluster, "state"), "member"))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "%s: cannot unfence: this node is no longer a member; join again",
				  join->cluster);
	else
		ret = unfence_with_all_devices(join, vcs_json_int(cluster, "local_node"));
	if (!ret) {
		vcsctl_begin_request(ctl, VCS_CMD_UNFENCE_DONE);
		vcsctl_put_string(ctl, VCS_A_CLUSTER, join->cluster);
		vcsctl_put_incarnation(ctl, cluster);
		ret = vcsctl_send_request(ctl);
	}
	json_decref(cluster);
	return ret;
}

/* Likely reasons why a join times out without a view. */
static const struct {
	const char *provider;
	const char *causes;
} timeout_causes[] = {
	{ "cman",
"  - too few nodes are up: a majority of the votes is needed, or all nodes with\n"
"    wait_for_all=1 or two_node=1\n"
"  - the cluster key differs between nodes\n"
"  - another host uses the same node ID\n"
"  - the nodelist or port= differs between nodes, or an address is wrong\n"
"  - a firewall blocks the cluster's UDP port (default 5440)\n"
"  - the members refuse this node because its fence is pending, or because it\n"
"    cannot reach all of them; see \"vcsctl log\" on a member\n" },
	{ "userbridge",
"  - the membership daemon is not running: see \"systemctl status vcs-corosyncd\"\n"
"  - the daemon serves another cluster name: vcs-corosyncd uses the name shown by\n"
"    \"corosync-cmapctl totem.cluster_name\"\n"
"  - too few nodes have joined: a majority of the votes is needed, or all nodes\n"
"    with wait_for_all or two_node\n"
"  - the corosync nodelist or grace= differs between nodes\n"
"  - the members refuse this node because its fence is pending\n"
"Also see \"journalctl -u vcs-corosyncd\", on this node and on the members.\n" },
};

#define TIMEOUT_LOG_LINES 8

/*
 * Print the provider's recent log entries for this join. Returns true if the log contains a
 * "refused" entry.
 */
static bool print_provider_log(struct vcsctl *ctl, const char *cluster)
{
	struct vcs_error e;
	json_t *log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, cluster, &e);
	json_t *lines = json_array(), *entry;
	bool refused = false;
	size_t i, nr;

	json_array_foreach(log, i, entry) {
		/* Skip the entries of earlier joins. */
		if (!strcmp(vcs_json_str(entry, "log_code"), "join")) {
			json_array_clear(lines);
			refused = false;
		}
		if (!strcmp(vcs_json_str(entry, "log_code"), "refused"))
			refused = true;
		else if (strcmp(vcs_json_str(entry, "log_code"), "provider"))
			continue;
		json_array_append(lines, entry);
	}
	nr = json_array_size(lines);
	if (nr)
		fprintf(stderr, "Recent log entries:\n");
	json_array_foreach(lines, i, entry)
		if (i + TIMEOUT_LOG_LINES >= nr)
			fprintf(stderr, "  - %s\n", vcs_json_str(entry, "text"));
	json_decref(lines);
	json_decref(log);
	return refused;
}

static void print_join_timeout_causes(const char *provider)
{
	size_t i;

	for (i = 0; i < sizeof(timeout_causes) / sizeof(*timeout_causes); i++)
		if (!strcmp(provider, timeout_causes[i].provider))
			fprintf(stderr,
				"Likely causes, on this node or another:\n%s",
				timeout_causes[i].causes);
}

static void explain_join_timeout(struct vcsctl *ctl, const struct join_request *join)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, join->cluster, &e);

	if (!strcmp(vcs_json_str(cluster, "waiting_for"), "view")) {
		fprintf(stderr, "This node has not joined or formed a cluster yet.\n");
		if (!print_provider_log(ctl, join->cluster))
			print_join_timeout_causes(join->provider);
		fprintf(stderr, "See \"vcsctl log %s\" for details.\n", join->cluster);
	}
	json_decref(cluster);
}

#define MACHINE_ID	"/etc/machine-id"
/* Internal result: retry the join, because the cluster lost quorum while admitting this node. */
#define JOIN_AGAIN	256
/* Internal result: retry the join without witness=1. */
#define JOIN_NO_WITNESS	257
#define JOIN_ATTEMPTS	3

void join_add_options(const struct vcsctl *ctl, struct join_request *join, const char *options)
{
	size_t at = strlen(join->options);
	int len = snprintf(join->options + at,
			   sizeof(join->options) - at, "%s%s",
			   at ? "," : "", options);

	if (len < 0 || at + len > VCS_OPTIONS_MAX)
		vcsctl_usage(ctl, "the join options exceed %d characters", VCS_OPTIONS_MAX);
}

bool join_has_option(const struct join_request *join, const char *key)
{
	const char *at = join->options;
	size_t len = strlen(key);

	while (at) {
		if (!strncmp(at, key, len) && at[len] == '=')
			return true;
		at = strchr(at, ',');
		if (at)
			at++;
	}
	return false;
}

/* Add the machine ID, if any, so that the other nodes recognize this host after a reboot. */
static void add_machine_id(const struct vcsctl *ctl, struct join_request *join)
{
	char id[40], option[64];

	if (join_has_option(join, "machine_id"))
		return;
	file_read_line(id, sizeof(id), MACHINE_ID);
	if (strlen(id) == 32 && strspn(id, "0123456789abcdef") == 32) {
		snprintf(option, sizeof(option), "machine_id=%s", id);
		join_add_options(ctl, join, option);
	}
}

/*
 * Returns true if the join failed with the positive errno @err because the configuration file is
 * invalid. vcsctl then exits with VCSCTL_USAGE, so that systemd does not restart vcs@.service.
 */
static bool is_config_error(const struct join_request *join, int err)
{
	return join->conf && err == EINVAL;
}

/* Returns the prefix "FILE:LINE: " for a kernel error @text that quotes an option, or "". */
static const char *config_error_location(const struct join_request *join, const char *text)
{
	int line = join->conf ? conf_find_line_for_error(join->conf, text) : 0;
	static char where[256];

	if (!line)
		return "";
	snprintf(where, sizeof(where), "%.200s:%d: ", join->conf->path, line);
	return where;
}

static int check_join_result(const json_t *update, const void *arg)
{
	const char *reason = vcs_json_str(update, "reason");
	const char *state = vcs_json_str(update, "state");
	int error = vcs_json_int(update, "error");
	const struct join_request *join = arg;
	const char *where = config_error_location(join, reason);
	int code = error == -EPERM ? VCSCTL_DENIED :
		   is_config_error(join, -error) ? VCSCTL_USAGE : VCSCTL_ERROR;

	if (vcs_json_true(update, "quorate"))
		return VCSCTL_OK;
	if (strcmp(state, "left") && strcmp(state, "evicted"))
		return -1;
	if (error == -ENOENT)
		return vcsctl_fail(code,
				   "join failed: %s: %s; see \"vcsctl provider list\", or load it with \"modprobe vcs-provider-%s\"",
				   reason, vcsctl_saved_attr_text(VCS_A_PROVIDER),
				   vcsctl_saved_attr_text(VCS_A_PROVIDER));
	if (error == -ESTALE)
		return JOIN_AGAIN;
	if (error == -EINVAL && join->witness)
		return JOIN_NO_WITNESS;
	if (*reason && error)
		return vcsctl_fail(code, "%sjoin failed: %s (%s)",
				   where, reason,
				   strerror(-error));
	if (!*reason)
		reason = error ? strerror(-error) : "this node left the cluster";
	return vcsctl_fail(code, "join failed: %s", reason);
}

static void put_node_attr(struct vcs_client *client, const struct conf_node *node)
{
	vcs_client_nest(client, VCS_A_NODE);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_data(client, VCS_A_ADDRESS, &node->addr, node->family == AF_INET ? 4 : 16);
	if (node->port)
		vcs_client_put_data(client, VCS_A_PORT, &node->port, sizeof(node->port));
	vcs_client_put_u32(client, VCS_A_VOTES, node->votes);
	nodelist_put_links(client, node->links);
	vcs_client_nest_end(client);
}

static int report_join_error(const struct join_request *join, const struct vcs_error *e)
{
	const char *where = config_error_location(join, e->text);

	/*
	 * EEXIST means that this node has already joined with different options. Treat that as a
	 * warning, not an error, if a nodelist change may have rewritten NAME.conf since that join,
	 * or if @join->adopt_existing is set.
	 */
	if (e->err == EEXIST && join->conf &&
	    (join->adopt_existing || !access(join->conf->nodelist_path, F_OK))) {
		fprintf(stderr,
			"vcsctl: warning: %s was joined with options that differ from the current %s; the earlier options remain in effect\n",
			join->cluster, join->conf->path);
		return VCSCTL_OK;
	}
	if (e->err == EEXIST && join->conf)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is already joined with settings that differ from %s or its key file. To keep the running settings, restore the previous files. To apply the new ones, stop all nodes with \"vcsctl cluster down %s\", then start them with \"vcsctl cluster up %s\"",
				   join->cluster, join->conf->path,
				   join->cluster, join->cluster);
	if (is_config_error(join, e->err))
		return vcsctl_fail(VCSCTL_USAGE, "%s%s", where, e->text);
	return vcsctl_fail_error(e);
}

static int send_join(struct vcsctl *ctl, const struct join_request *join, bool *already_joined)
{
	const struct conf *conf = join->conf;
	const struct vcs_error *e;
	unsigned char key[VCS_KEY_LEN];
	int ret = VCSCTL_OK;
	size_t i;

	if (join->key_file)
		ret = vcsctl_read_key(join->key_file, key);
	if (ret)
		return ret;
	vcsctl_begin_request(ctl, VCS_CMD_JOIN);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, join->cluster);
	vcsctl_put_string(ctl, VCS_A_PROVIDER, join->provider);
	if (join->options[0])
		vcs_client_put_string(ctl->client, VCS_A_OPTIONS, join->options);
	if (join->key_file)
		vcs_client_put_data(ctl->client, VCS_A_KEY, key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	for (i = 0; conf && i < conf->nr_nodes; i++)
		put_node_attr(ctl->client, &conf->nodes[i]);
	if (conf && conf->nr_nodes)
		ret = put_stored_nodelist_attr(ctl, conf, join->on_wakeup);
	if (ret)
		return ret;
	if (!vcs_client_call(ctl->client, NULL, NULL))
		return VCSCTL_OK;
	e = vcs_client_error(ctl->client);
	if (e->err == EEXIST && join->witness)
		return JOIN_NO_WITNESS;
	*already_joined = e->err == EALREADY || e->err == EEXIST;
	return e->err == EALREADY ? VCSCTL_OK : report_join_error(join, e);
}

static int print_cluster_status(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);

	if (!cluster)
		return vcsctl_fail_error(&e);
	if (ctl->json)
		vcsctl_print_json(cluster);
	else
		vcsctl_print_brief_status(ctl, cluster);
	json_decref(cluster);
	return VCSCTL_OK;
}

static int send_join_and_wait(struct vcsctl *ctl, const struct join_request *join)
{
	struct vcsctl_wait_spec spec = {
		.cluster = join->cluster,
		.activity = "joining",
		.check = check_join_result,
		.arg = join,
		.on_log = join->on_log,
		.on_wakeup = join->on_wakeup,
		.seconds = join->seconds,
		.signals = join->signals,
		.new_incarnation = true,
	};
	int ret;

	ret = send_join(ctl, join, &spec.check_first);
	return join->wait && !ret ? vcsctl_wait(ctl, &spec) : ret;
}

/*
 * A witness can also run as an ordinary node, which must be fenced after a crash. It does so if it
 * is already joined that way, or if the modules of the previous release, which do not know the
 * option, are still loaded. Any other error recurs in the second attempt, and is reported then.
 */
static int try_join(struct vcsctl *ctl, struct join_request *join)
{
	size_t len = strlen(join->options);
	int ret;

	if (!join->witness)
		return send_join_and_wait(ctl, join);
	join_add_options(ctl, join, "witness=1");
	ret = send_join_and_wait(ctl, join);
	join->options[len] = '\0';
	if (ret != JOIN_NO_WITNESS)
		return ret;
	join->witness = false;
	return send_join_and_wait(ctl, join);
}

/* Print a "refused" log entry as soon as it arrives, instead of after the join times out. */
static void print_join_refusal(const json_t *event)
{
	if (!strcmp(vcs_json_str(event, "log_code"), "refused"))
		fprintf(stderr, "%s: %s\n", vcs_json_str(event, "cluster"),
			vcs_json_str(event, "text"));
}

struct bootstrap_nodes conf_to_bootstrap_nodes(const struct conf *conf)
{
	struct bootstrap_nodes list = { 0 };
	const struct conf_node *node;
	char address[INET6_ADDRSTRLEN];

	for (node = conf->nodes; node < conf->nodes + conf->nr_nodes; node++)
		bootstrap_nodes_add(&list, node->nodeid,
				    conf_format_address(node->family, &node->addr, address,
							sizeof(address)));
	return list;
}

/* Returns the nodes that the option peers= lists. Syntax checks are left to the kernel. */
static struct bootstrap_nodes parse_peers_option(const struct join_request *join)
{
	const char *peer = strstr(join->options, "peers=");
	struct bootstrap_nodes list = { 0 };
	char address[INET6_ADDRSTRLEN];
	uint32_t nodeid;

	for (peer = peer ? strchr(peer, '=') : ""; *peer && *peer != ',';
	     peer += strcspn(peer, "+,")) {
		peer++;
		if (sscanf(peer, "%u@[%45[^]]", &nodeid, address) == 2 ||
		    sscanf(peer, "%u@%45[0-9.]", &nodeid, address) == 2)
			bootstrap_nodes_add(&list, nodeid, address);
	}
	return list;
}

int check_no_former_member_is_omitted(const char *cluster, const char *source,
				      const struct bootstrap_nodes *list)
{
	struct bootstrap_node omitted;
	enum bootstrap_result result = bootstrap_record_check(cluster, list, &omitted);

	if (result == BOOTSTRAP_OK)
		return VCSCTL_OK;
	if (result == BOOTSTRAP_RECORD_DAMAGED)
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: " BOOTSTRAP_RECORD_PATH
				   " is damaged or unreadable, so vcsctl cannot check that %s lists all previous members. Copy the file from another node, or delete it after verifying that all nodes have the same nodelist",
				   cluster, source);
	vcsctl_fail(VCSCTL_USAGE,
		    "refused: %s omits the node with ID %u (%s), which was a member of this cluster and may still be running. Restore the full nodelist, for example by copying /etc/vcs from a member",
		    source, omitted.nodeid, omitted.address);
	fputs("After restoring the nodelist, you can:\n"
	      "  - remove that node with \"vcsctl node remove\" (add --powered-off without quorum)\n"
	      "  - change its address with \"vcsctl node set\"\n", stderr);
	fprintf(stderr,
		"To start a new cluster instead, make sure that every old node has left or is\n"
		"powered off, and then delete " BOOTSTRAP_RECORD_PATH ".\n", cluster);
	return VCSCTL_USAGE;
}

/* Refuse a nodelist that omits a possibly running node, because that could cause a split brain. */
static int verify_initial_nodelist(struct vcsctl *ctl, const struct join_request *join)
{
	struct bootstrap_nodes peers = parse_peers_option(join);
	const char *self = strstr(join->options, "nodeid=");
	const struct conf *conf = join->conf;
	const char *error = state_version_check(STATE_DIR);
	size_t nr_peers = peers.nr;

	if (error)
		return vcsctl_fail(VCSCTL_USAGE, "%s", error);
	if (conf && conf->nr_nodes == 1)
		return override_verify_single_node_join(ctl, conf->path, conf->nodes->nodeid);
	if (!nr_peers)
		return VCSCTL_OK;
	/* The local node is in the nodelist even if peers= omits it. */
	if (self)
		bootstrap_nodes_add(&peers, strtoul(self + strlen("nodeid="), NULL, 10), "");
	if (check_no_former_member_is_omitted(join->cluster, "peers=", &peers))
		return VCSCTL_USAGE;
	if (nr_peers > 1)
		return VCSCTL_OK;
	return override_verify_single_node_join(ctl, join->cluster, peers.nodes->nodeid);
}

int join_run(struct vcsctl *ctl, struct join_request *join)
{
	int ret = verify_initial_nodelist(ctl, join), attempts = 0;

	if (ret)
		return ret;
	if (!join->on_log)
		join->on_log = print_join_refusal;
	add_machine_id(ctl, join);
	add_timing_profile_option(ctl, join);
	add_fence_options(ctl, join);
	if (join->wait)
		vcsctl_subscribe(ctl);
	do
		ret = try_join(ctl, join);
	while (ret == JOIN_AGAIN && ++attempts < JOIN_ATTEMPTS);
	if (ret == JOIN_AGAIN)
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "join failed: in each of %d attempts, the other nodes continued without this node before it had finished joining; run \"vcsctl check\" to test the network, then try again",
				  attempts);
	if (ret == VCSCTL_TIMEOUT)
		explain_join_timeout(ctl, join);
	if (!ret && join->wait)
		ret = unfence_run_agents(ctl, join);
	return ret ? ret : print_cluster_status(ctl, join->cluster);
}

enum { OPT_WAIT = 256, OPT_NO_WAIT };

static int join_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "provider", required_argument, NULL, 'p' },
		{ "options", required_argument, NULL, 'o' },
		{ "key", required_argument, NULL, 'K' },
		{ "wait", required_argument, NULL, OPT_WAIT },
		{ "no-wait", no_argument, NULL, OPT_NO_WAIT },
		{ 0 }
	};
	struct join_request join = {
		.provider = "cman", .wait = true, .seconds = JOIN_TIMEOUT_S,
	};
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "p:o:K:", options)) != -1) {
		switch (c) {
		case 'p':
			join.provider = optarg;
			break;
		case 'o':
			join_add_options(ctl, &join, optarg);
			break;
		case 'K':
			join.key_file = optarg;
			break;
		case OPT_WAIT:
			join.seconds = vcsctl_parse_number(ctl, "number of seconds",
							   optarg, 0, 86400);
			break;
		case OPT_NO_WAIT:
			join.wait = false;
			break;
		}
	}
	if (argc - optind != 1)
		vcsctl_usage(ctl, "specify exactly one cluster to join");
	join.cluster = argv[optind];
	return join_run(ctl, &join);
}

const struct vcsctl_cmd cmd_cluster_join = {
	.name = "cluster join",
	.args = "CLUSTER [-p PROVIDER] [-o KEY=VALUE,...] [-K FILE] [--wait SECONDS | --no-wait]",
	.summary = "join a cluster using command-line options",
	.options =
"  -p, --provider NAME   membership provider (default: cman)\n"
"  -o, --options LIST    comma-separated key=value options; may be repeated\n"
"  -K, --key FILE        cluster key file: 32 bytes or 64 hexadecimal digits\n"
"      --wait SECONDS    time to wait for quorate membership (default: 90;\n"
"                        0 for no limit)\n"
"      --no-wait         return as soon as the kernel has accepted the request\n"
"\n"
"See vcs-cluster.conf(5) for the join options. Example for a three-node cluster:\n"
"  vcsctl cluster join alpha -K /etc/vcs/alpha.key \\\n"
"    -o nodeid=1,peers=1@192.0.2.1+2@192.0.2.2+3@192.0.2.3,wait_for_all=1\n"
"\n",
	.run = join_main,
};
