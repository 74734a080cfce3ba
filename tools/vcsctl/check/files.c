// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: NAME.conf and NAME.key on the local host. */
#include <string.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <time.h>
#include "lib/cluster/join_check.h"
#include "vcsctl/node_name.h"
#include "check.h"

/*
 * Maximum delay between the write of NAME.nodelist and the writes of NAME.conf and NAME.key that
 * belong to the same nodelist change.
 */
#define STORE_SLACK_S 10

/*
 * Returns true if a file's modification time @changed_s is after the join time @joined_s. A
 * modification time before the boot or in the future is ignored, because the clock must have been
 * wrong when the file was written.
 */
static bool is_modified_since_join(time_t changed_s, int64_t joined_s)
{
	time_t now_s = time(NULL);
	struct sysinfo info;

	return changed_s > joined_s && changed_s <= now_s + 1 &&
	       (sysinfo(&info) || changed_s > now_s - info.uptime);
}

/* Warn about files that were modified since the join, unless a nodelist change rewrote them. */
static void check_files_unmodified_since_join(struct check *check)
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
		if (!stat(paths[i], &file) && is_modified_since_join(file.st_mtime, joined_s))
			check_report(check, CHECK_WARN, "files",
				     "%s was modified after this node joined, and the change is not in effect; see vcs-cluster.conf(5) for how to apply it",
				     paths[i]);
}

static void report_join_error(void *check, const char *message)
{
	check_report(check, CHECK_FAIL, "files", "%s", message);
}

void check_config_files(struct check *check)
{
	const struct conf *conf = check->conf;
	unsigned char key[VCS_KEY_LEN];
	const char *reason = conf->no_key ? NULL :
					    key_file_read(conf->key_path, key);

	explicit_bzero(key, sizeof(key));
	if (check->self)
		check_report(check, CHECK_OK, "files",
			     "%s: %zu node%s, this host is %s", conf->path,
			     conf->nr_nodes, conf->nr_nodes == 1 ? "" : "s",
			     node_label_with_id(check->ctl, conf->path, check->self->nodeid));
	else
		check_report(check, CHECK_OK, "files", "%s", conf->path);
	conf_find_join_errors(conf, report_join_error, check);
	if (check->cluster)
		check_files_unmodified_since_join(check);
	if (reason)
		check_report(check, CHECK_FAIL, "key", "%s", reason);
}
