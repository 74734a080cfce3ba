// SPDX-License-Identifier: GPL-2.0-only
/*
 * The VFS, and programs that take POSIX locks: threads that share an owner and get signals, and
 * lockd. They check the results of their calls, and that no two owners rely on conflicting locks.
 */
#include "model.h"

u64 programs_pause_ns;
u32 ballast_per_mille;

static const unsigned char lock_types[] = {
	[UNLOCKED] = F_UNLCK, [SHARED] = F_RDLCK, [EXCLUSIVE] = F_WRLCK,
};

/* The VFS */

static struct model_file *to_model_file(struct file *file)
{
	return container_of(file, struct model_file, file);
}

struct file *get_file(struct file *file)
{
	to_model_file(file)->refs++;
	return file;
}

void fput(struct file *file)
{
	WARN_ON(--to_model_file(file)->refs < 0);
}

int posix_lock_file(struct file *file, struct file_lock *fl, struct file_lock *conflict)
{
	struct mount *mount = to_model_file(file)->mount;
	const struct call range = {
		.mount = mount,
		.file = to_model_file(file)->number,
		.owner = (unsigned long)fl->fl_owner - 1,
		.first = fl->fl_start,
		.last = min(fl->fl_end, BYTES - 1LL),
		.mode = fl->fl_type == F_UNLCK ? UNLOCKED :
			fl->fl_type == F_RDLCK ? SHARED : EXCLUSIVE,
	};
	u8 *bytes;

	if (range.file == FILES)
		return 0;
	if (random_chance(5))
		return -ENOMEM;
	if (range.mode)
		reference_check_grant(&range);
	bytes = &mount->vfs.mode[range.file][range.owner][range.first];
	if (!range.mode && !memchr_inv(bytes, UNLOCKED, range.last - range.first + 1))
		mount_fail(mount, "the VFS lacks a POSIX lock that the table has");
	memset(bytes, range.mode, range.last - range.first + 1);
	reference_on_change(mount);
	return 0;
}

/* Calls */

/* Returns a node on which another owner relies on a lock that conflicts with @call, or NULL. */
static const struct node *find_conflicting_node(const struct call *call)
{
	const struct mount *other;
	const struct node *node;

	for_each_node(node) {
		other = live_mount(node, call->mount);
		if (other && map_blocks(&other->believed, call, other == call->mount))
			return node;
	}
	return NULL;
}

static void stop_relying_on(const struct call *call, enum mode kept)
{
	u8 *believed = call->mount->believed.mode[call->file][call->owner];

	for (unsigned int byte = call->first; byte <= call->last; byte++)
		believed[byte] = min_t(u8, believed[byte], kept);
}

static void begin_change(struct call *call)
{
	stop_relying_on(call, call->mode);
	for (unsigned int i = 0; i < THREADS; i++) {
		struct call *other = call->mount->calls[call->owner][i];

		if (!other || other == call || !other->task || other->cmd == F_GETLK ||
		    other->file != call->file || other->last < call->first ||
		    call->last < other->first)
			continue;
		call->is_concurrent = true;
		other->is_concurrent = true;
		call->may_be_overridden = true;
		other->may_be_overridden = true;
		model_cover("close during a wait",
			    (call->fl.fl_flags & FL_CLOSE) && find_conflicting_node(other));
	}
}

static void end_change(const struct call *call, int result, const u8 *before)
{
	struct mount *mount = call->mount;
	const u8 *vfs = mount->vfs.mode[call->file][call->owner];
	const struct node *other = find_conflicting_node(call);

	for (unsigned int byte = call->first; byte <= call->last; byte++) {
		if (result ? !call->is_concurrent && call->mode && vfs[byte] != before[byte] :
			     !call->may_be_overridden && vfs[byte] != call->mode)
			mount_fail(mount, "the VFS has the wrong POSIX lock after %d", result);
	}
	if (result || !call->mode || call->may_be_overridden)
		return;
	if (other)
		mount_fail(mount, "a POSIX lock has two owners; the other is on node %u",
			   other->nodeid);
	memset(&mount->believed.mode[call->file][call->owner][call->first], call->mode,
	       call->last - call->first + 1);
	mount->nr_locks++;
}

static int run_fcntl(struct mount *mount, int cmd, struct file_lock fl)
{
	struct model_file *file = to_model_file(fl.fl_file);
	int ret = mount->node->module->plock(mount->lockspace, file->number, &file->file, cmd, &fl);

	return !ret && cmd == F_GETLK && fl.fl_type != F_UNLCK ? -EAGAIN : ret;
}

static int lockd_grant(struct file_lock *fl, int result)
{
	struct call *call = to_model_file(fl->fl_file)->mount->calls[LOCKD][0];

	WARN_ON(!call || call->granted != FILE_LOCK_DEFERRED);
	call->granted = result;
	task_wake(&call->granted);
	return 0;
}

static int lockd_wait(struct call *call)
{
	while (call->granted == FILE_LOCK_DEFERRED && !task_pending_signal())
		task_wait(&call->granted, 0);
	model_cover(task_pending_signal() ? "cancel by lockd" : "deferred grant", 1);
	if (!task_pending_signal())
		return call->granted;
	call->is_concurrent = true;
	stop_relying_on(call, UNLOCKED);
	run_fcntl(call->mount, F_CANCELLK, call->fl);
	return -EINTR;
}

static void run_call(void *arg)
{
	struct call *call = arg;
	struct mount *mount = call->mount;
	u64 nr_sent = mount->nr_sent;
	u8 before[BYTES];
	int ret;

	call->task = task_current();
	call->was_blocked = false;
	call->was_free = false;
	reference_observe(call);
	memcpy(before, mount->vfs.mode[call->file][call->owner], BYTES);
	if (call->cmd != F_GETLK)
		begin_change(call);
	mount_log(mount, "pid %d: owner %u, command %d, mode %d, file %u, bytes %u-%u, flags %x",
		  call->fl.fl_pid, call->owner, call->cmd, call->mode, call->file, call->first,
		  call->last, call->fl.fl_flags);
	ret = run_fcntl(mount, call->cmd, call->fl);
	if (ret == FILE_LOCK_DEFERRED)
		ret = lockd_wait(call);
	mount_log(mount, "pid %d: result %d", call->fl.fl_pid, ret);
	model_cover("interrupted wait", ret == -ERESTARTSYS);
	model_cover("killed request", ret == -EINTR && call->owner != LOCKD);
	model_cover("grant without a message", call->mode && !ret && nr_sent == mount->nr_sent &&
		    mount->plocks->queues.nr_peers);

	if (!mount->is_dead &&
	    (ret == -EAGAIN ? !call->was_blocked || call->fl.fl_flags & FL_SLEEP :
			      !ret && call->mode && !call->was_free))
		mount_fail(mount, "pid %d: a request for a POSIX lock wrongly returns %d",
			   call->fl.fl_pid, ret);
	if (ret && ret != -EAGAIN && !task_pending_signal() && !mount->node->has_fault)
		mount_fail(mount, "a request fails with error %d", ret);
	if (call->cmd != F_GETLK && !mount->is_dead)
		end_change(call, ret, before);
	reference_check_waiters(mount->number);
	call->task = NULL;
	call->is_done = true;
	task_wake(call);
}

static struct file_lock make_file_lock(struct mount *mount, unsigned int file, unsigned int owner,
				       enum mode mode, s64 start, s64 end)
{
	static int last_pid = MODEL_LOCKD_PID;

	return (struct file_lock) {
		.fl_owner = (void *)(owner + 1UL), .fl_file = &mount->files[file].file,
		.fl_flags = FL_POSIX, .fl_type = lock_types[mode], .fl_pid = ++last_pid,
		.fl_start = start, .fl_end = end,
	};
}

static struct call random_call(struct mount *mount, unsigned int owner)
{
	static const struct lock_manager_operations lockd_ops = { .lm_grant = lockd_grant };
	struct call call = {
		.mount = mount, .owner = owner, .file = random_below(FILES), .cmd = F_SETLK,
		.last = BYTES - 1, .granted = FILE_LOCK_DEFERRED,
	};
	bool closes = random_chance(mount->closes_per_mille);

	if (!closes) {
		call.first = random_below(BYTES);
		call.last = call.first + random_below(1 + random_below(BYTES - call.first));
		call.mode = random_chance(200) ? UNLOCKED : random_chance(500) ? SHARED : EXCLUSIVE;
	}
	if (call.mode)
		call.cmd = random_chance(100) ? F_GETLK : random_chance(300) ? F_SETLK : F_SETLKW;
	call.fl = make_file_lock(mount, call.file, owner, call.mode, call.first,
				 call.last == BYTES - 1 ? OFFSET_MAX : call.last);
	call.fl.fl_flags |= (closes ? FL_CLOSE : 0) | (call.cmd == F_SETLKW ? FL_SLEEP : 0);
	if (owner == LOCKD) {
		call.fl.fl_lmops = &lockd_ops;
		call.fl.fl_pid = MODEL_LOCKD_PID;
		call.cmd = call.cmd == F_SETLKW ? F_SETLK : call.cmd;
	}
	return call;
}

/* The owners can deadlock, so each call eventually gets a signal. */
static void run_thread(void *arg)
{
	struct mount *mount = arg;
	unsigned int index = mount->nr_threads++;
	struct call call, **slot = &mount->calls[index / THREADS][index % THREADS];

	while (!mount->wants_unmount) {
		task_sleep(random_below(random_chance(500) ? MS : programs_pause_ns) +
			   (programs_pause_ns ? 0 : SECOND));
		if (!programs_pause_ns)
			continue;
		call = random_call(mount, index / THREADS);
		*slot = &call;
		task_spawn_kernel("fcntl", run_call, &call);
		for (int signal = SIGNAL_CAUGHT + random_below(2); !call.is_done; signal++) {
			task_wait(&call, signal > SIGNAL_FATAL ? 0 :
				  US + random_below(random_chance(200) ? 10 * US : SECOND));
			if (call.task && signal <= SIGNAL_FATAL)
				task_send_signal(call.task, signal);
		}
		*slot = NULL;
	}
	mount->nr_exited_threads++;
	task_wake(&mount->nr_exited_threads);
}

/* Lock or unlock one of QEMU's bytes, or close the file. */
static void change_image_lock(struct mount *mount, unsigned int owner, enum mode mode, bool closes)
{
	unsigned int index = random_below(IMAGE_BYTES);
	u8 bytes = closes ? BIT(IMAGE_BYTES) - 1 : BIT(index);
	struct file_lock fl = make_file_lock(mount, FILES, owner, mode,
					     closes ? 0 : image_offsets[index],
					     closes ? OFFSET_MAX : image_offsets[index]);
	bool was_held = mount->images_held[owner] & bytes;

	if (mount->is_dead)
		return;
	fl.fl_flags |= closes ? FL_CLOSE : 0;
	if (mode)
		mount->images_possible[owner] |= bytes;
	else
		mount->images_held[owner] &= ~bytes;
	if (run_fcntl(mount, F_SETLK, fl) || mount->is_dead || closes)
		return;
	if (mode)
		mount->images_held[owner] |= bytes;
	else if (was_held)
		mount->images_possible[owner] &= ~bytes;
}

static void run_qemu(void *arg)
{
	struct mount *mount = arg;
	bool has_ballast = random_chance(ballast_per_mille);

	for (unsigned int i = 0; has_ballast && i < IMAGES && !mount->wants_unmount; i++)
		change_image_lock(mount, i, SHARED, false);
	while (!mount->wants_unmount) {
		bool locks = random_chance(500);

		task_sleep(random_below(random_chance(500) ? MS : 2 * SECOND));
		if (programs_pause_ns)
			change_image_lock(mount, random_below(2), locks ? SHARED : UNLOCKED,
					  !locks && random_chance(200));
	}
	mount->nr_exited_threads++;
	task_wake(&mount->nr_exited_threads);
}

void programs_run_until_unmount(struct mount *mount)
{
	const unsigned int nr_threads = LOCKD * THREADS + 1;

	/* A node that keeps its files closed gives promises. */
	mount->closes_per_mille = random_chance(500) ? 400 : 800;
	for (unsigned int i = 0; i <= FILES; i++)
		mount->files[i] = (struct model_file){ .mount = mount, .number = i };
	task_spawn_kernel("qemu", run_qemu, mount);
	for (unsigned int i = 0; i < nr_threads; i++)
		task_spawn_kernel("thread", run_thread, mount);
	wait_event(mount->nr_exited_threads, mount->nr_exited_threads == nr_threads + 1);

	mount->believed = (struct byte_map){};
	if (!mount->is_dead)
		memset(mount->images_held, 0, sizeof(mount->images_held));
	for (unsigned int i = 0; i < FILES * OWNERS + IMAGES; i++) {
		unsigned int file = min(i / OWNERS, FILES);
		struct file_lock fl = make_file_lock(mount, file, i - file * OWNERS, UNLOCKED, 0,
						     OFFSET_MAX);

		fl.fl_flags |= FL_CLOSE;
		run_fcntl(mount, F_SETLK, fl);
	}
	if (memchr_inv(&mount->vfs, UNLOCKED, sizeof(mount->vfs)) || mount->plocks->table.usage)
		mount_fail(mount, "a POSIX lock remains after all files were closed");
}
