// SPDX-License-Identifier: GPL-2.0-only
#include <ctype.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include "icmp.h"
#include "remote.h"
#include "signs.h"

#define DISKS_MAX	125	/* the shell reserves higher exit codes */

/*
 * A reservation still lets a fenced node read, so the test must write. GFS2 never uses the first 64
 * KiB of a device; the script rewrites the last block of that area with its own contents.
 */
#define PROBE \
	"; do d=/dev/disk/by-uuid/$u; [ -b $d ] && " \
	"dd if=$d of=$d bs=4096 skip=15 seek=15 count=1 iflag=direct oflag=direct " \
	"conv=notrunc,fsync 2>/dev/null && n=$((n + 1)); done; exit $n"

/* GFS2 prints the UUID in upper case and udev in lower case. Returns false if just unmounted. */
static bool put_uuid(FILE *probe, const char *path)
{
	FILE *file = fopen(path, "re");
	int c;

	if (!file)
		return false;
	fputc(' ', probe);
	while (isxdigit(c = fgetc(file)) || c == '-')
		fputc(tolower(c), probe);
	fclose(file);
	return true;
}

int signs_choose(struct signs *signs, bool disks)
{
	glob_t paths = { 0 };
	char pattern[128];
	size_t len, i;
	FILE *probe;

	signs->all = disks ? 0 : 1;
	if (!disks)
		return VCSCTL_OK;
	probe = open_memstream(&signs->probe, &len);
	if (!probe)
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/uuid", signs->conf->cluster);
	glob(pattern, 0, NULL, &paths);
	fputs("n=0; for u in", probe);
	for (i = 0; i < paths.gl_pathc; i++)
		signs->all += put_uuid(probe, paths.gl_pathv[i]);
	fputs(PROBE, probe);
	globfree(&paths);
	if (fclose(probe))
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	if (!signs->all || signs->all > DISKS_MAX)
		return vcsctl_fail(VCSCTL_ERROR,
				   "testing a storage fence requires 1 to %d GFS2 filesystems of %s to be mounted on this node",
				   DISKS_MAX, signs->conf->cluster);
	return VCSCTL_OK;
}

static int count_disks(const struct signs *signs, const int *asked, int *found)
{
	size_t i;

	puts("checking write access on each node, using ssh");
	for (i = 0; i < signs->conf->nr_nodes; i++) {
		const struct conf_node *node = &signs->conf->nodes[i];

		found[i] = asked[i] ? remote_run(node, node == signs->self, signs->probe) : 0;
		if (found[i] > signs->all)
			return vcsctl_fail(VCSCTL_ERROR,
					   "cannot check write access on node %u; root needs passwordless ssh to it, and its disks must respond",
					   node->nodeid);
	}
	return VCSCTL_OK;
}

static int count_pings(const struct conf *conf, const int *asked, int *found)
{
	struct icmp_node nodes[CONF_NODES_MAX] = { 0 };
	size_t i;
	int err;

	for (i = 0; i < conf->nr_nodes; i++)
		nodes[i].size = asked[i] ? ICMP_PING_BYTES : 0;
	err = icmp_ask(conf, nodes);
	for (i = 0; i < conf->nr_nodes; i++)
		found[i] = nodes[i].answers;
	return err ? vcsctl_fail(VCSCTL_ERROR, "cannot ping: %s", strerror(-err)) : VCSCTL_OK;
}

int signs_count(const struct signs *signs, const int *asked, int *found)
{
	return signs->probe ? count_disks(signs, asked, found) :
			      count_pings(signs->conf, asked, found);
}

bool signs_are_back(const struct signs *signs, const struct conf_node *node)
{
	if (signs->probe)
		return remote_run(node, false, signs->probe) == signs->all;
	return icmp_find_reachable(node, 1) > 0;
}
