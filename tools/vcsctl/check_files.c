// SPDX-License-Identifier: GPL-2.0-only
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <time.h>
#include "check.h"

/* time allowed for rewriting the files after a nodelist is stored */
#define STORE_SLACK_S 10

static void check_report_file_digest(struct check *check)
{
	const struct conf *conf = check->conf;
	char digest[65] = "";
	FILE *pipe;

	/* Pass the paths in the environment, so that the shell does not parse them. */
	setenv("CONF", conf->path, 1);
	setenv("KEY", conf->no_key ? "/dev/null" : conf->key_path, 1);
	pipe = popen("cat \"$CONF\" \"$KEY\" | sha256sum", "re");
	if (pipe && fread(digest, 1, 64, pipe) == 64)
		check_report(check, CHECK_OK, "files",
			     "configuration and key checksum %.4s-%.4s; it must be the same on every node",
			     digest, digest + 4);
	if (pipe)
		pclose(pipe);
}

/*
 * If the clock was behind at boot, the join appears older than the files. Count only modification
 * times between the boot and now.
 */
static bool modified_since_join(time_t changed_s, int64_t joined_s)
{
	time_t now_s = time(NULL);
	struct sysinfo info;

	return changed_s > joined_s && changed_s <= now_s + 1 &&
	       (sysinfo(&info) || changed_s > now_s - info.uptime);
}

/* A node reads the files when it joins, and rewrites them after each nodelist change. */
static void check_files_unmodified(struct check *check)
{
	const char *const paths[] = { check->conf->path, check->conf->key_path };
	json_t *log = vcsctl_dump(check->ctl, VCS_CMD_GET_LOG, check->conf->cluster);
	int64_t joined_s = INT64_MAX;
	const json_t *entry;
	struct stat file;
	size_t i;

	json_array_foreach(log, i, entry)
		if (!strcmp(vcs_json_str(entry, "log_code"), "join"))
			joined_s = vcs_json_int(entry, "time_ns") / 1000000000;
	json_decref(log);
	if (!stat(check->conf->nodelist_path, &file) && file.st_mtime >= joined_s)
		joined_s = file.st_mtime + STORE_SLACK_S;
	for (i = 0; i < 2; i++)
		if (!stat(paths[i], &file) && modified_since_join(file.st_mtime, joined_s))
			check_report(check, CHECK_WARN, "files",
				     "%s was modified after this node joined, and the change is not in effect; see vcs-cluster.conf(5) for how to apply it",
				     paths[i]);
}

void check_files(struct check *check)
{
	const struct conf *conf = check->conf;
	unsigned char key[VCS_KEY_LEN];
	const char *reason = conf->no_key ? NULL :
					    vcsctl_try_read_key(conf->key_path, key);

	explicit_bzero(key, sizeof(key));
	if (check->self)
		check_report(check, CHECK_OK, "files",
			     "%s: %zu node%s, this host is node %u", conf->path,
			     conf->nr_nodes, conf->nr_nodes == 1 ? "" : "s",
			     check->self->nodeid);
	else
		check_report(check, CHECK_OK, "files", "%s", conf->path);
	if (check->cluster)
		check_files_unmodified(check);
	if (reason)
		check_report(check, CHECK_FAIL, "key", "%s", reason);
	else
		check_report_file_digest(check);
}
