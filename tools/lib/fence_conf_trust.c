// SPDX-License-Identifier: GPL-2.0-only
/* See fence_conf_trust.h. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "fence_conf_trust.h"

#define LINKS_MAX	40	/* as the kernel's */

struct walk {
	char done[PATH_MAX];	/* without a link in it */
	char rest[PATH_MAX];	/* still to be walked */
	int links;
};

/* In a sticky directory nobody can replace what is root's. */
static const char *remedy(const struct stat *st)
{
	if (st->st_uid && st->st_uid != geteuid())
		return "belongs to somebody else; chown it to root";
	if (S_ISLNK(st->st_mode) || !(st->st_mode & 022) ||
	    (S_ISDIR(st->st_mode) && (st->st_mode & S_ISVTX)))
		return NULL;
	return "others may write it; chmod go-w it";
}

/* What the link says comes before the rest. */
static bool follow(struct walk *walk, const char *link)
{
	char target[PATH_MAX], rest[PATH_MAX];
	ssize_t len = readlink(link, target, sizeof(target) - 1);

	if (len <= 0 || ++walk->links > LINKS_MAX)
		return false;
	target[len] = '\0';
	if (*target == '/')
		*walk->done = '\0';
	len = snprintf(rest, sizeof(rest), "%s/%s", target, walk->rest);
	if (len >= (ssize_t)sizeof(rest))
		return false;
	strcpy(walk->rest, rest);
	return true;
}

/* The next part of the path, taken off; false: that was all. */
static bool next_part(struct walk *walk, char *part)
{
	const char *start = walk->rest + strspn(walk->rest, "/");
	size_t len = strcspn(start, "/");

	if (!len)
		return false;
	snprintf(part, NAME_MAX + 1, "%.*s", (int)len, start);
	memmove(walk->rest, start + len, strlen(start + len) + 1);
	return true;
}

/* Where @part leads; false: it is too long to be there. */
static bool enter(struct walk *walk, const char *part)
{
	size_t len = strlen(walk->done);

	if (!strcmp(part, ".."))
		*(strrchr(walk->done, '/') ?: walk->done) = '\0';
	else if (strcmp(part, "."))
		return (size_t)snprintf(walk->done + len,
					sizeof(walk->done) - len, "/%s",
					part) < sizeof(walk->done) - len;
	return true;
}

bool trust_file(const char *path, char *why, size_t len)
{
	struct walk walk = { .done = "" };
	char part[NAME_MAX + 1] = ".";
	const char *what;
	struct stat st;

	snprintf(walk.rest, sizeof(walk.rest), "%s", path);
	do {
		if (!enter(&walk, part) ||
		    lstat(*walk.done ? walk.done : "/", &st))
			return true;
		what = remedy(&st);
		if (what) {
			snprintf(why, len, "%.160s: %s",
				 *walk.done ? walk.done : "/", what);
			return false;
		}
		if (S_ISLNK(st.st_mode)) {
			char link[PATH_MAX];

			strcpy(link, walk.done);
			*strrchr(walk.done, '/') = '\0';
			if (!follow(&walk, link))
				return true;
		}
	} while (next_part(&walk, part));
	return true;
}

/* Keys and scripts; a value may have arguments behind the name. */
static bool names_file(const char *value, char *path)
{
	struct stat st;

	if (*value != '/')
		return false;
	snprintf(path, PATH_MAX, "%.*s", (int)strcspn(value, " "), value);
	return !stat(path, &st) && S_ISREG(st.st_mode);
}

bool trust_device(const struct device *device, char *why, size_t len)
{
	char path[PATH_MAX];
	size_t i;

	if (!trust_file(device->agent, why, len))
		return false;
	for (i = 0; i < device->nr_options; i++)
		if (names_file(device->options[i].value, path) &&
		    !trust_file(path, why, len))
			return false;
	return true;
}
