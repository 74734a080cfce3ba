// SPDX-License-Identifier: GPL-2.0-only
/*
 * Journal replay on the simulated GFS2. Replaces gfs2_replay.c, replay_monitor.c and
 * tools/lib/gfs2_*.c.
 */
#include <sys/sysmacros.h>
#include "lib/gfs2_layout.h"
#include "vcs-dlmd/gfs2_replay.h"
#include "vcs-dlmd/replay_monitor.h"
#include "dlmd.h"

uint32_t replay_failure_rate;

bool disk_open(struct disk *disk, dev_t device, bool writes)
{
	disk->fd = minor(device);
	return device;
}

bool disk_find_path(char path[DISK_PATH_MAX], dev_t device)
{
	return false;
}

void disk_close(struct disk *disk)
{
}

const char *layout_read(struct layout *layout, struct disk *disk)
{
	task_random_delay();
	layout->unreadable = random_chance(libvcs_failure_rate);
	layout->nr_journals = gfs2_nr_journals(&current_node()->gfs2[disk->fd]);
	return layout->unreadable ? "the superblock cannot be read" : NULL;
}

const char *gfs2_replay_unused_journals(struct disk *disk, uint64_t used,
					struct replay_stats *replayed)
{
	*replayed = (struct replay_stats){ 0 };
	if (current_node()->gfs2[disk->fd].daemon_cannot_write ||
	    random_chance(replay_failure_rate)) {
		model_cover("failed journal recovery by the daemon", 1);
		return "disk write failed";
	}
	if (random_chance(200))
		task_sleep(15 * SECOND);
	model_cover("journal recovery by the daemon", 1);
	gfs2_replay_journals_not_in_use(&current_node()->gfs2[disk->fd], used);
	return NULL;
}

const char *gfs2_mark_journals_clean(struct disk *disk, uint64_t jids, struct replay_stats *stats)
{
	*stats = (struct replay_stats){ 0 };
	if (random_chance(50))
		task_sleep(15 * SECOND);
	model_cover("check of a replayed journal", 1);
	gfs2_check_journals_are_replayed(&current_node()->gfs2[disk->fd], jids);
	return NULL;
}

bool replay_monitor_is_usable(void)
{
	return true;
}

/* The model's replays never wait for a freeze or for a log flush. */
bool replay_waits_for_lock(pid_t worker)
{
	return false;
}

/* Like the real function, this reports a replay on any filesystem of the node. */
bool replay_is_in_progress(pid_t *worker)
{
	task_random_delay();
	for (size_t i = 0; i < LOCKSPACES; i++)
		if (current_node()->gfs2[i].nr_reading)
			return true;
	return false;
}
