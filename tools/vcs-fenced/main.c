// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-fenced: executes the kernel's fence requests by running fence agents. The daemon must work on
 * an overloaded node, so it runs at high priority with locked memory, exempt from the OOM killer.
 */
#include <err.h>
#include <fcntl.h>
#include <getopt.h>
#include <glob.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <syslog.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include "lib/sys/daemon.h"
#include "lib/fence/agent.h"
#include "lib/sys/ini_file.h"
#include "lib/sys/log.h"
#include "lib/cluster/node_label.h"
#include "lib/sys/text.h"
#include "fenced.h"

#define DEFAULT_CONFIG "/etc/vcs/fence.conf"

enum { EXIT_USAGE = 2 };

static struct fenced fenced;
static struct watch signals;

static const char usage_text[] = "usage: vcs-fenced [-f] [-c FILE]\n"
"       vcs-fenced -t|-n [-c FILE] [NODE]\n"
"\n"
"Runs fence agents on behalf of the Virtual Cluster Switch.\n"
"\n"
"  -c, --config FILE     configuration file; default " DEFAULT_CONFIG "\n"
"  -f, --foreground      do not detach, and log to standard error\n"
"  -t, --test            check the file, query each fence device, and exit;\n"
"                        with a NODE name or ID, query only its devices\n"
"  -n, --validate        like -t, but contact no fence device\n"
"  -h, --help            print this help\n";

/*
 * vcs-fenced -t: queries each fence device and prints the result. The test covers the nodes in
 * fence.conf, and any other nodes in the cluster configuration files of the same directory.
 */

struct test_targets {
	const struct config *config;
	const char *dir;	/* directory of fence.conf and the cluster files */
	/* Name or ID of the node to test, or NULL to test all nodes. */
	const char *node;
	struct target **targets;
	size_t nr;
	const struct target *validated;	/* the target that validate_target() is checking */
	bool incomplete;	/* a cluster file has a syntax error */
	bool failed;		/* a device has failed its query */
};

static void read_node_name(const struct test_targets *list, const char *cluster, uint32_t nodeid,
			   char *name)
{
	if (!cluster && list->config->nr_clusters == 1)
		cluster = list->config->clusters[0];
	node_name_read(list->dir, cluster, nodeid, name);
}

/*
 * Returns true if @list selects all nodes, or selects node @nodeid by ID or by name. As in vcsctl,
 * a name is not case-sensitive, and may be given without the domain.
 */
static bool node_is_selected(const struct test_targets *list, const char *cluster, uint32_t nodeid)
{
	char name[NODE_NAME_SIZE];
	uint32_t number;
	size_t len;

	if (!list->node || text_parse_u32(list->node, nodeid, nodeid, &number))
		return true;
	read_node_name(list, cluster, nodeid, name);
	len = strlen(list->node);
	return len && !strncasecmp(name, list->node, len) && (!name[len] || name[len] == '.');
}

static void print_device_status(void *arg, const struct device_status *status)
{
	const struct target *target = status->target;
	const struct device *device = status->device;
	struct test_targets *list = arg;
	char name[NODE_NAME_SIZE];
	const char *line;

	read_node_name(list, target->cluster, target->nodeid, name);
	printf(*name ? "%s (ID " : "%snode ", name);
	if (target->cluster)
		printf("%s/", target->cluster);
	printf("%u%s: ", target->nodeid, *name ? ")" : "");
	if (device->name)
		printf("level %u: %s: ", device->level, device->name);
	printf("%s: %s\n", device->agent, status->text);
	for (line = status->details; *line; line += strlen(line) + 1)
		printf("  agent output: %s\n", line);
	fflush(stdout);
	list->failed |= !status->ok;
}

static void print_invalid_device(void *arg, const struct fence_step *step)
{
	struct test_targets *list = arg;

	print_device_status(list, &(struct device_status){
		.target = list->validated, .device = step->device, .text = step->text,
		.details = step->details,
	});
}

static void validate_target(struct test_targets *list, const struct target *target)
{
	char text[CONFIG_ERROR_MAX];

	list->validated = target;
	if (target->duplicate_nodeid) {
		snprintf(text, sizeof(text), CONFIG_MSG_DUPLICATE,
			 format_node_section(target->duplicate_nodeid,
					     target->duplicate_name).text);
		print_invalid_device(list, &(struct fence_step){
			.device = target->devices, .text = text, .details = "",
		});
	}
	fence_run_wait(&(struct fence_order){
		.verb = FENCE_VALIDATE_DISKS, .target = target, .devices = ALL_DEVICES,
		.finished = print_invalid_device, .arg = list,
	});
}

static void add_test_target(struct test_targets *list, const char *cluster, uint32_t nodeid)
{
	struct target *target;

	if (!node_is_selected(list, cluster, nodeid))
		return;
	target = config_build_target(list->config, cluster, nodeid);
	if (!target)
		return;
	if (target->duplicate_nodeid)
		read_node_name(list, cluster, target->duplicate_nodeid, target->duplicate_name);
	list->targets = reallocarray(list->targets, list->nr + 1, sizeof(*list->targets));
	if (!list->targets)
		errx(1, "out of memory");
	list->targets[list->nr++] = target;
}

struct cluster_file {
	/* This field must be first, so that the parser callback can cast it to this struct. */
	struct ini_file ini;
	struct test_targets *list;
	char cluster[VCS_NAME_MAX + 1];
};

static int on_cluster_file_section(struct ini_file *ini, const char *section)
{
	struct cluster_file *file = (struct cluster_file *)ini;
	const struct config *config = file->list->config;
	uint32_t nodeid = ini_file_section_nodeid(section);

	if (nodeid && !config_find_section(config, file->cluster, nodeid) &&
	    !config_find_section(config, NULL, nodeid))
		add_test_target(file->list, file->cluster, nodeid);
	return 0;
}

/* Adds each node that is in the cluster file @path but has no section in fence.conf. */
static void add_test_targets_from_file(struct test_targets *list, const char *path)
{
	struct cluster_file file = {
		.ini.name = path,
		.ini.sections = "[cluster] and [node N]",
		.ini.on_section = on_cluster_file_section,
		.list = list,
	};
	const char *name = strrchr(path, '/') + 1;

	snprintf(file.cluster, sizeof(file.cluster), "%.*s", (int)(strlen(name) - strlen(".conf")),
		 name);
	if (!config_serves_cluster(list->config, file.cluster))
		return;
	file.ini.file = fopen(path, "re");
	if (!file.ini.file)
		return;
	if (ini_file_read(&file.ini)) {
		warnx("%s; some nodes in this file might be skipped", file.ini.error);
		list->incomplete = true;
	}
	fclose(file.ini.file);
}

static void add_test_targets_from_dir(struct test_targets *list)
{
	char pattern[PATH_MAX];
	glob_t files;
	size_t i;

	snprintf(pattern, sizeof(pattern), "%s/*.conf", list->dir);
	if (glob(pattern, 0, NULL, &files))
		return;
	for (i = 0; i < files.gl_pathc; i++)
		add_test_targets_from_file(list, files.gl_pathv[i]);
	globfree(&files);
}

/* Warns if the [default] device would be unable to fence a node that has no [node N] section. */
static void warn_if_default_device_unusable(const struct config *config)
{
	struct target *target = config_build_target(config, NULL, 0);
	struct target *other = config_build_target(config, NULL, UINT32_MAX);

	if (target && !other)
		printf("other nodes: %s\n",
		       "cannot be fenced until they have a [node N] section that sets plug");
	target_free(target);
	target_free(other);
}

static int test_devices(const char *path, const struct config *config, const char *node,
			bool offline)
{
	char *dir = strndupa(path, strrchr(path, '/') - path);
	struct test_targets list = { .config = config, .dir = dir, .node = node };
	size_t i;

	for (i = 0; i < config->nr_nodes; i++)
		add_test_target(&list, config->nodes[i].cluster, config->nodes[i].nodeid);
	add_test_targets_from_dir(&list);
	if (offline) {
		for (i = 0; i < list.nr; i++)
			validate_target(&list, list.targets[i]);
	} else {
		fence_query_devices(list.targets, list.nr, print_device_status, &list);
	}
	if (!node && !offline)
		warn_if_default_device_unusable(config);
	if (!list.nr && node)
		warnx("no devices were tested: %s has no device for node \"%s\"", path, node);
	else if (!list.nr)
		warnx("no devices were tested: neither %s nor a cluster file lists a node",
		      path);
	for (i = 0; i < list.nr; i++)
		target_free(list.targets[i]);
	free(list.targets);
	return list.failed || (!offline && (!list.nr || list.incomplete));
}

/* Opens /dev/null on any closed fd 0-2, because starting an agent redirects those fds. */
static void open_standard_fds(void)
{
	int fd;

	do {
		fd = open("/dev/null", O_RDWR);
	} while (fd >= 0 && fd <= 2);
	if (fd < 0)
		err(1, "/dev/null");
	close(fd);
}

static void on_signal(struct watch *watch)
{
	struct signalfd_siginfo info;

	if (read(watch->fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo == SIGHUP)
		fenced_reload(&fenced);
	else
		loop_stop(fenced.loop);
}

static int run_daemon(bool foreground)
{
	daemon_init("vcs-fenced", foreground);
	daemon_protect_from_starvation();
	fenced_log_config_warnings(&fenced);
	fenced.loop = loop_new();
	loop_watch(fenced.loop, &signals, daemon_open_signalfd(true), on_signal);
	if (netlink_start(&fenced))
		return 1;
	device_monitor_start(&fenced);
	sd_notify(0, "READY=1");
	loop_run(fenced.loop);
	sd_notify(0, "STOPPING=1");
	device_monitor_stop();
	netlink_stop(&fenced);
	watch_close(&signals);
	loop_free(fenced.loop);
	config_free(fenced.config);
	return 0;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "config", required_argument, NULL, 'c' },
		{ "foreground", no_argument, NULL, 'f' },
		{ "test", no_argument, NULL, 't' },
		{ "validate", no_argument, NULL, 'n' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 }
	};
	const char *path = DEFAULT_CONFIG, *node = NULL;
	char error[CONFIG_ERROR_MAX];
	bool foreground = false, test = false, offline = false;
	int c;

	open_standard_fds();
	/* Reset SIGCHLD: if it were inherited as ignored, agent exit statuses would be lost. */
	signal(SIGCHLD, SIG_DFL);
	while ((c = getopt_long(argc, argv, "c:ftnh", options, NULL)) != -1) {
		switch (c) {
		case 'c':
			path = optarg;
			break;
		case 'f':
			foreground = true;
			break;
		case 'n':
		case 't':
			test = true;
			offline = c == 'n';
			break;
		case 'h':
			fputs(usage_text, stdout);
			return 0;
		default:
			fputs(usage_text, stderr);
			return EXIT_USAGE;
		}
	}
	if (test && optind < argc)
		node = argv[optind++];
	if (optind < argc) {
		fprintf(stderr, "vcs-fenced: unexpected argument \"%s\"\n%s",
			argv[optind], usage_text);
		return EXIT_USAGE;
	}
	/* Make the path absolute, because the daemon rereads the file after chdir("/"). */
	fenced.path = make_absolute_path(path);
	fenced.config = config_load(fenced.path, error);
	if (!fenced.config)
		errx(1, "%s; see vcs-fence.conf(5)", error);
	if (!test)
		return run_daemon(foreground);
	if (fenced.config->readable_by_others)
		warnx("%s: " CONFIG_MSG_READABLE, fenced.path);
	return test_devices(fenced.path, fenced.config, node, offline);
}
