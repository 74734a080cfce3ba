// SPDX-License-Identifier: GPL-2.0-only
/*
 * Bootstrap tracking. Until all nodes have been members at the same time, the cluster forms only
 * with every node present, because a node that is still being installed would otherwise be fenced.
 * From the next boot on, a majority is enough.
 *
 * /var/lib/vcs/NAME.bootstrapped records the boot ID and the nodes of that first complete
 * membership. If the file is missing or lacks a node, the join waits for all nodes. This affects
 * only availability: absent nodes are always fenced before any I/O starts.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include "lib/file.h"
#include "complete.h"

#define STATE_DIR	"/var/lib/vcs"
#define BOOT_ID		"/proc/sys/kernel/random/boot_id"

static FILE *bootstrap_file_open(const struct conf *conf, const char *mode)
{
	char path[sizeof(STATE_DIR) + VCS_NAME_MAX + 16];

	snprintf(path, sizeof(path), STATE_DIR "/%s.bootstrapped", conf->cluster);
	return fopen(path, mode);
}

static const char *bootstrap_node_line(const struct conf_node *node)
{
	static char line[INET6_ADDRSTRLEN + 16];
	char address[INET6_ADDRSTRLEN];

	snprintf(line, sizeof(line), "\n%u %s\n", node->nodeid,
		 conf_format_address(node->family, &node->addr, address, sizeof(address)));
	return line;
}

/* Read the recorded boot ID into @boot. Returns false unless the file lists every node. */
static bool bootstrap_file_read(const struct conf *conf, char *boot, size_t size)
{
	FILE *file = bootstrap_file_open(conf, "re");
	size_t capacity = 0, i;
	char *text = NULL;
	bool has_all;

	if (!file)
		return false;
	has_all = getdelim(&text, &capacity, '\0', file) > 0;
	for (i = 0; has_all && i < conf->nr_nodes; i++)
		has_all = strstr(text, bootstrap_node_line(&conf->nodes[i]));
	if (has_all)
		snprintf(boot, size, "%.*s", (int)strcspn(text, "\n"), text);
	fclose(file);
	free(text);
	return has_all;
}

bool bootstrap_is_complete(const struct conf *conf)
{
	char now[64], recorded[64];

	file_read_line(now, sizeof(now), BOOT_ID);
	return bootstrap_file_read(conf, recorded, sizeof(recorded)) && strcmp(recorded, now);
}

void bootstrap_record(const struct conf *conf, const json_t *cluster)
{
	char boot[64];
	FILE *file;
	bool ok;
	size_t i;

	if ((size_t)vcs_json_int(cluster, "nr_members") != conf->nr_nodes ||
	    bootstrap_file_read(conf, boot, sizeof(boot)))
		return;
	file_read_line(boot, sizeof(boot), BOOT_ID);
	mkdir(STATE_DIR, 0755);
	file = bootstrap_file_open(conf, "we");
	ok = file && fprintf(file, "%s\n", boot) >= 0;
	for (i = 0; ok && i < conf->nr_nodes; i++)
		fputs(bootstrap_node_line(&conf->nodes[i]) + 1, file);
	if (file)
		ok &= !fclose(file);
	if (!ok)
		fprintf(stderr,
			STATE_DIR "/%s.bootstrapped: %s; the next boot will wait for all nodes\n",
			conf->cluster, strerror(errno));
}
