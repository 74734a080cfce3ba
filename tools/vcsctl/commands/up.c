// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl cluster up: join a cluster using its configuration file. With --foreground, which
 * vcs@.service uses, the process runs until this node leaves or is evicted; systemd can then
 * restart it to rejoin.
 */
#include <systemd/sd-daemon.h>
#include "lib/cluster/bootstrap_record.h"
#include "lib/cluster/state_version.h"
#include "commands.h"
#include "join.h"
#include "leave.h"

static bool foreground_option;

static int check_still_member(const struct cluster_info *cluster, const void *service)
{
	const char *name = cluster->name, *reason = cluster_reason(cluster);

	if (cluster->state == VCS_CLUSTER_EVICTED)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this node is no longer a member (evicted): %s; see \"vcsctl log %s\" for the cause. Before the node can rejoin, the services and filesystems shown by \"vcsctl listener list %s\" must stop",
				   name, reason, name, name);
	if (cluster->state == VCS_CLUSTER_LEFT) {
		/* A requested leave is a success even if the others did not acknowledge it. */
		if (cluster->error && cluster->error != -ETIMEDOUT)
			return vcsctl_fail(VCSCTL_ERROR, "%s: this node is no longer a member: %s",
					   name, reason);
		printf("%s: this node has left%s%s\n", name, cluster->error ? ": " : "",
		       cluster->error ? reason : "");
		return VCSCTL_OK;
	}
	service_note_members(service, cluster->nr_members);
	if (cluster->state != VCS_CLUSTER_MEMBER)
		service_set_status(cluster_state_name(cluster), reason);
	else if (cluster->has[VCS_A_QUORATE])
		service_set_status(cluster->quorate ? "member, quorate" : "member, NOT quorate",
				   reason);
	return WATCH_CONTINUE;
}

static int run_service(struct join join, uint32_t local)
{
	struct service service;

	join.service = &service;
	join.seconds = 0;
	no_wait_option = false;
	int ret = conf_report(join.conf, service_start(&service, join.conf, local)) ?:
		  join_run(&join);

	if (!ret) {
		sd_notify(0, "READY=1");
		ret = cluster_watch_run(join.ctl, &(struct cluster_watch){
			.cluster = join.cluster, .check = check_still_member, .arg = &service,
			.service = &service, .check_first = true,
		});
	}
	if (ret != WATCH_SIGNALLED)
		return ret;
	sd_notify(0, "STOPPING=1\nSTATUS=leaving");
	return vcsctl_leave(join.ctl, join.cluster);
}

/* Identify this host among the nodes of @conf, and check that it may join with them. */
static int add_local_node(struct join *join, uint32_t *local)
{
	const struct conf *conf = join->conf;
	const struct cluster_node *self = conf_local_node(conf);
	int ret = self ? VCSCTL_OK : VCSCTL_ERROR;

	/* NAME.nodelist, which exists after "vcsctl node remove", overrides the nodes of @conf. */
	if (!ret && access(conf->nodelist_path, F_OK))
		ret = check_no_former_member_is_omitted(conf->cluster, conf->path, conf->nodes,
							conf->nr_nodes);
	if (ret)
		return ret;
	*local = self->nodeid;
	join_add_option(join, "nodeid=%u", self->nodeid);
	join->witness = !conf->disks && conf_node_is_witness(conf, self->nodeid);
	return check_and_save_nodeid(conf, self);
}

static int up_main(struct vcsctl *ctl)
{
	const char *error = state_version_check(STATE_DIR);
	DEFINE_CONF(conf);
	struct join join = {
		.ctl = ctl, .conf = &conf, .cluster = conf.cluster, .provider = conf.provider,
		.seconds = wait_option_seconds(ctl, JOIN_TIMEOUT_S),
	};
	uint32_t local = 0;

	if (error)
		return vcsctl_fail(VCSCTL_USAGE, "%s", error);
	conf_locate(&conf, ctl->cluster);
	int ret = conf_load(&conf) ?: conf_check_joinable(&conf) ?:
		  conf.nr_nodes ? add_local_node(&join, &local) : VCSCTL_OK;

	if (ret)
		return ret;
	join.key_file = conf.no_key ? NULL : conf.key_path;
	conf_for_each_option(option, &conf)
		join_add_option(&join, "%s", option->text);
	if (conf.disks)
		join_add_option(&join, "disks=%s", conf.disks);
	/* See service_note_members(). */
	if (conf.nr_nodes > 2 && !conf_option(&conf, "wait_for_all") &&
	    !bootstrap_record_predates_boot(conf.cluster, conf.nodes, conf.nr_nodes))
		join_add_option(&join, "wait_for_all=1");
	return foreground_option ? run_service(join, local) : join_run(&join);
}

const struct vcsctl_cmd cmd_cluster_up = {
	.name = "cluster up",
	.args = "[CLUSTER] [--foreground | --wait SECONDS | --no-wait]",
	.summary = "join the cluster configured in /etc/vcs/CLUSTER.conf",
	.about =
"CLUSTER may also be the path of a NAME.conf file, with NAME.key in the same\n"
"directory.\n",
	.flags = {
		{ "foreground", .flag = &foreground_option,
		  .help = "keep running while this node is a member, and leave on\n"
			  "SIGTERM; used by vcs@.service" },
		OPTIONS_JOIN_WAIT,
	},
	.cluster = CLUSTER_OPTIONAL,
	.main = up_main,
};
