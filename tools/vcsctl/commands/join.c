// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl cluster join, and the join procedure that it shares with vcsctl cluster up. A join waits
 * for quorum, not just for the first view, so that a script can use the cluster immediately.
 */
#include "lib/cluster/key.h"
#include "lib/cluster/state_version.h"
#include "lib/fence/run.h"
#include "lib/sys/file.h"
#include "lib/sys/record_dirs.h"
#include "lib/sys/virtual_host.h"
#include "service/store.h"
#include "override.h"
#include "vcsctl/model/brief.h"
#include "commands.h"
#include "join.h"

#define JOIN_ATTEMPTS		3
#define TIMEOUT_LOG_LINES	8
#define WITNESS_OPTION		",witness=1"

enum {
	JOIN_AGAIN = 256,	/* the cluster lost quorum while admitting this node */
	JOIN_NO_WITNESS,	/* retry without witness=1 */
};

static bool has_option(const struct join *join, const char *key)
{
	for_each_word(option, strbuf_text(&join->options), ",")
		if (!strncmp(option, key, strlen(key)) && option[strlen(key)] == '=')
			return true;
	return false;
}

/* Refuse a nodelist that omits a possibly running node, because that could cause a split brain. */
static int verify_initial_nodelist(const struct join *join)
{
	const char *options = strbuf_text(&join->options), *list = strstr(options, "peers=");
	const char *self = strstr(options, "nodeid=");
	autofree struct cluster_node *peers = NULL;
	char address[INET6_ADDRSTRLEN];
	const struct conf *conf = join->conf;
	uint32_t nodeid;
	size_t nr = 0;

	if (conf && conf->nr_nodes == 1)
		return override_verify_single_node_join(join->ctl, conf->path, conf->nodes->nodeid);
	list = list ? list + strlen("peers=") : "";
	/* The kernel checks the syntax. An address that only it can read matches none. */
	for_each_word(peer, strndupa(list, strcspn(list, ",")), "+") {
		if (sscanf(peer, "%u@[%45[^]]", &nodeid, address) != 2 &&
		    sscanf(peer, "%u@%45[0-9.]", &nodeid, address) != 2)
			continue;
		struct cluster_node *node = array_add(peers, nr);

		node->nodeid = nodeid;
		if (!link_addr_parse(node->links, address))
			node->links[0] = (struct link_addr){ .family = AF_INET };
	}
	size_t nr_listed = nr;

	if (!nr_listed)
		return VCSCTL_OK;
	/* The local node is in the nodelist even if peers= omits it. */
	if (self)
		array_add(peers, nr)->nodeid = strtoul(self + strlen("nodeid="), NULL, 10);
	if (check_no_former_member_is_omitted(join->cluster, "peers=", peers, nr))
		return VCSCTL_USAGE;
	return nr_listed > 1 ? VCSCTL_OK :
	       override_verify_single_node_join(join->ctl, join->cluster, peers->nodeid);
}

static struct config *load_fence_conf(const struct join *join, char error[CONFIG_ERROR_MAX])
{
	return config_load(join->conf ? join->conf->fence_path : CONF_DIR "/fence.conf", error);
}

/* Look at every node in fence.conf, because the local node ID might not be known yet. */
static bool any_node_has_storage_fence_device(const struct join *join)
{
	char error[CONFIG_ERROR_MAX];
	auto_release(config_free) struct config *config = load_fence_conf(join, error);

	if (!config || !config_serves_cluster(config, join->cluster))
		return false;
	/* Node 1 stands for the nodes without a section. */
	for (size_t i = 0; i <= config->nr_nodes; i++) {
		auto_release(target_free) struct target *target =
			config_build_target(config, join->cluster,
					    i ? config->nodes[i - 1].nodeid : 1);

		for (size_t j = 0; target && j < target->nr_devices; j++)
			if (target->devices[j].storage > 0)
				return true;
	}
	return false;
}

/* A hypervisor may pause a virtual machine for seconds, so it gets longer timeouts. */
static void add_timing_profile(struct join *join)
{
	char type[32];
	bool is_virtual = host_is_virtual(type, sizeof(type));

	join_add_option(join, "profile=%s", is_virtual ? "virtual" : "real");
	if (join->ctl->json)
		return;
	if (is_virtual)
		fprintf(stderr,
			"vcsctl: using profile=virtual: this host is a virtual machine (%s)\n",
			type);
	else
		fprintf(stderr, "vcsctl: using profile=real: %s\n",
			*type ? "this host is not a virtual machine" :
				"systemd-detect-virt is not available");
}

static void add_host_options(struct join *join)
{
	char id[40];

	/* The other nodes recognize this host after a reboot by its machine ID. */
	file_read_line(id, sizeof(id), "/etc/machine-id");
	if (!has_option(join, "machine_id") && strspn(id, "0123456789abcdef") == 32 && !id[32])
		join_add_option(join, "machine_id=%s", id);
	if (!strcmp(join->provider, "cman") && !has_option(join, "profile") &&
	    !has_option(join, "heartbeat") && !has_option(join, "dead_threshold"))
		add_timing_profile(join);
	if (has_option(join, "disks") && !has_option(join, "fence"))
		join_add_option(join, "fence=reserve+upcall+manual");
	if (!has_option(join, "unfence_agent") && any_node_has_storage_fence_device(join))
		join_add_option(join, "unfence_agent=1");
}

/* If the kernel's @text quotes an option, returns "FILE:LINE: ", and otherwise "". */
static char *locate_error(const struct join *join, const char *text)
{
	for (size_t i = 0; join->conf && i < join->conf->nr_options; i++) {
		const char *at = strstr(text, join->conf->options[i].text);

		if (at && at > text && (at[-1] == '"' || at[-1] == '\''))
			return format("%s:%d: ", join->conf->path, join->conf->options[i].line);
	}
	return copy_string("");
}

static int check_join_result(const struct cluster_info *cluster, const void *arg)
{
	const struct join *join = arg;
	const char *reason = cluster->reason;
	autofree char *where = locate_error(join, reason);
	int err = -cluster->error;
	/* After VCSCTL_USAGE, systemd does not restart vcs@.service. */
	enum vcsctl_exit code = err == EPERM ? VCSCTL_DENIED :
				join->conf && err == EINVAL ? VCSCTL_USAGE : VCSCTL_ERROR;

	if (cluster->quorate)
		return VCSCTL_OK;
	if (cluster->state != VCS_CLUSTER_LEFT && cluster->state != VCS_CLUSTER_EVICTED)
		return WATCH_CONTINUE;
	if (err == ENOENT)
		return vcsctl_fail(code,
				   "join failed: %s: %s; see \"vcsctl provider list\", or load it with \"modprobe vcs-provider-%s\"",
				   reason, join->provider, join->provider);
	if (err == ESTALE)
		return JOIN_AGAIN;
	if (err == EINVAL && join->witness)
		return JOIN_NO_WITNESS;
	if (*reason && err)
		return vcsctl_fail(code, "%sjoin failed: %s (%s)", where, reason, strerror(err));
	return vcsctl_fail(code, "join failed: %s",
			   *reason ? reason : err ? strerror(err) : "this node left the cluster");
}

static int report_rejected_request(const struct join *join, const struct vcs_error *e)
{
	autofree char *where = locate_error(join, e->text);
	const struct conf *conf = join->conf;

	if (e->err == EEXIST && join->witness)
		return JOIN_NO_WITNESS;
	if (conf && e->err == EINVAL)
		return vcsctl_fail(VCSCTL_USAGE, "%s%s", where, e->text);
	if (!conf || e->err != EEXIST)
		return vcsctl_fail_error(e);
	/* Already joined with other options. A nodelist change may have rewritten the file. */
	if (!join->service && access(conf->nodelist_path, F_OK))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is already joined with settings that differ from %s or its key file. To keep the running settings, restore the previous files. To apply the new ones, stop all nodes with \"vcsctl cluster down %s\", then start them with \"vcsctl cluster up %s\"",
				   join->cluster, conf->path, join->cluster, join->cluster);
	fprintf(stderr,
		"vcsctl: warning: %s was joined with options that differ from the current %s; the earlier options remain in effect\n",
		join->cluster, conf->path);
	return VCSCTL_OK;
}

static int build_request(const struct join *join)
{
	autofree char *options = format("%s%s", strbuf_text(&join->options),
					join->witness ? WITNESS_OPTION : "");
	struct vcsctl *ctl = join->ctl;
	struct conf *conf = join->conf;
	unsigned char key[VCS_KEY_LEN];
	const char *error = join->key_file ? key_file_read(join->key_file, key) : NULL;

	if (error)
		return vcsctl_fail(VCSCTL_USAGE, "%s", error);
	vcsctl_begin_request(ctl, VCS_CMD_JOIN);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, join->cluster);
	vcsctl_put_string(ctl, VCS_A_PROVIDER, join->provider);
	if (*options)
		vcs_client_put_string(ctl->client, VCS_A_OPTIONS, options);
	if (join->key_file)
		vcs_client_put_data(ctl->client, VCS_A_KEY, key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	if (!conf || !conf->nr_nodes)
		return VCSCTL_OK;
	conf_for_each_node(node, conf)
		node_put(ctl->client, node, false);
	return conf_report(conf, store_put_nodelist(conf, ctl->client, join->service));
}

/* Show a refusal as soon as it arrives, instead of after the join times out. */
static void print_refusal(const struct event_info *event)
{
	if (event->log_code == VCS_LOG_REFUSED)
		fprintf(stderr, "%s: %s\n", event->cluster, event->text);
}

static void print_service_progress(const struct event_info *event)
{
	fprintf(stderr, "%s\n", event->text);
	service_set_status("joining", event->text);
}

static int try_join(const struct join *join)
{
	struct vcsctl *ctl = join->ctl;
	int ret = build_request(join);

	if (ret)
		return ret;
	int err = vcs_client_call(ctl->client, NULL, NULL);

	if (err && err != -EALREADY)
		ret = report_rejected_request(join, vcs_client_error(ctl->client));
	if (ret || no_wait_option)
		return ret;
	return cluster_watch_run(ctl, &(struct cluster_watch){
		.cluster = join->cluster, .activity = "joining", .seconds = join->seconds,
		.check = check_join_result, .arg = join, .service = join->service,
		.on_log = join->service ? print_service_progress : print_refusal,
		.is_joining = true, .check_first = err,
	});
}

/* Print the provider's recent log entries for this join. Returns true if it was refused. */
static bool print_provider_log(const struct join *join)
{
	autofree struct log_list log = query_log(join->ctl, join->cluster, &(struct vcs_error){});
	const char *lines[TIMEOUT_LOG_LINES];
	bool refused = false;
	size_t nr = 0;

	for (size_t i = log.nr; i-- && log.at[i].code != VCS_LOG_JOIN;) {
		refused |= log.at[i].code == VCS_LOG_REFUSED;
		if (nr < ARRAY_SIZE(lines) &&
		    (log.at[i].code == VCS_LOG_REFUSED || log.at[i].code == VCS_LOG_PROVIDER))
			lines[nr++] = log.at[i].text;
	}
	if (nr)
		fputs("Recent log entries:\n", stderr);
	while (nr--)
		fprintf(stderr, "  - %s\n", lines[nr]);
	return refused;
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

static void explain_timeout(const struct join *join)
{
	struct vcs_error e;

	if (strcmp(query_cluster(join->ctl, join->cluster, &e).wait.text, "view"))
		return;
	fputs("This node has not joined or formed a cluster yet.\n", stderr);
	bool refused = print_provider_log(join);

	for_each_of(row, timeout_causes)
		if (!refused && !strcmp(join->provider, row->provider))
			fprintf(stderr, "Likely causes, on this node or another:\n%s", row->causes);
	fprintf(stderr, "See \"vcsctl log %s\" for details.\n", join->cluster);
}

static void report_unfence_step(void *, const struct fence_step *step)
{
	if (!step->ok)
		vcsctl_fail(VCSCTL_ERROR,
			    "unfencing with %s failed: %s; this node is a member, but cannot mount GFS2 until this command is run again and succeeds",
			    step->device->agent, step->text);
}

/*
 * A storage fence agent must grant a node access before the node can use the disks. The agent must
 * run after the node has become a member, because until then an earlier fence of the node may still
 * be in progress. The agent must finish before the node enters a group; otherwise a new fence could
 * race with the agent. The kernel therefore keeps the node out of all groups until
 * VCS_CMD_UNFENCE_DONE.
 */
static int run_unfence_agents(const struct join *join)
{
	struct vcsctl *ctl = join->ctl;
	struct cluster_info cluster = query_cluster(ctl, join->cluster, NULL);
	char error[CONFIG_ERROR_MAX];

	if (!cluster.agent_unfence_pending)
		return VCSCTL_OK;
	if (cluster.state != VCS_CLUSTER_MEMBER)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: cannot unfence: this node is no longer a member; join again",
				   join->cluster);
	auto_release(config_free) struct config *config = load_fence_conf(join, error);

	if (!config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);
	auto_release(target_free) struct target *target =
		config_build_target(config, join->cluster, cluster.local_node);

	if (target) {
		struct fence_order order = {
			.verb = FENCE_ON, .target = target, .finished = report_unfence_step,
			.devices = target_devices_of_kind(target, FENCE_KIND_STORAGE),
		};

		if (fence_run_wait(&order).result != VCS_FENCE_SUCCESS)
			return VCSCTL_ERROR;
	}
	vcsctl_begin_request(ctl, VCS_CMD_UNFENCE_DONE);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, join->cluster);
	vcs_client_put_u64(ctl->client, VCS_A_INCARNATION, cluster.incarnation);
	return vcsctl_send_request(ctl);
}

int join_run(struct join *join)
{
	const char *error = state_version_check(STATE_DIR);
	int ret = error ? vcsctl_fail(VCSCTL_USAGE, "%s", error) : verify_initial_nodelist(join);
	struct vcsctl *ctl = join->ctl;
	int attempts = 0;

	if (ret)
		return ret;
	add_host_options(join);
	if (join->options.len + join->witness * strlen(WITNESS_OPTION) > VCS_OPTIONS_MAX)
		vcsctl_usage(ctl, "the join options exceed %d characters", VCS_OPTIONS_MAX);
	if (!no_wait_option)
		vcsctl_subscribe(ctl);
	do {
		ret = try_join(join);
		/*
		 * A witness can also run as an ordinary node, which must be fenced after a crash.
		 * It does so if it is already joined that way, or if the modules of the previous
		 * release are still loaded. Any other error recurs, and is reported then.
		 */
		if (ret == JOIN_NO_WITNESS)
			join->witness = false;
	} while (ret == JOIN_NO_WITNESS || (ret == JOIN_AGAIN && ++attempts < JOIN_ATTEMPTS));
	if (ret == JOIN_AGAIN)
		return vcsctl_fail(VCSCTL_ERROR,
				   "join failed: in each of %d attempts, the other nodes continued without this node before it had finished joining; run \"vcsctl check\" to test the network, then try again",
				   attempts);
	if (ret == VCSCTL_TIMEOUT)
		explain_timeout(join);
	if (!ret && !no_wait_option)
		ret = run_unfence_agents(join);
	if (ret)
		return ret;
	struct cluster_info cluster = query_cluster(ctl, join->cluster, NULL);
	json_auto_t *json = record_json(&cluster);

	if (ctl->json)
		vcsctl_print_json(json);
	else
		print_brief_status(ctl, &cluster);
	return VCSCTL_OK;
}

static const char *provider_option, *key_option;
static struct strbuf join_options;

static int join_main(struct vcsctl *ctl)
{
	return join_run(&(struct join){
		.ctl = ctl, .cluster = *ctl->args, .provider = provider_option ?: "cman",
		.key_file = key_option, .options = join_options,
		.seconds = wait_option_seconds(ctl, JOIN_TIMEOUT_S),
	});
}

const struct vcsctl_cmd cmd_cluster_join = {
	.name = "cluster join",
	.args = "CLUSTER [-p PROVIDER] [-o KEY=VALUE,...] [-K FILE] [--wait SECONDS | --no-wait]",
	.summary = "join a cluster using command-line options",
	.about =
"See vcs-cluster.conf(5) for the join options. Example for a three-node cluster:\n"
"  vcsctl cluster join alpha -K /etc/vcs/alpha.key \\\n"
"    -o nodeid=1,peers=1@192.0.2.1+2@192.0.2.2+3@192.0.2.3,wait_for_all=1\n",
	.flags = {
		{ "provider", 'p', "NAME", "membership provider (default: cman)",
		  .text = &provider_option },
		{ "options", 'o', "LIST", "comma-separated key=value options; may be repeated",
		  .list = &join_options },
		{ "key", 'K', "FILE", "cluster key file: 32 bytes or 64 hexadecimal digits",
		  .text = &key_option },
		OPTIONS_JOIN_WAIT,
	},
	.min_args = 1, .max_args = 1, .hint = "specify exactly one cluster to join",
	.main = join_main,
};
