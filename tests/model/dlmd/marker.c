// SPDX-License-Identifier: GPL-2.0-only
/*
 * The disk of each filesystem has one copy, such as a snapshot, which a node may mount by mistake.
 * vcs-dlmd distinguishes the copy from the original by writing a marker to the disk. In the model,
 * the copy has its own marker but shares the original's blocks and journals. This file replaces
 * disk_marker.c.
 */
#include <errno.h>
#include <sys/sysmacros.h>
#include "vcs-dlmd/disk_marker.h"
#include "dlmd.h"

static struct disk_marker markers[LOCKSPACES][2];	/* of the original and of the copy */
static bool copy_was_used[LOCKSPACES];

static struct disk_marker *marker_on_device(dev_t device)
{
	return &markers[minor(device)][current_node()->gfs2[minor(device)].on_copy];
}

static void wait_for_disk(void)
{
	task_random_delay();
	if (random_chance(20))
		task_sleep(random_below(2 * SECOND));
}

bool disk_marker_read(dev_t device, struct disk_marker *marker)
{
	const struct disk_marker *value = marker_on_device(device);

	wait_for_disk();
	*marker = *value;
	wait_for_disk();
	return true;
}

const char *disk_marker_write(dev_t device, uint64_t recovery_seq, uint32_t position)
{
	struct disk_marker *value = marker_on_device(device);

	wait_for_disk();
	value->recovery_seq = recovery_seq;
	value->position = position;
	value->random++;
	wait_for_disk();
	return NULL;
}

void marker_record_copy_use(const struct gfs2 *fs)
{
	copy_was_used[fs->number] |= fs->on_copy;
}

/*
 * The original and the copy must never be mounted at the same time (safety.rst, D4). Also check
 * that vcs-dlmd reports a copy only if some node has really tried to mount one.
 */
void marker_check_mount_result(const struct gfs2 *fs)
{
	const struct node *node;

	if (fs->error == -EMEDIUMTYPE && !copy_was_used[fs->number])
		model_fail("%s: mount on node %u refused as a copy, but no copy was used",
			   ls_names[fs->number], fs->node->nodeid);
	model_cover("refused copy", fs->error == -EMEDIUMTYPE);
	if (fs->error)
		return;
	for_each_node(node) {
		const struct gfs2 *other = &node->gfs2[fs->number];

		if (node->host->on && !node->host->isolated && other->on_copy != fs->on_copy &&
		    other->joined && (other->state == MOUNTING || other->state == MOUNTED))
			model_fail("%s: nodes %u and %u have mounted different disks",
				   ls_names[fs->number], fs->node->nodeid, node->nodeid);
	}
}
