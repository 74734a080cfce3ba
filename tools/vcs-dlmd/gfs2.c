// SPDX-License-Identifier: GPL-2.0-only
/* Access to the sysfs attributes of GFS2 filesystems and of their block devices. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <syslog.h>
#include <zlib.h>
#include "lib/log.h"
#include "gfs2.h"
#include "sysfs.h"

#define GFS2_ROOT	"/sys/fs/gfs2"
#define GFS2		GFS2_ROOT "/%s:%s"

bool gfs2_exists(const char *cluster, const char *ls_name)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), GFS2, cluster, ls_name);
	return sysfs_may_exist(path);
}

#define RETRY_MS	10
/* Log an error only after this many failed reads, because a few reads fail during an unmount. */
#define QUIET_READS	100

/*
 * Read an attribute; the result is empty if the lockspace has no GFS2 filesystem. Other nodes
 * depend on the attribute's value, so a failed read is retried indefinitely. If the failure
 * persists, the core treats the daemon as stalled.
 */
static void gfs2_read_attr(char *text, size_t size, const char *cluster, const char *ls_name,
			   const char *file)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), GFS2, cluster, ls_name);
	sysfs_read(text, size, path, file);
	for (unsigned int reads = 1; !*text && sysfs_may_exist(path); reads++) {
		if (reads == QUIET_READS)
			log_text(LOG_ERR, "cannot read %s/%s; retrying", path, file);
		poll(NULL, 0, RETRY_MS);
		sysfs_read(text, size, path, file);
	}
}

/* Return a boolean attribute as the character '0' or '1', or NUL if there is no GFS2 filesystem. */
static char gfs2_read_flag(const char *cluster, const char *ls_name, const char *file)
{
	char text[16];

	gfs2_read_attr(text, sizeof(text), cluster, ls_name, file);
	return *text;
}

void gfs2_ack_withdraw(const char *cluster, const char *ls_name)
{
	sysfs_write("1", 1, GFS2 "/lock_module/withdraw", cluster, ls_name);
}

/* Return the value of a field in the "status" attribute, or -1 if it is missing. */
static int gfs2_read_status(const char *cluster, const char *ls_name, const char *name)
{
	const char *line;
	char text[4096];

	gfs2_read_attr(text, sizeof(text), cluster, ls_name, "status");
	line = strstr(text, name);
	return line ? (int)strtoul(line + strlen(name), NULL, 10) : -1;
}

bool gfs2_journal_is_checked(const char *cluster, const char *ls_name)
{
	return gfs2_read_status(cluster, ls_name, "Journal Checked:") > 0;
}

/*
 * Return true if GFS2 may have written to the disk.
 *
 * A mount replays journals before it reports its own journal as checked, so that report comes too
 * late. But the mount sets the number of free log blocks before any replay, so test that number.
 */
static bool gfs2_may_have_written(const char *cluster, const char *ls_name)
{
	return gfs2_read_status(cluster, ls_name, "sd_log_blks_free:") > 0 ||
	       gfs2_journal_is_checked(cluster, ls_name);
}

enum gfs2_withdrawal gfs2_get_withdrawal(const char *cluster, const char *ls_name)
{
	char proto[16];

	if (gfs2_read_flag(cluster, ls_name, "withdraw") != '1')
		return GFS2_NOT_WITHDRAWN;
	/* A mount without a lockspace has no locks to give away, so its node need not be fenced. */
	gfs2_read_attr(proto, sizeof(proto), cluster, ls_name, "lock_module/proto_name");
	if (!strncmp(proto, "lock_nolock", strlen("lock_nolock")))
		return GFS2_NOT_WITHDRAWN;
	return gfs2_may_have_written(cluster, ls_name) ? GFS2_WITHDRAWN_IN_USE :
							 GFS2_WITHDRAWN_IN_MOUNT;
}

bool gfs2_is_spectator(const char *cluster, const char *ls_name)
{
	return gfs2_read_status(cluster, ls_name, "Spectator:") > 0;
}

bool gfs2_waits_for_journal_id(const char *cluster, const char *ls_name)
{
	/* A mount with lock_nolock shows "No Journal ID" even after it has checked its journal. */
	return gfs2_read_status(cluster, ls_name, "No Journal ID:") > 0 &&
	       !gfs2_is_spectator(cluster, ls_name) && !gfs2_journal_is_checked(cluster, ls_name);
}

bool gfs2_is_writable(const char *cluster, const char *ls_name)
{
	return gfs2_read_status(cluster, ls_name, "Journal Live:") > 0;
}

bool gfs2_is_writing_log(const char *cluster, const char *ls_name)
{
	return gfs2_read_status(cluster, ls_name, "sd_log_in_flight:") > 0;
}

bool gfs2_is_freezing(const char *cluster, const char *ls_name)
{
	return gfs2_read_flag(cluster, ls_name, "freeze") == '1';
}

bool gfs2_is_freeze_initiator(const char *cluster, const char *ls_name)
{
	int initiator = gfs2_read_status(cluster, ls_name, "FS Freeze Initiator:");

	/*
	 * Linux 6.1 calls the initiator flag "FS Frozen". Later kernels use that name for a
	 * different flag.
	 */
	return (initiator < 0 ? gfs2_read_status(cluster, ls_name, "FS Frozen:") : initiator) > 0;
}

bool gfs2_freeze_is_unfinished(const char *cluster, const char *ls_name)
{
	return gfs2_is_freezing(cluster, ls_name) &&
	       gfs2_read_status(cluster, ls_name, "FS Freeze Initiator:") == 0 &&
	       gfs2_read_status(cluster, ls_name, "FS Frozen:") == 0;
}

bool gfs2_log_flush_lock_is_held(const char *dir)
{
	static const char key[] = "sd_log_flush_lock:";
	const char *line;
	char text[4096];

	sysfs_read(text, sizeof(text), dir, "status");
	line = strstr(text, key);
	return line && atoi(line + strlen(key));
}

static void set_bit_if_log_flush_lock_held(const char *table_name, void *arg)
{
	uint64_t *locked = arg;
	char dir[PATH_LEN];

	snprintf(dir, sizeof(dir), GFS2_ROOT "/%s", table_name);
	if (gfs2_log_flush_lock_is_held(dir))
		*locked |= 1ull << crc32(0, (const Bytef *)table_name, strlen(table_name)) % 64;
}

uint64_t gfs2_get_held_log_flush_locks(void)
{
	uint64_t locked = 0;

	sysfs_walk_dirs(GFS2_ROOT, set_bit_if_log_flush_lock_held, &locked);
	return locked;
}

bool disk_get_activity(dev_t device, struct disk_activity *activity)
{
	char path[PATH_LEN], text[256];

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(device), minor(device));
	sysfs_read(text, sizeof(text), path, "inflight");
	if (sscanf(text, "%u %u", &activity->reads_in_flight, &activity->writes_in_flight) != 2)
		return false;
	sysfs_read(text, sizeof(text), path, "stat");
	return sscanf(text, "%" SCNu64 " %*s %*s %*s %" SCNu64,
		      &activity->reads_completed, &activity->writes_completed) == 2;
}

bool gfs2_unblock(const char *cluster, const char *ls_name)
{
	return sysfs_write("0", 1, GFS2 "/lock_module/block", cluster, ls_name);
}

void gfs2_thaw_glocks(const char *cluster, const char *ls_name)
{
	if (gfs2_read_flag(cluster, ls_name, "lock_module/block") == '0')
		gfs2_unblock(cluster, ls_name);
}

bool gfs2_block(const char *cluster, const char *ls_name)
{
	return sysfs_write("1", 1, GFS2 "/lock_module/block", cluster, ls_name) ||
	       !gfs2_exists(cluster, ls_name);
}

bool gfs2_waits_for_replay(const char *cluster, const char *ls_name)
{
	return gfs2_read_flag(cluster, ls_name, "lock_module/block") == '1' &&
	       !gfs2_read_status(cluster, ls_name, "No Journal ID:");
}

bool gfs2_mount_is_blocked(const char *cluster, const char *ls_name)
{
	if (!gfs2_waits_for_replay(cluster, ls_name))
		return false;
	if (!gfs2_journal_is_checked(cluster, ls_name))
		return true;
	/* A read-only mount never makes its journal writable. "No recovery" marks an unmount. */
	return !gfs2_is_writable(cluster, ls_name) &&
	       !gfs2_read_status(cluster, ls_name, "Mounted RO:") &&
	       !gfs2_read_status(cluster, ls_name, "No recovery:");
}

enum gfs2_lock_state gfs2_poll_and_unblock_if_withdrawn(const char *cluster, const char *ls_name)
{
	char blocked = gfs2_read_flag(cluster, ls_name, "lock_module/block");
	char withdrawn = gfs2_read_flag(cluster, ls_name, "withdraw");

	if (blocked == '1')
		return withdrawn == '1' && !gfs2_may_have_written(cluster, ls_name) &&
		       gfs2_unblock(cluster, ls_name) ? GFS2_LOCKS_UNBLOCKED : GFS2_LOCKS_BLOCKED;
	/* A mount that has no journal ID yet will soon block locking, so report it as blocked. */
	if (gfs2_read_status(cluster, ls_name, "No Journal ID:") > 0)
		return GFS2_LOCKS_BLOCKED;
	return gfs2_journal_is_checked(cluster, ls_name) && withdrawn == '0' ?
	       GFS2_LOCKS_RECOVERED : GFS2_LOCKS_UNBLOCKED;
}

int gfs2_get_jid(const char *cluster, const char *ls_name)
{
	int none = gfs2_read_status(cluster, ls_name, "No Journal ID:");
	int spectator = gfs2_read_status(cluster, ls_name, "Spectator:");
	char text[16];

	if (none > 0 || spectator > 0)
		return JID_NONE;
	gfs2_read_attr(text, sizeof(text), cluster, ls_name, "lock_module/jid");
	return none || spectator || !isdigit(*text) ? JID_UNKNOWN : atoi(text);
}

bool gfs2_in_remote_withdraw(const char *cluster, const char *ls_name)
{
	return gfs2_read_status(cluster, ls_name, "Remote Withdraw:") > 0;
}

dev_t gfs2_get_device(const char *cluster, const char *ls_name)
{
	unsigned int major, minor;
	char text[32];

	gfs2_read_attr(text, sizeof(text), cluster, ls_name, "id");
	return sscanf(text, "%u:%u", &major, &minor) == 2 ? makedev(major, minor) : 0;
}
