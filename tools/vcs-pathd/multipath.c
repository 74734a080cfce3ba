// SPDX-License-Identifier: GPL-2.0-only
/*
 * Commands to multipathd. The commands only prevent I/O errors. Safety does not depend on these
 * commands, because vcs_reserve opens a path exclusively before registering a key on it
 * (reserve.rst, R5).
 *
 * A path that this daemon has removed from multipath is called "excluded", and has an empty file in
 * HELD_DIR. These files let a restarted daemon restore those paths, without also restoring a path
 * that an administrator has removed.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include "lib/disk/multipathd.h"
#include "lib/sys/log.h"
#include "lib/sys/record_dirs.h"
#include "multipath.h"

#define HELD_DIR	RUN_DIR "/held-paths"

const char *multipath_check_settings(const char *map)
{
	char prefix[PATH_NAME_SIZE + 1], value[MULTIPATHD_LINE];

	snprintf(prefix, sizeof(prefix), "%s:", map);
	if (!multipathd_command(prefix, value, "show maps raw format %%d:%%Q"))
		return "multipathd is not monitoring this disk; start multipathd";
	/* Without queueing, an array stall would fail I/O and make GFS2 panic on all nodes. */
	if (strcmp(value, "on"))
		return "set \"no_path_retry queue\" in /etc/multipath.conf";
	enum multipathd_key key = multipathd_get_key(map);

	if (key == MULTIPATHD_KEY_UNKNOWN)
		return "multipathd does not answer \"getprkey\"; see journalctl -u multipathd";
	if (key == MULTIPATHD_KEY_SET)
		return MULTIPATHD_KEY_REMEDY;
	/*
	 * flush_on_last_del would disable queueing once this daemon has removed all paths. Use the
	 * last value in the output, because later sections take precedence.
	 */
	if (multipathd_command("flush_on_last_del \"", value, "show config local") &&
	    (!strcmp(value, "yes") || !strcmp(value, "always")))
		return "set \"flush_on_last_del no\" in /etc/multipath.conf";
	/* Without queue_without_daemon, a restart of multipathd fails all queued writes. */
	if (multipathd_command("queue_without_daemon \"", value, "show config local") &&
	    !strcmp(value, "no"))
		return "set \"queue_without_daemon yes\" in /etc/multipath.conf";
	return NULL;
}

void multipath_mark_path_excluded(const struct path *path)
{
	mkdir(RUN_DIR, 0755);
	mkdir(HELD_DIR, 0755);

	autoclose int fd = file_open(O_WRONLY | O_CREAT, HELD_DIR "/%s", path->name);

	if (fd < 0)
		log_text(LOG_ERR,
			 "cannot create %s/%s: %m; the path might not be added back to multipath",
			 HELD_DIR, path->name);
}

bool multipath_path_is_excluded(const struct path *path)
{
	return file_exists(HELD_DIR "/%s", path->name);
}

bool multipath_exclude_path(const struct path *path)
{
	char prefix[PATH_NAME_SIZE + 1], rest[MULTIPATHD_LINE], map[PATH_NAME_SIZE];

	/*
	 * Remove the path from multipathd even if it is not in any map. Otherwise, multipathd would
	 * try to add the path to a map at each reload.
	 */
	snprintf(prefix, sizeof(prefix), "%s:", path->name);
	if (multipathd_command(prefix, rest, "show paths raw format %%d:")) {
		multipath_mark_path_excluded(path);
		if (multipathd_command("ok", rest, "del path %s", path->name))
			log_text(LOG_WARNING,
				 "%s: removed from multipath until the path has a reservation key",
				 path->name);
	}
	if (!path_find_multipath_map(path, map))
		return true;
	log_text(LOG_ERR, "%s: multipathd did not remove the path from %s; is it running?",
		 path->name, map);
	return false;
}

/* Also succeeds if multipathd is not installed, or has blacklisted the path. */
static bool add_to_multipath(const struct path *path)
{
	char reply[MULTIPATHD_LINE] = "";

	if (access(MULTIPATHD, F_OK))
		return true;
	multipathd_command("", reply, "add path %s", path->name);
	return !strcmp(reply, "ok") || !strcmp(reply, "blacklisted");
}

void multipath_restore_paths(bool (*must_stay)(const struct path *path))
{
	struct path path;

	for_each_file(file, HELD_DIR "/*") {
		if (path_init_from_sysfs(&path, basename(file))) {
			if (must_stay(&path))
				continue;
			if (!add_to_multipath(&path)) {
				log_text(LOG_ERR, "%s: multipathd did not add the path; retrying",
					 path.name);
				continue;
			}
			log_text(LOG_INFO, "%s: the path is in service again", path.name);
		}
		unlink(file);
	}
}
