// SPDX-License-Identifier: GPL-2.0-only
/* Probes of the shared disks and the fence devices. */
#include <sys/sysmacros.h>
#include "lib/disk/device_mapper.h"
#include "lib/disk/paths.h"
#include "lib/disk/reserved_disks.h"
#include "lib/fence/agent.h"
#include "lib/fence/distrust.h"
#include "lib/fence/record.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "inspect.h"

/* Logical volumes and the partitions of a multipath device list their devices in slaves/. */
static void find_multipaths(struct inspection *in, const char *filesystem, const char *device)
{
	autofree char *dir = realpath(device, NULL);
	char uuid[DM_UUID_LEN], name[DM_NAME_LEN];

	if (!dir)
		return;
	file_read_line(uuid, sizeof(uuid), "%s/dm/uuid", dir);
	if (strncmp(uuid, MAP_UUID_PREFIX, strlen(MAP_UUID_PREFIX))) {
		for_each_file(slave, "%s/slaves/*", dir)
			find_multipaths(in, filesystem, slave);
		return;
	}
	struct multipath_probe *map = list_add(in->multipaths);
	struct dm_target table;

	file_read_line(name, sizeof(name), "%s/dm/name", dir);
	map->error = dm_query_target(name, DM_QUERY_TABLE, &table);
	/* multipathd implements each form of no_path_retry with this feature. */
	map->queues = !map->error && strstr(table.text, " queue_if_no_path ");
	text_sanitize(name);
	map->name = copy_string(name);
	map->filesystem = filesystem;
}

void inspect_disks(const struct snapshot *s)
{
	char reason[DISK_REASON_MAX];

	for_each(fs, s->filesystems) {
		if (!fs->device)
			continue;
		if (!device_uses_only_cluster_disks(s->name, fs->device, reason))
			*list_add(s->inspection->uncovered_disks) = copy_string(reason);
		autofree char *dir = format("/sys/dev/block/%u:%u", major(fs->device),
					    minor(fs->device));

		find_multipaths(s->inspection, fs->name, dir);
	}
}

void inspect_reservations(const struct snapshot *s)
{
	for_each(peer, s->inspection->peers)
		if (find_method(s->methods, RESERVE_METHOD))
			*list_add(s->inspection->reservations) = (struct device_probe){
				.nodeid = peer->node->nodeid,
				.last_test = reserve_test_last_pass_time(s->name,
									 peer->node->nodeid),
			};
}

/* Returns why the agents of a node cannot run, or NULL. */
static const char *find_setup_error(const struct target *target, uint32_t nodeid, const char *path)
{
	char reason[400];

	if (!target)
		return format("%s has no section [node %u], so that node has no fence device; add the section",
			      path, nodeid);
	for_each_in(device, target->devices, target->nr_devices) {
		if (access(device->agent, X_OK))
			return format("cannot execute fence agent %s; install fence-agents, or correct %s",
				      device->agent, path);
		if (!device_files_writable_only_by_root(device, reason, sizeof(reason)))
			return copy_string(reason);
	}
	return NULL;
}

static void add_device_status(void *arg, const struct device_status *status)
{
	const struct snapshot *s = arg;
	uint32_t nodeid = status->target->nodeid;

	*list_add(s->inspection->devices) = (struct device_probe){
		.nodeid = nodeid,
		.name = status->device->name,
		.text = copy_string(status->text),
		.is_ok = status->ok,
		.is_distrusted = distrust_lookup(s->name, nodeid, status->device),
		.can_be_tested = fence_test_applies_to(status->device),
		.last_test = fence_test_last_pass_time(s->name, nodeid, status->device),
	};
}

void inspect_fence_devices(const struct snapshot *s)
{
	const struct config *config = s->fence_conf.config;
	autofree struct target **targets = NULL;
	struct inspection *in = s->inspection;
	size_t nr = 0;

	in->has_other_clusters = conf_has_other_clusters(&s->conf);
	if (!config || !config_serves_cluster(config, s->name))
		return;
	for_each(peer, in->peers) {
		uint32_t nodeid = peer->node->nodeid;

		if (config_is_witness(config, s->name, nodeid))
			continue;
		struct target *target = config_build_target(config, s->name, nodeid);
		const char *error = find_setup_error(target, nodeid, s->fence_conf.path);

		if (error) {
			*list_add(in->devices) =
				(struct device_probe){ .nodeid = nodeid, .setup_error = error };
			continue;
		}
		if (conf_node(&s->conf, target->duplicate_nodeid))
			strcpy(target->duplicate_name,
			       conf_node(&s->conf, target->duplicate_nodeid)->name);
		*array_add(targets, nr) = target;
	}
	fence_query_devices(targets, nr, add_device_status, (void *)s);
}
