// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl status: collect the data that summary.c prints. The command must work while the cluster is
 * stalled, so it never accesses a cluster filesystem, and waits only briefly for a daemon.
 */
#include <errno.h>
#include <glob.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "../../../include/vcs_join_rules.h"
#include "lib/fence/conf.h"
#include "lib/sys/file.h"
#include "lib/cluster/guestd_client.h"
#include "lib/sys/text.h"
#include "vcsctl/guest.h"
#include "vcsctl/module.h"
#include "vcsctl/node_name.h"
#include "vcsctl/nodelist/nodelist.h"
#include "summary.h"

#define GUESTD_TIMEOUT_S	2

void walk_unfence_states(struct vcsctl *ctl, const json_t *cluster, unfence_method_fn report,
			 void *arg)
{
	struct vcs_error e;
	json_t *methods = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE_METHOD,
					  vcs_json_str(cluster, "cluster"), &e);
	char line[VCS_TEXT_MAX + 64];
	const json_t *method;
	size_t i;

	json_array_foreach(methods, i, method) {
		const char *state = vcs_json_str(method, "unfence_state");
		const char *text = vcs_json_str(method, "text");

		if (!strcmp(state, "none"))
			continue;
		snprintf(line, sizeof(line), "%s: %sunfenced%s%s", vcs_json_str(method, "method"),
			 strcmp(state, "pending") ? "" : "not ", *text ? ": " : "", text);
		report(arg, state, line);
	}
	json_decref(methods);
	if (vcs_json_true(cluster, "agent_unfence_pending"))
		report(arg, "pending",
		       "agent: not unfenced; run \"vcsctl cluster up\" to unfence this node");
}

bool fence_daemon_is_running(void)
{
	bool running = false;
	char name[16];
	struct stat st;
	glob_t names;
	size_t i;

	if (glob("/proc/[0-9]*/comm", 0, NULL, &names))
		return false;
	/* Require the process to be owned by root, because any user can choose a process name. */
	for (i = 0; i < names.gl_pathc; i++)
		running |= file_read_line(name, sizeof(name), "%s", names.gl_pathv[i]) &&
			!strcmp(name, "vcs-fenced") &&
			!stat(dirname(names.gl_pathv[i]), &st) && !st.st_uid;
	globfree(&names);
	return running;
}

static enum fence_daemon_state fence_daemon_state(void)
{
	if (fence_daemon_is_running())
		return FENCE_DAEMON_RUNNING;
	if (access("/proc/1/comm", R_OK))
		return FENCE_DAEMON_UNKNOWN;
	return access(CONF_DIR "/fence.conf", F_OK) && errno == ENOENT ? FENCE_DAEMON_UNCONFIGURED :
									 FENCE_DAEMON_STOPPED;
}

/*
 * Returns the column at which to wrap lines. For a pipe or file, the default is 0 (no wrapping), so
 * that grep sees whole lines.
 */
static unsigned int output_width(void)
{
	struct winsize size;
	uint32_t columns;

	if (text_parse_u32(getenv("COLUMNS") ?: "", 1, UINT16_MAX, &columns))
		return columns;
	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) ? 0 : size.ws_col;
}

void vcsctl_print_brief_status(struct vcsctl *ctl, json_t *cluster)
{
	summary_print_brief(&(struct summary){
		.ctl = ctl, .cluster = cluster, .waited_ms = -1, .width = output_width(),
		.out = stdout,
	});
}

static bool cluster_is_configured(const char *name)
{
	char path[sizeof(CONF_DIR) + VCS_NAME_MAX + 8];

	if (conf_name_is_reserved(name) || !vcs_cluster_name_is_valid(name))
		return false;
	snprintf(path, sizeof(path), CONF_DIR "/%s.conf", name);
	return !access(path, F_OK);
}

static int64_t count_present_votes(const json_t *nodes)
{
	const json_t *node;
	int64_t votes = 0;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (node_is_online(node))
			votes += vcs_json_int(node, "votes");
	return votes;
}

static void summary_collect_guests(struct summary *s, const json_t *listeners)
{
	const json_t *listener;
	size_t i;

	json_array_foreach(listeners, i, listener) {
		if (strcmp(vcs_json_str(listener, "listener"), GUESTD_GROUP))
			continue;
		s->guest_list = guestd_request_guest_list(GUESTD_TIMEOUT_S);
		s->guest_errno = s->guest_list ? 0 : errno;
		add_host_names_to_guest_list(s->ctl, s->guest_list);
	}
}

/*
 * Whether a fence is pending, or this node is joining or inquorate. In these states, the cluster
 * may be waiting for a missing node.
 */
static bool cluster_may_wait_for_missing_node(const struct summary *s)
{
	const json_t *fence;
	size_t i;

	json_array_foreach(s->fences, i, fence)
		if (fence_is_pending(fence))
			return true;
	return cluster_in_state(s->cluster, "joining") || is_inquorate_member(s->cluster);
}

static bool nodelist_change_is_unfinished(struct vcsctl *ctl, const char *cluster)
{
	struct nodelist nodelist;
	bool unfinished = !nodelist_get(ctl, cluster, &nodelist) &&
			  nodelist_change_in_progress(&nodelist);

	nodelist_free(&nodelist);
	return unfinished;
}

/* Add derived fields, such as "filesystems", to @cluster. Print the status unless --json is set. */
static void status_collect_and_print(struct vcsctl *ctl, json_t *cluster, bool verbose)
{
	const char *name = vcs_json_str(cluster, "cluster");
	struct summary s = {
		.ctl = ctl, .cluster = cluster, .verbose = verbose, .width = output_width(),
		.unprivileged = geteuid(),
		.out = stdout, .configured = cluster_is_configured(name),
	};
	struct vcs_error e;
	json_t *listeners;

	listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER, name, &e);
	s.log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, name, &e);
	s.fences = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE, name, &e);
	s.fence_methods = vcsctl_try_dump(ctl, VCS_CMD_GET_FENCE_METHOD, name, &e);
	s.nodes = nodes_collect(ctl, cluster, s.log, s.fences);
	stall_refine_wait_cause(ctl, cluster);
	add_node_name_to_json(ctl, name, cluster, "local_node", "name");
	if (cluster_in_state(cluster, "member"))
		json_object_set_new(cluster, "present_votes",
				    json_integer(count_present_votes(s.nodes)));
	json_object_set_new(cluster, "filesystems", filesystems_collect(ctl, cluster, listeners));
	cluster_add_unfixed_modules(cluster);
	cluster_add_dlm_state(cluster);
	if (!ctl->json) {
		s.waited_ms = stall_age_ms(ctl, cluster);
		s.fence_daemon = fence_daemon_state();
		summary_collect_guests(&s, listeners);
		if (cluster_may_wait_for_missing_node(&s)) {
			nodes_ping_missing(s.nodes);
			s.change_unfinished = nodelist_change_is_unfinished(ctl, name);
		}
		summary_print(&s);
	}
	json_decref(s.guest_list);
	json_decref(s.nodes);
	json_decref(s.fence_methods);
	json_decref(s.fences);
	json_decref(s.log);
	json_decref(listeners);
}

static void print_unjoined_cluster(const char *name, bool module_missing)
{
	struct summary s = {
		.cluster = json_pack("{s:s, s:s}", "cluster", name, "state", STATE_NOT_JOINED),
		.configured = true, .module_missing = module_missing,
		.width = output_width(), .out = stdout,
	};

	summary_print(&s);
	json_decref(s.cluster);
}

/* Print the configured clusters that are not in @clusters. Returns true if there are any. */
static bool print_unjoined_clusters(const json_t *clusters)
{
	bool module_missing = !clusters && !*module_installed_version(), found = false;
	glob_t files;
	char *name;

	if (glob(CONF_DIR "/*.conf", 0, NULL, &files))
		return false;
	for (size_t i = 0; i < files.gl_pathc; i++) {
		name = basename(files.gl_pathv[i]);
		*strrchr(name, '.') = '\0';
		if (!cluster_is_configured(name) || clusters_contain(clusters, name))
			continue;
		print_unjoined_cluster(name, module_missing);
		found = true;
	}
	globfree(&files);
	return found;
}

static bool cluster_is_healthy(const json_t *cluster)
{
	return cluster_in_state(cluster, "member") && vcs_json_true(cluster, "quorate");
}

static int status_show_one(struct vcsctl *ctl, const char *name, bool verbose)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool healthy;

	if (!cluster && e.err == ENOENT && !ctl->json && cluster_is_configured(name)) {
		print_unjoined_cluster(name, false);
		return VCSCTL_UNKNOWN;
	}
	if (!cluster)
		return vcsctl_fail_error(&e);
	status_collect_and_print(ctl, cluster, verbose);
	if (ctl->json)
		vcsctl_print_json(cluster);
	healthy = cluster_is_healthy(cluster);
	json_decref(cluster);
	return healthy ? VCSCTL_OK : VCSCTL_INQUORATE;
}

static int status_show_all(struct vcsctl *ctl, bool verbose)
{
	json_t *clusters, *ended, *cluster;
	struct vcs_error e;
	size_t i;
	int ret;

	clusters = vcsctl_try_dump(ctl, VCS_CMD_GET_CLUSTER, NULL, &e);
	if (!clusters) {
		if (e.err == ENOPROTOOPT && !ctl->json)
			print_unjoined_clusters(NULL);
		fflush(stdout);
		return vcsctl_fail_error(&e);
	}
	ret = json_array_size(clusters) ? VCSCTL_OK : VCSCTL_UNKNOWN;
	ended = vcsctl_dump_left_clusters(ctl);
	json_array_extend(clusters, ended);
	json_decref(ended);
	json_array_foreach(clusters, i, cluster) {
		status_collect_and_print(ctl, cluster, verbose);
		if (!cluster_is_healthy(cluster) && !cluster_in_state(cluster, "left"))
			ret = VCSCTL_INQUORATE;
	}
	if (ctl->json)
		vcsctl_print_json(clusters);
	else if (!print_unjoined_clusters(clusters) && !json_array_size(clusters))
		puts("this node is not in any cluster, and " CONF_DIR " has no configuration;\n"
		     "to create a cluster, see \"vcsctl help cluster create\"");
	json_decref(clusters);
	return ret;
}

/* A cluster that cannot fence looks healthy until a node fails, so do not exit with 0. */
static int fail_if_fence_conf_is_invalid(void)
{
	static const char path[] = CONF_DIR "/fence.conf";
	char error[CONFIG_ERROR_MAX] = "";
	struct config *config = access(path, R_OK) ? NULL : config_load(path, error);

	if (config || !*error)
		file_read_line(error, sizeof(error), FENCE_CONF_ERROR_FILE);
	config_free(config);
	fflush(stdout);
	return *error ? vcsctl_fail(VCSCTL_ERROR, "fencing is NOT ready: %s", error) : VCSCTL_OK;
}

static int status_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "verbose", no_argument, NULL, 'v' },
		{ 0 }
	};
	bool verbose = false;
	int ret, fencing;

	while (vcsctl_getopt(ctl, argc, argv, "v", options) != -1)
		verbose = true;
	vcsctl_reject_extra_args(ctl, argc, argv, 1);
	ret = optind < argc ? status_show_one(ctl, argv[optind], verbose) :
			      status_show_all(ctl, verbose);
	fencing = fail_if_fence_conf_is_invalid();
	return ret ?: fencing;
}

const struct vcsctl_cmd cmd_status = {
	.name = "status",
	.args = "[CLUSTER] [-v]",
	.summary = "show quorum, nodes, fencing, filesystems and guests",
	.options =
"Also shows what this node is waiting for, and what to do next.\n"
"Exits with status 6 unless this node is a quorate member of each cluster, and\n"
"with status 3 if it has joined no cluster.\n"
"Without CLUSTER, clusters that this node has left are listed too, but do not\n"
"affect the exit status.\n"
"\n"
"  -v, --verbose         do not shorten lists; also show the provider, the\n"
"                        cluster UUID, this node's incarnation (an ID that\n"
"                        changes whenever it rejoins) and the membership view\n",
	.run = status_main,
};
