// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl cluster up: join a cluster using its configuration file. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include "lib/sys/daemon.h"
#include "lib/cluster/record_dirs.h"
#include "lib/cluster/state_version.h"
#include "vcsctl/check/exchange.h"
#include "vcsctl/config/join_check.h"
#include "vcsctl/nodelist/store.h"
#include "vcsctl/probe.h"
#include "join.h"

/*
 * Bootstrap tracking. A new cluster does not form until all nodes are up; otherwise it would fence
 * a node that is still being installed. Once all nodes have been members at the same time, the list
 * of nodes is saved in a file, the bootstrap record. From this host's next boot on, a majority is
 * then enough to form the cluster.
 *
 * If the bootstrap record is missing or lacks a node, the join waits for all nodes. Safety does not
 * depend on this wait: absent nodes are always fenced before any I/O starts.
 */

static bool all_nodes_joined_in_earlier_boot(const struct conf *conf)
{
	struct bootstrap_nodes list = conf_to_bootstrap_nodes(conf);

	return bootstrap_record_predates_boot(conf->cluster, &list);
}

static void save_bootstrap_record_if_all_joined(const struct conf *conf, const json_t *cluster)
{
	struct bootstrap_nodes list = conf_to_bootstrap_nodes(conf);

	if ((size_t)vcs_json_int(cluster, "nr_members") == conf->nr_nodes &&
	    !bootstrap_record_update(conf->cluster, &list))
		fprintf(stderr,
			BOOTSTRAP_RECORD_PATH
			": %m; cannot save the list of cluster members, so the next boot will wait for all nodes to join\n",
			conf->cluster);
}

/*
 * Fail if @conf omits a former member. Skip this check if NAME.nodelist exists, as it does after
 * "vcsctl node remove", because that file overrides @conf.
 */
static int check_conf_lists_former_members(const struct conf *conf)
{
	struct bootstrap_nodes list = conf_to_bootstrap_nodes(conf);

	if (!access(conf->nodelist_path, F_OK))
		return VCSCTL_OK;
	return check_no_former_member_is_omitted(conf->cluster, conf->path, &list);
}

/*
 * With --foreground, which vcs@.service uses, the process runs until this node leaves or is
 * evicted; systemd can then restart the service to rejoin. During the join, each cluster log entry
 * is printed and also shown as the unit status. The process also stores each new nodelist, and
 * responds to the configuration queries and DLM port probes that "vcsctl check" sends from other
 * nodes.
 */

/* Interval for polling the cluster state, which is only a fallback for lost events. */
#define SERVICE_POLL_S	60

static void service_set_status(const char *status, const char *reason)
{
	char text[512];

	snprintf(text, sizeof(text), "%s%s%s", status, *reason ? ": " : "", reason);
	sd_notifyf(0, "STATUS=%s", text);
}

static void service_on_join_log_entry(const json_t *event)
{
	const char *text = vcs_json_str(event, "text");

	fprintf(stderr, "%s\n", text);
	service_set_status("joining", text);
}

/*
 * Update the systemd unit status. Returns an exit code once this node has left or has been evicted,
 * and -1 until then.
 */
static int service_on_cluster_update(const json_t *update, const void *arg)
{
	const char *state = vcs_json_str(update, "state");
	const char *reason = cluster_state_reason(update);
	int64_t error = vcs_json_int(update, "error");
	const struct join_request *join = arg;
	const char *cluster = join->cluster;

	if (!strcmp(state, "evicted"))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this node is no longer a member (evicted): %s; see \"vcsctl log %s\" for the cause. Before the node can rejoin, the services and filesystems shown by \"vcsctl listener list %s\" must stop",
				   cluster, reason, cluster, cluster);
	/* A requested leave is a success even if the other members did not acknowledge it. */
	if (!strcmp(state, "left") && (!error || error == -ETIMEDOUT)) {
		printf("%s: this node has left%s%s\n", cluster,
		       error ? ": " : "", error ? reason : "");
		return VCSCTL_OK;
	}
	if (!strcmp(state, "left"))
		return vcsctl_fail(VCSCTL_ERROR, "%s: this node is no longer a member: %s",
				   cluster, reason);
	if (join->conf && join->conf->nr_nodes)
		save_bootstrap_record_if_all_joined(join->conf, update);
	if (*state && strcmp(state, "member"))
		service_set_status(state, reason);
	else if (json_object_get(update, "quorate"))
		service_set_status(vcs_json_true(update, "quorate") ?
				   "member, quorate" : "member, NOT quorate", reason);
	return -1;
}

/*
 * Try to leave after this node was removed from the nodelist (safety.rst, T3). The leave fails
 * while local filesystems or services use the cluster, so the caller retries.
 */
static void service_try_leave_after_removal(struct vcsctl *ctl, const char *cluster)
{
	static bool logged;

	if (!logged)
		fprintf(stderr,
			"%s: this node was removed from the nodelist, and will leave once its own cluster filesystems are unmounted and its cluster services have stopped\n",
			cluster);
	logged = true;
	service_set_status("removed",
			   "unmount the cluster filesystems so that this node can leave");
	vcsctl_begin_request(ctl, VCS_CMD_LEAVE);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	vcs_client_call(ctl->client, NULL, NULL);
}

static bool service_store_nodelist(struct vcsctl *ctl, const void *arg)
{
	const struct join_request *join = arg;
	enum store_result result = store_nodelist_if_new(ctl, join->conf);

	if (result == STORE_FAILED)
		service_set_status("cannot store the nodelist", get_last_store_error());
	if (result == STORE_REMOVED)
		service_try_leave_after_removal(ctl, join->cluster);
	return result != STORE_DONE;
}

static int service_leave_cluster(struct vcsctl *ctl, const char *cluster)
{
	sd_notify(0, "STOPPING=1\nSTATUS=leaving");
	return vcsctl_leave(ctl, cluster);
}

/*
 * Fail if another process is running the service for @cluster. Two processes would overwrite each
 * other's temporary files when they store a nodelist, and stopping either would leave the cluster.
 *
 * The lock is held until the process exits. Like a cluster name, it is specific to a network
 * namespace. If the lock file cannot be created, join anyway: the cluster may need this node.
 */
static int service_lock_instance(const char *cluster)
{
	char path[sizeof(RUN_DIR) + VCS_NAME_MAX + 32];
	struct flock lock = { .l_type = F_WRLCK };
	struct stat netns = {};
	int fd;

	stat("/proc/self/ns/net", &netns);
	snprintf(path, sizeof(path), RUN_DIR "/%s.%ju.lock", cluster, (uintmax_t)netns.st_ino);
	mkdir(RUN_DIR, 0755);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0 && !fcntl(fd, F_SETLK, &lock))
		return VCSCTL_OK;
	if (fd >= 0 && errno == EAGAIN)
		return vcsctl_fail(VCSCTL_ERROR,
				   "\"vcsctl cluster up --foreground\" is already running for %s on this host; see \"systemctl status vcs@%s\", or omit --foreground to wait for quorum",
				   cluster, cluster);
	fprintf(stderr,
		"vcsctl: warning: cannot lock %s, so a second instance would not be detected: %m\n",
		path);
	return VCSCTL_OK;
}

static int service_run(struct vcsctl *ctl, struct join_request *join, const struct conf_node *self)
{
	const struct vcsctl_wait_spec spec = {
		.cluster = join->cluster,
		.check = service_on_cluster_update,
		.arg = join,
		.on_wakeup = join->conf->nr_nodes ? service_store_nodelist : NULL,
		.poll_s = SERVICE_POLL_S,
		.signals = daemon_open_signalfd(false),
		.check_first = true,
	};
	int ret = service_lock_instance(join->cluster);

	if (ret)
		return ret;
	join->seconds = 0;
	join->signals = spec.signals;
	join->on_log = service_on_join_log_entry;
	join->adopt_existing = true;
	join->on_wakeup = spec.on_wakeup;
	setvbuf(stdout, NULL, _IOLBF, 0);
	digest_start_responder(join->conf, self ? self->nodeid : 0);
	ret = join_run(ctl, join);
	if (!ret) {
		dlm_probe_start_responder(join->cluster);
		sd_notify(0, "READY=1");
		ret = vcsctl_wait(ctl, &spec);
	}
	return ret == VCSCTL_SIGNALLED ? service_leave_cluster(ctl, join->cluster) : ret;
}

enum { OPT_WAIT = 256, OPT_NO_WAIT, OPT_FOREGROUND };

static void join_request_init_from_conf(const struct vcsctl *ctl, struct join_request *join,
					struct conf *conf, const struct conf_node *self)
{
	char option[sizeof("disks=") + VCS_OPTIONS_MAX];
	size_t i;

	join->cluster = conf->cluster;
	join->provider = conf->provider;
	join->conf = conf;
	if (!conf->no_key)
		join->key_file = conf->key_path;
	if (self) {
		snprintf(option, sizeof(option), "nodeid=%u", self->nodeid);
		join_add_options(ctl, join, option);
		join->witness = !conf->disks && conf_node_is_witness(conf, self->nodeid);
	}
	for (i = 0; i < conf->nr_options; i++)
		join_add_options(ctl, join, conf->options[i].text);
	if (conf->disks) {
		snprintf(option, sizeof(option), "disks=%s", conf->disks);
		join_add_options(ctl, join, option);
	}
	if (conf->nr_nodes > 2 && !join_has_option(join, "wait_for_all") &&
	    !all_nodes_joined_in_earlier_boot(conf))
		join_add_options(ctl, join, "wait_for_all=1");
}

static int up_load_conf_and_join(struct vcsctl *ctl, struct join_request *join, const char *name,
				 bool foreground)
{
	const char *error = state_version_check(STATE_DIR);
	const struct conf_node *self = NULL;
	struct conf conf;
	int ret;

	if (error)
		return vcsctl_fail(VCSCTL_USAGE, "%s", error);

	conf_locate(&conf, name);
	ret = conf_load(&conf) ?: conf_check_joinable(&conf);
	if (!ret && conf.nr_nodes) {
		self = conf_local_node(&conf);
		ret = !self ? VCSCTL_ERROR :
		      check_conf_lists_former_members(&conf) ?: check_and_save_nodeid(&conf, self);
	}
	if (!ret) {
		join_request_init_from_conf(ctl, join, &conf, self);
		ret = foreground ? service_run(ctl, join, self) : join_run(ctl, join);
	}
	conf_free(&conf);
	return ret;
}

static int up_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, OPT_FOREGROUND },
		{ "wait", required_argument, NULL, OPT_WAIT },
		{ "no-wait", no_argument, NULL, OPT_NO_WAIT },
		{ 0 }
	};
	struct join_request join = { .wait = true, .seconds = JOIN_TIMEOUT_S };
	bool foreground = false;
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "", options)) != -1) {
		if (c == OPT_FOREGROUND)
			foreground = true;
		else if (c == OPT_NO_WAIT)
			join.wait = false;
		else
			join.seconds = vcsctl_parse_number(ctl,
							   "number of seconds",
							   optarg, 0, 86400);
	}
	vcsctl_reject_extra_args(ctl, argc, argv, 1);
	return up_load_conf_and_join(ctl, &join, argv[optind], foreground);
}

const struct vcsctl_cmd cmd_cluster_up = {
	.name = "cluster up",
	.args = "[CLUSTER] [--foreground | --wait SECONDS | --no-wait]",
	.summary = "join the cluster configured in /etc/vcs/CLUSTER.conf",
	.options =
"CLUSTER may also be the path of a NAME.conf file, with NAME.key in the same\n"
"directory.\n"
"\n"
"      --foreground      keep running while this node is a member, and leave on\n"
"                        SIGTERM; used by vcs@.service\n"
"      --wait SECONDS    time to wait for quorate membership (default: 90;\n"
"                        0 for no limit)\n"
"      --no-wait         return as soon as the kernel has accepted the request\n",
	.run = up_main,
};
