// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reads and writes the bootstrap record; bootstrap_record.h explains its purpose. The file has one
 * line with the boot ID, followed by one line "ID ADDRESS" for each node.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "bootstrap_record.h"
#include "lib/sys/file.h"

#define BOOT_ID_PATH	"/proc/sys/kernel/random/boot_id"
#define BOOT_ID_MAX	64
#define NODE_LINE_MAX	64

struct record {
	char boot_id[BOOT_ID_MAX];
	struct bootstrap_nodes list;
};

void bootstrap_nodes_add(struct bootstrap_nodes *list, uint32_t nodeid, const char *address)
{
	struct bootstrap_node *node = &list->nodes[list->nr];
	struct in6_addr addr;

	if (list->nr == VCS_NODELIST_MAX_NODES)
		return;
	list->nr++;
	node->nodeid = nodeid;
	/* Normalize an IPv6 address, because addresses are compared as text. */
	if (inet_pton(AF_INET6, address, &addr) == 1)
		inet_ntop(AF_INET6, &addr, node->address, sizeof(node->address));
	else
		snprintf(node->address, sizeof(node->address), "%s", address);
}

/*
 * Returns true if @list has a node with the same ID and address as @node. If either address is
 * empty, only the IDs are compared. If an ID is listed twice, the first entry is used.
 *
 * The address matters because an absent node is fenced by its ID. If that ID had moved to another
 * address, the former host could keep running unfenced.
 */
static bool list_has_node(const struct bootstrap_nodes *list, const struct bootstrap_node *node)
{
	const struct bootstrap_node *other;

	for (other = list->nodes; other < list->nodes + list->nr; other++)
		if (other->nodeid == node->nodeid)
			return !*other->address || !*node->address ||
			       !strcmp(other->address, node->address);
	return false;
}

/* Returns the first of @nodes that is not in @list, or NULL. */
static const struct bootstrap_node *find_node_missing_from_list(const struct bootstrap_nodes *list,
								const struct bootstrap_nodes *nodes)
{
	const struct bootstrap_node *node;

	for (node = nodes->nodes; node < nodes->nodes + nodes->nr; node++)
		if (!list_has_node(list, node))
			return node;
	return NULL;
}

static bool bootstrap_record_parse(FILE *file, struct record *record)
{
	char line[NODE_LINE_MAX], address[INET6_ADDRSTRLEN];
	uint32_t nodeid;

	if (!fgets(record->boot_id, sizeof(record->boot_id), file) ||
	    !strchr(record->boot_id, '\n'))
		return false;
	*strchr(record->boot_id, '\n') = '\0';
	while (fgets(line, sizeof(line), file)) {
		*address = '\0';
		if (!strchr(line, '\n') || sscanf(line, "%u %45s", &nodeid, address) < 1)
			return false;
		bootstrap_nodes_add(&record->list, nodeid, address);
	}
	return record->list.nr && !ferror(file);
}

/* Returns false if the file is damaged or unreadable. A missing file gives an empty record. */
static bool bootstrap_record_read(const char *cluster, struct record *record)
{
	char path[PATH_MAX];
	FILE *file;
	bool valid;

	*record = (struct record){ 0 };
	snprintf(path, sizeof(path), BOOTSTRAP_RECORD_PATH, cluster);
	file = fopen(path, "re");
	if (!file)
		return errno == ENOENT;
	valid = bootstrap_record_parse(file, record);
	fclose(file);
	return valid;
}

static bool bootstrap_record_write(const char *cluster, const struct bootstrap_nodes *list)
{
	char path[PATH_MAX], boot_id[BOOT_ID_MAX];
	char text[BOOT_ID_MAX + VCS_NODELIST_MAX_NODES * NODE_LINE_MAX];
	const struct bootstrap_node *node;
	size_t len;

	file_read_line(boot_id, sizeof(boot_id), BOOT_ID_PATH);
	len = sprintf(text, "%s\n", boot_id);
	for (node = list->nodes; node < list->nodes + list->nr; node++)
		len += sprintf(text + len, "%u %s\n", node->nodeid, node->address);
	snprintf(path, sizeof(path), BOOTSTRAP_RECORD_PATH, cluster);
	/* The directory itself may be new, so sync its parent too. */
	return !file_replace(path, text, len) && file_sync(BOOTSTRAP_RECORD_DIR "/..");
}

bool bootstrap_record_update(const char *cluster, const struct bootstrap_nodes *list)
{
	struct record record;
	bool written;
	int dir;

	if (bootstrap_record_read(cluster, &record) &&
	    !find_node_missing_from_list(&record.list, list))
		return true;
	mkdir(BOOTSTRAP_RECORD_DIR, 0755);
	dir = open(BOOTSTRAP_RECORD_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0)
		return false;
	/*
	 * vcsctl and several runs of vcs-dlmd may write the record concurrently, through the same
	 * temporary file, so lock the directory.
	 */
	written = !flock(dir, LOCK_EX) && bootstrap_record_write(cluster, list);
	close(dir);
	return written;
}

bool bootstrap_record_predates_boot(const char *cluster, const struct bootstrap_nodes *list)
{
	char boot_id[BOOT_ID_MAX];
	struct record record;

	file_read_line(boot_id, sizeof(boot_id), BOOT_ID_PATH);
	return bootstrap_record_read(cluster, &record) &&
	       !find_node_missing_from_list(&record.list, list) &&
	       strcmp(record.boot_id, boot_id);
}

enum bootstrap_result bootstrap_record_check(const char *cluster,
					     const struct bootstrap_nodes *list,
					     struct bootstrap_node *omitted)
{
	const struct bootstrap_node *missing;
	struct record record;

	if (!bootstrap_record_read(cluster, &record))
		return BOOTSTRAP_RECORD_DAMAGED;
	missing = find_node_missing_from_list(list, &record.list);
	if (!missing)
		return BOOTSTRAP_OK;
	*omitted = *missing;
	return BOOTSTRAP_NODE_OMITTED;
}
