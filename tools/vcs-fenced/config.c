// SPDX-License-Identifier: GPL-2.0-only
/*
 * Loads fence.conf. The file is reread for every fence request, because an outdated copy could
 * power off the wrong machine, and "vcsctl check" validates only the file on disk.
 */
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/file.h"
#include "lib/log.h"
#include "fenced.h"

/* Logs the errors in @section now, so that they can be fixed before a node has to be fenced. */
static void log_config_errors(const struct fenced *f, const struct section *section, char *last)
{
	struct target *target = config_build_target(f->config, section->cluster, section->nodeid);
	char reason[CONFIG_ERROR_MAX];
	size_t i;

	if (target && target->duplicate_nodeid)
		log_text(LOG_ERR, "node %u cannot be fenced: " CONFIG_MSG_DUPLICATE,
			 target->nodeid, format_node_section(target->duplicate_nodeid, NULL).text);
	for (i = 0; target && i < target->nr_devices; i++) {
		if (device_files_writable_only_by_root(&target->devices[i], reason,
						       sizeof(reason)) ||
		    !strcmp(reason, last))
			continue;
		log_text(LOG_ERR, "%s will not be run: %s", target->devices[i].agent, reason);
		strcpy(last, reason);
	}
	target_free(target);
}

void fenced_log_config_warnings(const struct fenced *f)
{
	char last[CONFIG_ERROR_MAX] = "";	/* last reason logged, to suppress repeats */
	size_t i;

	if (f->config->readable_by_others)
		log_text(LOG_WARNING, "%s: " CONFIG_MSG_READABLE, f->path);
	if (f->config->cycle_ignored)
		log_text(LOG_WARNING, "%s: " CONFIG_MSG_CYCLE, f->path);
	for (i = 0; i < f->config->nr_nodes; i++)
		log_config_errors(f, &f->config->nodes[i], last);
	log_config_errors(f, &f->config->defaults, last);
}

bool fenced_load_config(struct fenced *f)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(f->path, error);

	if (!config) {
		log_text(LOG_ERR, "%s; this node cannot fence until the file is corrected", error);
		return false;
	}
	config_free(f->config);
	f->config = config;
	return true;
}

struct target *fenced_load_target(const struct fenced *f, const char *cluster, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(f->path, error);
	struct target *target = NULL;

	if (config && config_serves_cluster(config, cluster))
		target = config_build_target(config, cluster, nodeid);
	config_free(config);
	return target;
}

uint32_t cluster_attr_read_u32(const char *cluster, const char *attr)
{
	char text[16];

	file_read_line(text, sizeof(text), "/sys/cluster/%s/%s", cluster, attr);
	return strtoul(text, NULL, 10);
}

bool local_node_is_witness(const struct fenced *f, const char *cluster)
{
	return config_is_witness(f->config, cluster, cluster_attr_read_u32(cluster, "local_node"));
}
