// SPDX-License-Identifier: GPL-2.0-only
/* The record of a cluster's nodes: a line with the boot ID, and a line "ID ADDRESS" per node. */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include "bootstrap_record.h"
#include "file.h"

#define BOOT_ID_PATH	"/proc/sys/kernel/random/boot_id"
#define BOOT_ID_MAX	64

struct record {
	char boot_id[BOOT_ID_MAX];
	struct bootstrap_nodes list;
};

void bootstrap_nodes_add(struct bootstrap_nodes *list, uint32_t nodeid, const char *address)
{
	if (list->nr == VCS_NODELIST_MAX_NODES)
		return;
	list->nodes[list->nr].nodeid = nodeid;
	snprintf(list->nodes[list->nr++].address, INET6_ADDRSTRLEN, "%s", address);
}

static FILE *record_open(const char *cluster, const char *mode)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), BOOTSTRAP_RECORD_PATH, cluster);
	return fopen(path, mode);
}

/* A missing file gives an empty record. An incomplete last line is ignored. */
static void record_read(const char *cluster, struct record *record)
{
	char line[128], address[INET6_ADDRSTRLEN];
	FILE *file = record_open(cluster, "re");
	uint32_t nodeid;

	*record = (struct record){ 0 };
	if (!file)
		return;
	if (fgets(record->boot_id, sizeof(record->boot_id), file))
		record->boot_id[strcspn(record->boot_id, "\n")] = '\0';
	while (fgets(line, sizeof(line), file))
		if (strchr(line, '\n') && sscanf(line, "%u %45s", &nodeid, address) == 2)
			bootstrap_nodes_add(&record->list, nodeid, address);
	fclose(file);
}

static bool list_has_node(const struct bootstrap_nodes *list, const struct bootstrap_node *node)
{
	const struct bootstrap_node *other;

	for (other = list->nodes; other < list->nodes + list->nr; other++)
		if (other->nodeid == node->nodeid && !strcmp(other->address, node->address))
			return true;
	return false;
}

static bool list_has_id_or_address(const struct bootstrap_nodes *list,
				   const struct bootstrap_node *node)
{
	const struct bootstrap_node *other;

	for (other = list->nodes; other < list->nodes + list->nr; other++)
		if (other->nodeid == node->nodeid || !strcmp(other->address, node->address))
			return true;
	return false;
}

static bool record_has_all_nodes(const struct record *record, const struct bootstrap_nodes *list)
{
	size_t i;

	for (i = 0; i < list->nr; i++)
		if (!list_has_node(&record->list, &list->nodes[i]))
			return false;
	return true;
}

bool bootstrap_record_update(const char *cluster, const struct bootstrap_nodes *list)
{
	struct record record;
	FILE *file;
	bool ok;
	size_t i;

	record_read(cluster, &record);
	if (record_has_all_nodes(&record, list))
		return true;
	file_read_line(record.boot_id, sizeof(record.boot_id), BOOT_ID_PATH);
	mkdir("/var/lib/vcs", 0755);
	file = record_open(cluster, "we");
	if (!file)
		return false;
	ok = fprintf(file, "%s\n", record.boot_id) >= 0;
	for (i = 0; ok && i < list->nr; i++)
		ok = fprintf(file, "%u %s\n", list->nodes[i].nodeid, list->nodes[i].address) >= 0;
	return !fclose(file) && ok;
}

bool bootstrap_record_predates_boot(const char *cluster, const struct bootstrap_nodes *list)
{
	char boot_id[BOOT_ID_MAX];
	struct record record;

	record_read(cluster, &record);
	file_read_line(boot_id, sizeof(boot_id), BOOT_ID_PATH);
	return record_has_all_nodes(&record, list) && strcmp(record.boot_id, boot_id);
}

bool bootstrap_record_find_omitted(const char *cluster, const struct bootstrap_nodes *list,
				   struct bootstrap_node *omitted)
{
	struct record record;
	size_t i;

	record_read(cluster, &record);
	for (i = 0; i < record.list.nr; i++) {
		*omitted = record.list.nodes[i];
		if (!list_has_id_or_address(list, omitted))
			return true;
	}
	return false;
}
