// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of GFS2's locking and journals. It follows fs/gfs2/lock_dlm.c, recovery.c and util.c of
 * Linux 6.1. Each block holds a counter. A node that acquires the lock of a block must find the
 * latest value in the block. An older value means that a journal replay was skipped or came too
 * late.
 */
#include <stdlib.h>
#include <string.h>
#include "dlmd.h"

static struct disk {
	uint32_t written[BLOCKS];	/* the last value that was synced */
	uint32_t blocks[BLOCKS];
	uint32_t journals[JOURNALS][BLOCKS];	/* journaled value; 0 if none */
	unsigned int nr_journals;	/* 0 means all JOURNALS */
	struct node *control_master;
	/* The value block of LOCK_CONTROL: */
	uint32_t generation;
	uint32_t to_replay;		/* a bit for each journal that is to be replayed */
} disks[LOCKSPACES];

bool delay_next_replay;

static struct disk *disk_of(const struct gfs2 *fs)
{
	return &disks[fs->number];
}

static struct lockspace *gfs2_lockspace(const struct gfs2 *fs)
{
	return &fs->node->dlm.lockspaces[fs->number];
}

static struct gfs2 *lockspace_gfs2(const struct lockspace *ls)
{
	return &ls->node->gfs2[ls->number];
}

static void send_uevent(const struct gfs2 *fs, const char *action, unsigned int journal,
			const char *result)
{
	post_uevent(fs->node, "ACTION=%s%cSUBSYSTEM=gfs2%cLOCKPROTO=lock_dlm%cLOCKTABLE=" CLUSTER
		    ":%s%cJID=%u%cRECOVERY=%s", action, 0, 0, 0, ls_names[fs->number], 0,
		    journal, 0, result);
}

/* Journals */

void gfs2_limit_to_two_journals(void)
{
	disks[0].nr_journals = 2;
}

unsigned int gfs2_nr_journals(const struct gfs2 *fs)
{
	return disk_of(fs)->nr_journals ?: JOURNALS;
}

/* Applies @journal to the blocks. Sometimes simulates a slow disk by sleeping up to @slow_ns. */
static void apply_journal_entries(struct gfs2 *fs, unsigned int journal, uint64_t slow_ns)
{
	struct disk *disk = disk_of(fs);
	uint32_t read[BLOCKS];
	unsigned int i;

	memcpy(read, disk->journals[journal], sizeof(read));
	if (delay_next_replay && !fs->number && fs->nr_reading) {
		delay_next_replay = false;
		task_sleep(30 * SECOND);
	}
	if (random_chance(50))
		task_sleep(random_below(slow_ns));
	for (i = 0; i < BLOCKS; i++) {
		if (!read[i])
			continue;
		if (read[i] < disk->blocks[i])
			model_fail("%s: node %u replays journal %u over newer data",
				   ls_names[fs->number], fs->node->nodeid, journal);
		disk->blocks[i] = read[i];
		disk->journals[journal][i] = 0;
		node_log(fs->node, "%s: replay of journal %u writes value %u to block %u",
			 ls_names[fs->number], journal, disk->blocks[i], i);
	}
}

static void replay_journal(struct gfs2 *fs, unsigned int journal)
{
	struct lockspace *ls = gfs2_lockspace(fs);

	if ((int)journal == fs->journal || fs->state >= WITHDRAWING || fs->replaying[journal] ||
	    journal >= fs->journals)
		return;
	fs->replaying[journal] = true;
	/* The journal is locked by its owner or by another replay, so retry later. */
	if (!dlm_try_lock(ls, LOCK_JOURNAL + journal, MODE_EXCLUSIVE)) {
		fs->replaying[journal] = false;
		send_uevent(fs, "change", journal, "Failed");
		task_sleep(SECOND);
		fs->work_pending = true;
		return;
	}
	task_random_delay();
	fs->nr_reading++;
	apply_journal_entries(fs, journal, 10 * SECOND);
	task_random_delay();
	fs->nr_reading--;
	dlm_lock(ls, LOCK_JOURNAL + journal, MODE_NONE);
	fs->replaying[journal] = false;
	send_uevent(fs, "change", journal, "Done");
	fs->replayed[journal] = true;
	fs->work_pending = true;
}

static void check_journal_unused(const struct gfs2 *fs, unsigned int journal)
{
	const struct gfs2 *other;
	const struct node *node;

	for_each_node(node) {
		other = &node->gfs2[fs->number];
		if (node->host->on && other->state == MOUNTED && other->journal == (int)journal)
			model_fail("%s: vcs-dlmd of node %u replays journal %u, which node %u uses",
				   ls_names[fs->number], fs->node->nodeid, journal,
				   node->nodeid);
	}
}

void gfs2_replay_journals_not_in_use(struct gfs2 *fs, uint64_t used)
{
	unsigned int i;

	for (i = 0; i < JOURNALS; i++) {
		task_random_delay();
		if (used >> i & 1)
			continue;
		check_journal_unused(fs, i);
		apply_journal_entries(fs, i, SECOND);
	}
}

void gfs2_check_journals_are_replayed(struct gfs2 *fs, uint64_t jids)
{
	for (unsigned int i = 0; i < JOURNALS; i++) {
		task_random_delay();
		if (!(jids >> i & 1))
			continue;
		check_journal_unused(fs, i);
		for (unsigned int block = 0; block < BLOCKS; block++)
			if (disk_of(fs)->journals[i][block])
				model_fail("%s: node %u marks journal %u clean before its replay",
					   ls_names[fs->number], fs->node->nodeid, i);
	}
}

/*
 * Simulates a race in GFS2: a glock that the DLM grants during a thaw stays frozen until the next
 * thaw.
 */
static void thaw_glocks(struct gfs2 *fs)
{
	fs->frozen = fs->blocked && random_chance(50);
	fs->blocked = false;
}

/* The daemon must not unblock GFS2 until the failed journals are replayed (safety.rst, S9). */
void gfs2_set_blocked(struct gfs2 *fs, bool blocked)
{
	const struct disk *disk = disk_of(fs);
	const struct lockspace *ls = gfs2_lockspace(fs);
	unsigned int journal, i;

	if (blocked) {
		fs->blocked = true;
		fs->unblocked = false;
		return;
	}
	fs->unblocked |= fs->blocked && fs->state < WITHDRAWING;
	thaw_glocks(fs);
	for (journal = 0; journal < JOURNALS && fs->state < WITHDRAWING; journal++)
		for (i = 0; i < BLOCKS; i++)
			if (disk->journals[journal][i] && disk->to_replay & 1u << journal &&
			    disk->generation == ls->generation)
				model_fail("%s: node %u was unblocked with journal %u dirty",
					   ls_names[fs->number], fs->node->nodeid, journal);
}

struct replay {
	struct gfs2 *fs;
	unsigned int journal;
};

static void replay_thread(void *arg)
{
	struct replay replay_this = *(struct replay *)arg;

	free(arg);
	replay_journal(replay_this.fs, replay_this.journal);
}

static void gfs2_replay(struct gfs2 *fs, unsigned int journal)
{
	struct replay *arg = xcalloc(1, sizeof(*arg));

	*arg = (struct replay){ fs, journal };
	task_spawn(&fs->tasks, replay_thread, arg);
}

/* Callbacks of the DLM */

void gfs2_recover_prep(struct lockspace *ls)
{
	struct gfs2 *fs = lockspace_gfs2(ls);

	if (fs->state >= WITHDRAWING)
		return;
	fs->stop_gen = fs->start_gen;
	fs->blocked |= fs->joined && !fs->first;
}

struct node *gfs2_control_lock_master(const struct gfs2 *fs)
{
	return disk_of(fs)->control_master;
}

/*
 * Simulates the worst case for an unpatched GFS2: when the master of the control lock departs, the
 * DLM restores a value block that lists no journal to replay.
 */
void gfs2_remove_member(struct lockspace *ls, const struct node *node)
{
	struct disk *disk = disk_of(lockspace_gfs2(ls));

	if (disk->control_master != node)
		return;
	if (disk->to_replay)
		model_cover("forgotten journal", 1);
	disk->control_master = NULL;
	disk->to_replay = 0;
}

void gfs2_recover_slot(struct lockspace *ls, uint32_t nodeid, int slot)
{
	struct gfs2 *fs = lockspace_gfs2(ls);

	if (fs->state >= WITHDRAWING)
		return;
	node_log(ls->node, "%s: journal %d of node %u needs replay", ls_names[ls->number],
		 slot - 1, nodeid);
	if (slot < 1)
		model_fail("node %u is asked to replay journal %d: GFS2 writes out of bounds",
			   ls->node->nodeid, slot - 1);
	fs->failed[slot - 1] = fs->stop_gen;
}

void gfs2_recover_done(struct lockspace *ls)
{
	struct gfs2 *fs = lockspace_gfs2(ls);

	if (fs->state >= WITHDRAWING)
		return;
	fs->start_gen = ls->generation;
	if (!fs->mount_gen) {
		fs->mount_gen = ls->generation;
		fs->journal = ls->slot - 1;
	}
	fs->work_pending = true;
}

/* Journal recovery */

static void clear_replayed_journals(struct gfs2 *fs, struct disk *disk)
{
	unsigned int i;

	for (i = 0; i < JOURNALS; i++) {
		if (fs->replayed[i])
			disk->to_replay &= ~(1u << i);
		fs->replayed[i] = false;
	}
}

/*
 * Adds the failed nodes' journals to the value block of LOCK_CONTROL. Only the first caller in each
 * DLM generation does so.
 */
static void record_failed_journals(struct gfs2 *fs, struct disk *disk)
{
	unsigned int i;

	for (i = 0; i < JOURNALS; i++) {
		if (!fs->failed[i] || fs->failed[i] >= fs->start_gen)
			continue;
		if (disk->generation < fs->start_gen)
			disk->to_replay |= 1u << i;
		fs->failed[i] = 0;
	}
	disk->generation = fs->start_gen;
}

static bool own_journal_is_replayed(const void *arg)
{
	return ((const struct gfs2 *)arg)->checked;
}

/*
 * Replays the journals of failed nodes, and unblocks GFS2's locks once all journals are clean.
 * Before replaying, waits until the mount has replayed this node's own journal.
 */
static void recover_journals(struct gfs2 *fs)
{
	const uint32_t stop_gen = fs->stop_gen, start_gen = fs->start_gen;
	struct disk *disk = disk_of(fs);
	unsigned int i;
	uint32_t to_replay;
	bool changed;

	if (!fs->joined || fs->first || stop_gen == start_gen)
		return;
	dlm_lock(gfs2_lockspace(fs), LOCK_CONTROL, MODE_EXCLUSIVE);
	changed = stop_gen != fs->stop_gen || start_gen != fs->start_gen;
	if (!changed && disk->generation <= start_gen) {
		disk->control_master = disk->control_master ?: fs->node;
		clear_replayed_journals(fs, disk);
		record_failed_journals(fs, disk);
	}
	to_replay = disk->to_replay;
	dlm_lock(gfs2_lockspace(fs), LOCK_CONTROL, MODE_NONE);
	if (changed)
		return;
	if (to_replay)
		task_await(own_journal_is_replayed, fs, FOREVER);
	for (i = 0; i < JOURNALS; i++)
		if (to_replay & 1u << i)
			gfs2_replay(fs, i);
	if (!to_replay && stop_gen == fs->stop_gen && start_gen == fs->start_gen)
		thaw_glocks(fs);
}

static bool control_work_is_pending(const void *arg)
{
	return ((const struct gfs2 *)arg)->work_pending;
}

static void control_thread(void *arg)
{
	struct gfs2 *fs = arg;

	for (;;) {
		task_await(control_work_is_pending, fs, FOREVER);
		fs->work_pending = false;
		fs->work_running = true;
		recover_journals(fs);
		fs->work_running = false;
	}
}

/* Blocks */

static bool glocks_are_usable(const void *arg)
{
	const struct gfs2 *fs = arg;

	return !fs->blocked && !fs->frozen;
}

/* A cached lock allows writes even while the DLM is stopped. */
static void write_block(struct gfs2 *fs, unsigned int i)
{
	struct lockspace *ls = gfs2_lockspace(fs);
	struct disk *disk = disk_of(fs);

	while (!fs->cached[i]) {
		if (ls->held[LOCK_BLOCK + i] != MODE_EXCLUSIVE)
			dlm_lock(ls, LOCK_BLOCK + i, MODE_EXCLUSIVE);
		else if (!glocks_are_usable(fs))
			task_await(glocks_are_usable, fs, FOREVER);
		else
			fs->cached[i] = true;
		if (fs->cached[i] && disk->blocks[i] != disk->written[i])
			model_fail("%s: node %u reads a stale block: replay skipped or too late",
				   ls_names[fs->number], fs->node->nodeid);
	}
	disk->journals[fs->journal][i] = ++disk->written[i];
	fs->writes[i]++;
}

/* Writes block @i in place, and revokes its journal entry. */
static void write_back_block(struct gfs2 *fs, unsigned int i)
{
	struct disk *disk = disk_of(fs);

	if (!fs->cached[i])
		return;
	fs->cached[i] = false;
	disk->blocks[i] = disk->written[i];
	disk->journals[fs->journal][i] = 0;
}

static void writer_thread(void *arg)
{
	for (;;) {
		task_sleep(random_below(200 * MS));
		write_block(arg, random_below(BLOCKS));
	}
}

static bool any_block_lock_has_waiter(const void *arg)
{
	unsigned int i;

	for (i = 0; i < BLOCKS; i++)
		if (dlm_lock_has_waiter((struct lockspace *)arg, LOCK_BLOCK + i))
			return true;
	return false;
}

static void demote_thread(void *arg)
{
	struct gfs2 *fs = arg;
	struct lockspace *ls = gfs2_lockspace(fs);
	unsigned int i;

	for (;;) {
		task_await(any_block_lock_has_waiter, ls, FOREVER);
		for (i = 0; i < BLOCKS; i++) {
			if (!dlm_lock_has_waiter(ls, LOCK_BLOCK + i))
				continue;
			write_back_block(fs, i);
			dlm_lock(ls, LOCK_BLOCK + i, MODE_NONE);
		}
	}
}

/* Mounting */

/* Takes LOCK_MOUNTED, like control_mount() of GFS2. Returns true for the first mounter. */
static bool take_mounted_lock(struct gfs2 *fs)
{
	struct lockspace *ls = gfs2_lockspace(fs);
	struct disk *disk = disk_of(fs);
	bool up_to_date;

	for (;;) {
		task_sleep(500 * MS);
		if (!dlm_try_lock(ls, LOCK_CONTROL, MODE_EXCLUSIVE))
			continue;
		if (dlm_try_lock(ls, LOCK_MOUNTED, MODE_EXCLUSIVE))
			return true;
		dlm_lock(ls, LOCK_MOUNTED, MODE_SHARED);
		up_to_date = !disk->to_replay && disk->generation >= fs->mount_gen &&
			     disk->generation == fs->start_gen;
		dlm_lock(ls, LOCK_CONTROL, MODE_NONE);
		if (up_to_date && disk->generation == fs->start_gen &&
		    fs->stop_gen != fs->start_gen)
			return false;
		dlm_lock(ls, LOCK_MOUNTED, MODE_NONE);
	}
}

static bool dlm_has_started(const void *arg)
{
	const struct gfs2 *fs = arg;

	return fs->stop_gen != fs->start_gen;
}

static void replay_all_as_first_mounter(struct gfs2 *fs)
{
	struct lockspace *ls = gfs2_lockspace(fs);
	struct disk *disk = disk_of(fs);
	unsigned int i;

	for (i = 0; i < JOURNALS; i++) {
		apply_journal_entries(fs, i, 10 * SECOND);
		task_random_delay();
	}
	while (!dlm_has_started(fs))
		task_await(dlm_has_started, fs, FOREVER);
	fs->first = false;
	/* Nodes that failed during this replay had not mounted yet, so their journals are clean. */
	memset(fs->failed, 0, sizeof(fs->failed));
	memset(fs->replayed, 0, sizeof(fs->replayed));
	disk->control_master = fs->node;
	disk->generation = fs->start_gen;
	disk->to_replay = 0;
	dlm_lock(ls, LOCK_MOUNTED, MODE_SHARED);
	dlm_lock(ls, LOCK_CONTROL, MODE_NONE);
}

static void mount_thread(void *arg)
{
	struct gfs2 *fs = arg;
	struct lockspace *ls = gfs2_lockspace(fs);

	marker_record_copy_use(fs);
	fs->error = dlm_new_lockspace(ls);
	marker_check_mount_result(fs);
	if (fs->error) {
		fs->state = NOT_MOUNTED;
		return;
	}
	task_spawn(&fs->tasks, control_thread, fs);
	fs->first = take_mounted_lock(fs);
	memset(fs->failed, 0, sizeof(fs->failed));
	memset(fs->replayed, 0, sizeof(fs->replayed));
	fs->joined = true;
	/*
	 * Check the disk marker again: two simultaneous mounts can both pass the first check before
	 * either of them has set fs->joined.
	 */
	marker_check_mount_result(fs);
	/* GFS2 takes glocks to look up its journal, so wait until glocks are usable. */
	task_sleep(random_below(SECOND));
	task_await(glocks_are_usable, fs, FOREVER);
	if (fs->journal >= (int)gfs2_nr_journals(fs))
		disk_of(fs)->nr_journals = fs->journal + 1;
	fs->journals = gfs2_nr_journals(fs);
	dlm_lock(ls, LOCK_JOURNAL + fs->journal, MODE_EXCLUSIVE);
	if (fs->first)
		replay_all_as_first_mounter(fs);
	else
		apply_journal_entries(fs, fs->journal, 10 * SECOND);
	fs->checked = true;
	fs->state = MOUNTED;
	node_log(fs->node, "%s is mounted, with journal %d", ls_names[fs->number], fs->journal);
	task_spawn(&fs->tasks, demote_thread, fs);
	task_spawn(&fs->files, writer_thread, fs);
	lock_programs_start(fs->node, fs->number, &fs->files);
}

void gfs2_mount(struct gfs2 *fs, bool on_copy)
{
	*fs = (struct gfs2){
		.node = fs->node, .number = fs->number, .tasks.parent = &fs->node->host->tasks,
		.files.parent = &fs->tasks, .state = MOUNTING, .journal = -1,
		.freezing = random_chance(100), .on_copy = on_copy,
	};
	task_spawn(&fs->tasks, mount_thread, fs);
}

static void release_lockspace(struct gfs2 *fs, enum mount_state new_state)
{
	struct lockspace *ls = gfs2_lockspace(fs);

	ls->is_unused = true;
	dlm_release_lockspace(ls);
	fs->state = new_state;
	node_log(fs->node, "lockspace %s is released", ls_names[fs->number]);
}

/* True if no journal recovery is in progress. An unmount or a withdrawal waits for this. */
static bool journal_recovery_is_idle(const void *arg)
{
	const struct gfs2 *fs = arg;

	return !fs->blocked && !fs->work_running && !fs->nr_reading;
}

static void stop_fs_tasks(struct gfs2 *fs)
{
	while (!journal_recovery_is_idle(fs))
		task_await(journal_recovery_is_idle, fs, FOREVER);
	task_group_kill(&fs->tasks);
}

static void unmount_thread(void *arg)
{
	struct gfs2 *fs = arg;
	unsigned int i;

	stop_fs_tasks(fs);
	for (i = 0; i < BLOCKS; i++)
		write_back_block(fs, i);
	release_lockspace(fs, NOT_MOUNTED);
}

void gfs2_unmount(struct gfs2 *fs)
{
	node_log(fs->node, "%s is being unmounted", ls_names[fs->number]);
	fs->state = UNMOUNTING;
	task_group_kill(&fs->files);
	lock_programs_stop(fs->node, fs->number, true);
	task_spawn(&fs->node->host->tasks, unmount_thread, fs);
}

static void withdraw_thread(void *arg)
{
	struct gfs2 *fs = arg;

	stop_fs_tasks(fs);
	dlm_lock(gfs2_lockspace(fs), LOCK_JOURNAL + fs->journal, MODE_NONE);
	send_uevent(fs, "offline", fs->journal, "");
	/* Since Linux 6.18, GFS2 continues even if the uevent is not acknowledged. */
	task_sleep(5 * SECOND);
	release_lockspace(fs, WITHDRAWN);
}

/* Withdraws as GFS2 does after an I/O error, leaving the journal dirty. */
void gfs2_withdraw(struct gfs2 *fs)
{
	node_log(fs->node, "%s withdraws", ls_names[fs->number]);
	fs->state = WITHDRAWING;
	task_group_kill(&fs->files);
	lock_programs_stop(fs->node, fs->number, false);
	task_spawn(&fs->node->host->tasks, withdraw_thread, fs);
}
