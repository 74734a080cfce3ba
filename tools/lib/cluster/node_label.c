// SPDX-License-Identifier: GPL-2.0-only
/* Looks up node names in the configuration files. The names are only for display. */
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "conf.h"
#include "corosync_conf.h"
#include "node_label.h"

static void take_corosync_name(void *arg, const struct corosync_node *section)
{
	struct cluster_node *node = arg;

	if (section->nodeid == node->nodeid && *section->name)
		snprintf(node->name, sizeof(node->name), "%s", section->name);
}

void node_name_read(const char *dir, const char *cluster, uint32_t nodeid,
		    char name[NODE_NAME_SIZE])
{
	struct cluster_node node = { .nodeid = nodeid };
	size_t nr_files = 0;

	for_each_file(path, "%s/%s.conf", dir, cluster ?: "*") {
		DEFINE_CONF(conf);

		if (!conf_init(&conf, path))
			continue;
		nr_files++;
		if (!conf_read(&conf) && conf_node(&conf, nodeid))
			node = *conf_node(&conf, nodeid);
	}
	/* With vcs_cman, corosync.conf is left over from a migration, and its IDs may differ. */
	if (!nr_files && !file_exists("/sys/module/vcs_cman")) {
		auto_release(fclose) FILE *file = fopen(COROSYNC_CONF_PATH, "re");

		if (file)
			corosync_conf_walk_nodes(file, take_corosync_name, &node);
	}
	strcpy(name, nr_files > 1 ? "" : node.name);
	text_sanitize(name);
}
