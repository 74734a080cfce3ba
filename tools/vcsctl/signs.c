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
#define WRITE_SCRIPT_TAIL \
	"; do d=/dev/disk/by-uuid/$u; [ -b $d ] && " \
	"dd if=$d of=$d bs=4096 skip=15 seek=15 count=1 iflag=direct oflag=direct " \
	"conv=notrunc,fsync 2>/dev/null && n=$((n + 1)); done; exit $n"

/* GFS2 prints the UUID in upper case and udev in lower case. Returns false if just unmounted. */
static bool script_add_uuid(FILE *script, const char *path)
{
	FILE *file = fopen(path, "re");
	int c;

	if (!file)
		return false;
	fputc(' ', script);
	while (isxdigit(c = fgetc(file)) || c == '-')
		fputc(tolower(c), script);
	fclose(file);
	return true;
}

int liveness_init(struct liveness *liveness, bool disks)
{
	glob_t paths = { 0 };
	char pattern[128];
	size_t len, i;
	FILE *script;

	liveness->healthy_score = disks ? 0 : 1;
	if (!disks)
		return VCSCTL_OK;
	script = open_memstream(&liveness->write_script, &len);
	if (!script)
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/uuid", liveness->conf->cluster);
	glob(pattern, 0, NULL, &paths);
	fputs("n=0; for u in", script);
	for (i = 0; i < paths.gl_pathc; i++)
		liveness->healthy_score += script_add_uuid(script, paths.gl_pathv[i]);
	fputs(WRITE_SCRIPT_TAIL, script);
	globfree(&paths);
	if (fclose(script))
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	if (!liveness->healthy_score || liveness->healthy_score > DISKS_MAX)
		return vcsctl_fail(VCSCTL_ERROR,
				   "testing a storage fence requires 1 to %d GFS2 filesystems of %s to be mounted on this node",
				   DISKS_MAX, liveness->conf->cluster);
	return VCSCTL_OK;
}

static int liveness_measure_writes(const struct liveness *liveness, const int *selected,
				   int *scores)
{
	size_t i;

	puts("checking write access on each node, using ssh");
	for (i = 0; i < liveness->conf->nr_nodes; i++) {
		const struct conf_node *node = &liveness->conf->nodes[i];

		scores[i] = selected[i] ? remote_run(node, node == liveness->self,
						     liveness->write_script) :
					  0;
		if (scores[i] > liveness->healthy_score)
			return vcsctl_fail(VCSCTL_ERROR,
					   "cannot check write access on node %u; root needs passwordless ssh to it, and its disks must respond",
					   node->nodeid);
	}
	return VCSCTL_OK;
}

static int liveness_measure_pings(const struct conf *conf, const int *selected, int *scores)
{
	struct icmp_probe nodes[CONF_NODES_MAX] = { 0 };
	size_t i;
	int err;

	for (i = 0; i < conf->nr_nodes; i++)
		nodes[i].size = selected[i] ? ICMP_PING_BYTES : 0;
	err = icmp_probe_nodes(conf, nodes);
	for (i = 0; i < conf->nr_nodes; i++)
		scores[i] = nodes[i].replied;
	return err ? vcsctl_fail(VCSCTL_ERROR, "cannot ping: %s", strerror(-err)) : VCSCTL_OK;
}

int liveness_measure(const struct liveness *liveness, const int *selected, int *scores)
{
	return liveness->write_script ? liveness_measure_writes(liveness, selected, scores) :
					liveness_measure_pings(liveness->conf, selected, scores);
}

bool liveness_is_restored(const struct liveness *liveness, const struct conf_node *node)
{
	if (liveness->write_script)
		return remote_run(node, false, liveness->write_script) == liveness->healthy_score;
	return icmp_find_reachable(node, 1) > 0;
}
