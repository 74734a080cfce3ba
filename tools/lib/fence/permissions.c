// SPDX-License-Identifier: GPL-2.0-only
/* Checks that unprivileged users cannot modify a fence agent or the files that it uses. */
#include <limits.h>
#include <sys/stat.h>
#include "permissions.h"

#define LINKS_MAX	40	/* the kernel's limit */

struct walk {
	char dir[PATH_MAX];	/* the part that has been resolved; "" is the root directory */
	int links;
	const char *problem;	/* of the file @dir */
};

/* A directory with the sticky bit may be writable by other users. */
static const char *check_owner_and_mode(const struct stat *st)
{
	if (st->st_uid && st->st_uid != geteuid())
		return "not owned by root; chown it to root";
	if (S_ISLNK(st->st_mode) || !(st->st_mode & 022) ||
	    (S_ISDIR(st->st_mode) && (st->st_mode & S_ISVTX)))
		return NULL;
	return "writable by other users; chmod go-w it";
}

/* Follows @path as the kernel does. Returns false after a problem, or if the path leads nowhere. */
static bool walk_path(struct walk *walk, const char *path)
{
	for_each_word(name, path, "/") {
		size_t len = strlen(walk->dir), room = sizeof(walk->dir) - len;
		struct stat st;

		if (!strcmp(name, ".."))
			*(strrchr(walk->dir, '/') ?: walk->dir) = '\0';
		else if (strcmp(name, ".") &&
			 (size_t)snprintf(walk->dir + len, room, "/%s", name) >= room)
			return false;
		if (lstat(*walk->dir ? walk->dir : "/", &st))
			return false;
		walk->problem = check_owner_and_mode(&st);
		if (walk->problem)
			return false;
		if (!S_ISLNK(st.st_mode))
			continue;

		char target[PATH_MAX] = "";

		if (readlink(walk->dir, target, sizeof(target) - 1) <= 0 ||
		    ++walk->links > LINKS_MAX)
			return false;
		walk->dir[*target == '/' ? 0 : len] = '\0';
		if (!walk_path(walk, target))
			return false;
	}
	return true;
}

bool path_is_writable_only_by_root(const char *path, char *reason, size_t len)
{
	struct walk walk = {};

	if (walk_path(&walk, "."))
		walk_path(&walk, path);
	if (walk.problem)
		snprintf(reason, len, "%.160s: %s", *walk.dir ? walk.dir : "/", walk.problem);
	return !walk.problem;
}

bool device_files_writable_only_by_root(const struct device *device, char *reason, size_t len)
{
	if (!path_is_writable_only_by_root(device->agent, reason, len))
		return false;
	for_each_option(option, device) {
		char path[PATH_MAX];
		struct stat st;

		if (*option->value != '/')
			continue;
		snprintf(path, sizeof(path), "%.*s", (int)strcspn(option->value, " "),
			 option->value);
		if (!stat(path, &st) && S_ISREG(st.st_mode) &&
		    !path_is_writable_only_by_root(path, reason, len))
			return false;
	}
	return true;
}
