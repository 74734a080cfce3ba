// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-upgrade: converts the files that earlier releases left in /etc/vcs and /var/lib/vcs, so that
 * no other program needs to know their formats. The guest files are on GFS2, which need not be
 * mounted during an upgrade, so vcs-guestd converts them (upgrade.c).
 *
 * Each step saves the original first, replaces a file atomically, and removes the old file last. A
 * run that was interrupted at any point is completed by the next run.
 */
#include <dirent.h>
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include "lib/cluster/state_version.h"
#include "lib/sys/file.h"
#include "lib/sys/record_dirs.h"
#include "convert.h"
#include "ini_upgrade.h"

#define CONF_SUFFIX	".conf"
#define ORIGINAL_SUFFIX	".orig"

static const char usage_text[] = "usage: vcs-upgrade [ROOT]\n"
"\n"
"Converts the files that earlier releases have stored in /etc/vcs and /var/lib/vcs,\n"
"below the directory ROOT if that is given. The originals are kept.\n";

struct path {
	char text[PATH_MAX];
};

static struct path conf_dir, state_dir, version_file;

[[gnu::format(printf, 1, 2)]]
static struct path make_path(const char *format, ...)
{
	struct path path;
	va_list args;

	va_start(args, format);
	if (vsnprintf(path.text, sizeof(path.text), format, args) >= PATH_MAX)
		errx(1, "%.200s...: the path is too long", path.text);
	va_end(args);
	return path;
}

static bool exists(const char *path)
{
	if (!access(path, F_OK))
		return true;
	if (errno != ENOENT)
		err(1, "%s", path);
	return false;
}

/* Returns the NUL-terminated contents, or NULL if @path is not a regular file. */
static char *read_file(const char *path, size_t *len)
{
	struct stat status;

	if (!exists(path) || stat(path, &status) || !S_ISREG(status.st_mode))
		return NULL;
	char *data = calloc(1, status.st_size + 1);
	auto_release(fclose) FILE *file = fopen(path, "re");

	if (!data || !file)
		err(1, "cannot read %s", path);
	*len = fread(data, 1, status.st_size, file);
	if (ferror(file))
		err(1, "cannot read %s", path);
	return data;
}

static void write_file(const char *path, const char *data, size_t len)
{
	if (file_replace(path, data, len))
		err(1, "cannot write %s", path);
}

/* Saves @data as the original of @path, without replacing a different original. */
static struct path save_original(const char *path, const char *data, size_t len)
{
	struct path copy = make_path("%s" ORIGINAL_SUFFIX, path);

	for (unsigned int i = 1; exists(copy.text); i++) {
		size_t old_len;
		autofree char *old = read_file(copy.text, &old_len);

		if (old && old_len == len && !memcmp(old, data, len))
			break;
		copy = make_path("%s" ORIGINAL_SUFFIX "-%u", path, i);
	}
	write_file(copy.text, data, len);
	return copy;
}

static void remove_file(const char *path, const char *directory)
{
	if (unlink(path) || !file_sync(directory))
		err(1, "cannot remove %s", path);
}

static void upgrade_conf(const char *name, char *(*convert)(const char *text))
{
	struct path path = make_path("%s/%s" CONF_SUFFIX, conf_dir.text, name);
	size_t len;
	autofree char *text = read_file(path.text, &len);

	/* Leave a file with a NUL byte alone: the conversion would cut it short. */
	if (!text || strlen(text) != len)
		return;
	autofree char *renamed = convert(text);
	/* The version is recorded last, so only files of an earlier release lack it. */
	autofree char *converted = exists(version_file.text) ? take_ptr(renamed) :
				   ini_upgrade_ambiguous_values(renamed);

	if (!strcmp(text, converted))
		return;
	struct path original = save_original(path.text, text, len);

	write_file(path.text, converted, strlen(converted));
	printf("converted %s; the original is %s\n", path.text, original.text);
}

/*
 * 1.0.0-rc1 ignored NAME.table and NAME.complete. If it has run the cluster, as its own files show,
 * they are outdated: a node that used NAME.table could no longer join the other nodes.
 */
static void upgrade_cluster(const char *name)
{
	struct path conf = make_path("%s/%s" CONF_SUFFIX, conf_dir.text, name);
	struct path table = make_path("%s/%s.table", conf_dir.text, name);
	struct path nodelist = make_path("%s/%s.nodelist", conf_dir.text, name);
	struct path complete = make_path("%s/%s.complete", state_dir.text, name);
	struct path bootstrapped = make_path("%s/%s.bootstrapped", state_dir.text, name);
	size_t len;

	upgrade_conf(name, convert_cluster_conf);

	char *data = read_file(table.text, &len);

	if (data) {
		struct path original = save_original(table.text, data, len);

		if (!exists(nodelist.text) && !exists(bootstrapped.text)) {
			convert_nodelist(data, len);
			write_file(nodelist.text, data, len);
			printf("converted %s to %s\n", table.text, nodelist.text);
		}
		remove_file(table.text, conf_dir.text);
		printf("moved %s to %s\n", table.text, original.text);
		free(data);
	}

	/* This comes last, because the step above takes NAME.bootstrapped for a file of rc1. */
	data = read_file(complete.text, &len);
	if (data) {
		struct path original = save_original(complete.text, data, len);
		autofree char *nodes = read_file(conf.text, &len);
		autofree char *record = nodes ? convert_bootstrap_record(data, nodes) : NULL;

		if (record && !exists(bootstrapped.text)) {
			write_file(bootstrapped.text, record, strlen(record));
			printf("converted %s to %s\n", complete.text, bootstrapped.text);
		}
		remove_file(complete.text, state_dir.text);
		printf("moved %s to %s\n", complete.text, original.text);
		free(data);
	}
}

static void upgrade_conf_files(void)
{
	struct dirent **entries;
	int nr = exists(conf_dir.text) ? scandir(conf_dir.text, &entries, NULL, alphasort) : 0;

	if (nr < 0)
		err(1, "cannot read %s", conf_dir.text);
	for (int i = 0; i < nr; i++) {
		char *name = entries[i]->d_name, *suffix = strrchr(name, '.');

		if (!suffix || strcmp(suffix, CONF_SUFFIX))
			continue;
		*suffix = '\0';
		if (strcmp(name, "fence"))
			upgrade_cluster(name);
		else
			upgrade_conf(name, convert_fence_conf);
	}
}

/* Only the directory's name has changed. If both exist, the results of 0.5.0 are outdated. */
static void upgrade_fence_test_results(void)
{
	struct path from = make_path("%s/tried", state_dir.text);
	struct path to = make_path("%s/fence-tests", state_dir.text);

	if (!exists(from.text) || exists(to.text))
		return;
	if (rename(from.text, to.text) || !file_sync(state_dir.text))
		err(1, "cannot rename %s", from.text);
	printf("moved %s to %s\n", from.text, to.text);
}

static void record_state_version(void)
{
	char text[16];

	if (exists(version_file.text))
		return;
	write_file(version_file.text, text, sprintf(text, "%u\n", STATE_VERSION));
	chmod(version_file.text, 0644);
}

int main(int argc, char **argv)
{
	const char *root = argc > 1 ? argv[1] : "";

	if (argc > 2 || *root == '-') {
		bool wants_help = !strcmp(root, "-h") || !strcmp(root, "--help");

		fputs(usage_text, wants_help ? stdout : stderr);
		return wants_help ? 0 : 2;
	}
	conf_dir = make_path("%s/etc/vcs", root);
	state_dir = make_path("%s" STATE_DIR, root);
	version_file = make_path("%s/" STATE_VERSION_FILE, state_dir.text);

	/* bootstrap_record_update() takes the same lock. */
	umask(0022);
	mkdir(state_dir.text, 0755);
	int lock = open(state_dir.text, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (lock < 0 || flock(lock, LOCK_EX))
		err(1, "%s", state_dir.text);
	const char *error = state_version_check(state_dir.text);

	if (error)
		errx(1, "%s", error);
	upgrade_conf_files();
	upgrade_fence_test_results();
	record_state_version();
	return 0;
}
