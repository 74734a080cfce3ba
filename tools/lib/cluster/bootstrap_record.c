// SPDX-License-Identifier: GPL-2.0-only
/* The file has one line with the boot ID, followed by one line "ID ADDRESS" for each node. */
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include "lib/sys/array.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "bootstrap_record.h"

#define BOOT_ID_PATH	"/proc/sys/kernel/random/boot_id"
#define LINE_SIZE	64

struct record {
	char boot_id[LINE_SIZE];
	size_t nr;
	struct cluster_node nodes[VCS_NODELIST_MAX_NODES];
};

/*
 * Returns the first of @nodes that @list lacks, or NULL. Where both have an address, it must be the
 * same: an absent node is fenced by its ID, so if that ID had moved to another address, the former
 * host could keep running unfenced.
 */
static const struct cluster_node *find_missing(const struct cluster_node *nodes, size_t nr,
					       const struct cluster_node *list, size_t nr_listed)
{
	for_each_in(node, nodes, nr) {
		const struct cluster_node *listed = node_find(list, nr_listed, node->nodeid);

		if (!listed || (listed->links->family && node->links->family &&
				!link_addr_equal(listed->links, node->links)))
			return node;
	}
	return NULL;
}

static bool record_parse(FILE *file, struct record *record)
{
	char line[LINE_SIZE];

	if (!fgets(record->boot_id, LINE_SIZE, file) || !strchr(record->boot_id, '\n'))
		return false;
	*strchr(record->boot_id, '\n') = '\0';
	while (record->nr < ARRAY_SIZE(record->nodes) && fgets(line, sizeof(line), file)) {
		struct cluster_node *node = &record->nodes[record->nr++];
		char address[INET6_ADDRSTRLEN] = "";

		if (!strchr(line, '\n') || sscanf(line, "%u %45s", &node->nodeid, address) < 1 ||
		    (*address && !link_addr_parse(node->links, address)))
			return false;
	}
	return record->nr && !ferror(file);
}

/* Returns false if the file is damaged or unreadable. A missing file gives an empty record. */
static bool record_read(const char *cluster, struct record *record)
{
	autofree char *path = format(BOOTSTRAP_RECORD_PATH, cluster);
	auto_release(fclose) FILE *file = fopen(path, "re");

	*record = (struct record){};
	return file ? record_parse(file, record) : errno == ENOENT;
}

bool bootstrap_record_update(const char *cluster, const struct cluster_node *nodes, size_t nr)
{
	autofree char *path = format(BOOTSTRAP_RECORD_PATH, cluster);
	struct record record;
	DEFINE_STRBUF(text);

	if (record_read(cluster, &record) && !find_missing(nodes, nr, record.nodes, record.nr))
		return true;
	file_read_line(record.boot_id, LINE_SIZE, BOOT_ID_PATH);
	strbuf_add(&text, "%s\n", record.boot_id);
	for_each_in(node, nodes, nr)
		strbuf_add(&text, "%u %s\n", node->nodeid, link_addr_format(node->links).text);
	mkdir(BOOTSTRAP_RECORD_DIR, 0755);
	autoclose int dir = open(BOOTSTRAP_RECORD_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	/*
	 * vcsctl and several runs of vcs-dlmd may write through the same temporary file, so lock
	 * the directory. The directory itself may be new, so sync its parent too.
	 */
	return dir >= 0 && !flock(dir, LOCK_EX) && !file_replace(path, text.text, text.len) &&
	       file_sync(BOOTSTRAP_RECORD_DIR "/..");
}

bool bootstrap_record_predates_boot(const char *cluster, const struct cluster_node *nodes,
				    size_t nr)
{
	char boot_id[LINE_SIZE];
	struct record record;

	file_read_line(boot_id, sizeof(boot_id), BOOT_ID_PATH);
	return record_read(cluster, &record) && !find_missing(nodes, nr, record.nodes, record.nr) &&
	       strcmp(record.boot_id, boot_id);
}

enum bootstrap_result bootstrap_record_check(const char *cluster, const struct cluster_node *nodes,
					     size_t nr, struct cluster_node *omitted)
{
	struct record record;

	if (!record_read(cluster, &record))
		return BOOTSTRAP_RECORD_DAMAGED;
	const struct cluster_node *missing = find_missing(record.nodes, record.nr, nodes, nr);

	if (!missing)
		return BOOTSTRAP_OK;
	*omitted = *missing;
	return BOOTSTRAP_NODE_OMITTED;
}
