// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-fenced -t and -n: query or validate each fence device, and print the result. The test covers
 * the nodes in fence.conf, and any other nodes in the cluster files of the same directory.
 */
#include <err.h>
#include "lib/cluster/node_label.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "lib/sys/text.h"
#include "fenced.h"

struct test_targets {
	const struct config *config;
	const char *dir;	/* directory of fence.conf and the cluster files */
	const char *node;	/* name or ID of the node to test, or NULL for all */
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

/* As in vcsctl, a name is not case-sensitive, and may be given without the domain. */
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

	read_node_name(list, target->cluster, target->nodeid, name);
	printf(*name ? "%s (ID " : "%snode ", name);
	if (target->cluster)
		printf("%s/", target->cluster);
	printf("%u%s: ", target->nodeid, *name ? ")" : "");
	if (device->name)
		printf("level %u: %s: ", device->level, device->name);
	printf("%s: %s\n", device->agent, status->text);
	for (const char *line = status->details; *line; line += strlen(line) + 1)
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
	list->validated = target;
	if (target->duplicate_nodeid) {
		autofree char *text = format(CONFIG_MSG_DUPLICATE,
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
	struct target *target = node_is_selected(list, cluster, nodeid) ?
				config_build_target(list->config, cluster, nodeid) : NULL;

	if (!target)
		return;
	if (target->duplicate_nodeid)
		read_node_name(list, cluster, target->duplicate_nodeid, target->duplicate_name);
	*array_add(list->targets, list->nr) = target;
}

/* conf_read() would refuse the other files of the directory, so only the sections are read. */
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
	auto_release(fclose) FILE *stream = fopen(path, "re");
	struct cluster_file file = {
		.ini.name = path,
		.ini.file = stream,
		.ini.sections = "[cluster] and [node N]",
		.ini.on_section = on_cluster_file_section,
		.list = list,
	};
	const char *name = basename(path);

	snprintf(file.cluster, sizeof(file.cluster), "%.*s", (int)(strlen(name) - strlen(".conf")),
		 name);
	if (stream && config_serves_cluster(list->config, file.cluster) &&
	    ini_file_read(&file.ini)) {
		warnx("%s; some nodes in this file might be skipped", file.ini.error);
		list->incomplete = true;
	}
}

static void warn_if_default_device_unusable(const struct config *config)
{
	auto_release(target_free) struct target *target = config_build_target(config, NULL, 0);
	auto_release(target_free) struct target *other =
		config_build_target(config, NULL, UINT32_MAX);

	if (target && !other)
		printf("other nodes: %s\n",
		       "cannot be fenced until they have a [node N] section that sets plug");
}

int test_devices(const struct fenced *f, const char *node, bool offline)
{
	const char *dir = strndupa(f->path, strrchr(f->path, '/') - f->path);
	struct test_targets list = { .config = f->config, .dir = dir, .node = node };

	if (f->config->readable_by_others)
		warnx("%s: " CONFIG_MSG_READABLE, f->path);
	for_each_in(section, f->config->nodes, f->config->nr_nodes)
		add_test_target(&list, section->cluster, section->nodeid);
	for_each_file(path, "%s/*.conf", dir)
		add_test_targets_from_file(&list, path);
	if (offline) {
		for_each_in(target, list.targets, list.nr)
			validate_target(&list, *target);
	} else {
		fence_query_devices(list.targets, list.nr, print_device_status, &list);
	}
	if (!node && !offline)
		warn_if_default_device_unusable(f->config);
	if (!list.nr && node)
		warnx("no devices were tested: %s has no device for node \"%s\"", f->path, node);
	else if (!list.nr)
		warnx("no devices were tested: neither %s nor a cluster file lists a node",
		      f->path);
	for_each_in(target, list.targets, list.nr)
		target_free(*target);
	free(list.targets);
	return list.failed || (!offline && (!list.nr || list.incomplete));
}
