// SPDX-License-Identifier: GPL-2.0-only
/*
 * Loads fence.conf. The file is reread for every fence request, because an outdated copy could
 * power off the wrong machine, and "vcsctl check" validates only the file on disk.
 */
#include <err.h>
#include <sys/stat.h>
#include "lib/sys/clock.h"
#include "lib/sys/file.h"
#include "lib/sys/record_dirs.h"
#include "lib/sys/strbuf.h"
#include "fenced.h"

/* After an error, check again, because installing an agent does not change fence.conf. */
#define RECHECK_MS	60000

/* The check that finds errors before a node has to be fenced. It also stores the metadata. */
static struct {
	struct fenced *fenced;
	struct stat file;	/* fence.conf when the check began */
	uint64_t began_ms;
	struct config *config;	/* NULL unless the check is running */
	size_t next;		/* index of the next [node] section; [default] comes last */
	struct target *target;
	struct fence_run *run;
	char error[CONFIG_ERROR_MAX], logged[CONFIG_ERROR_MAX];
} check;

static void note_node_error(const char *device, const char *text)
{
	char node[32] = "[default]";

	if (check.target->nodeid)
		snprintf(node, sizeof(node), "[node %u]", check.target->nodeid);
	if (!*check.error)
		snprintf(check.error, sizeof(check.error), "%.100s: %s: %s%s%s", check.fenced->path,
			 node, device ?: "", device ? ": " : "", text);
}

static void on_validation_step(void *, const struct fence_step *step)
{
	note_node_error(step->device->name, step->text);
}

static void check_finish(void)
{
	config_free(take_ptr(check.config));
	if (*check.error && strcmp(check.error, check.logged))
		log_text(LOG_ERR, "%s", check.error);
	strcpy(check.logged, check.error);
	unlink(FENCE_CONF_ERROR_FILE);
	if (!*check.error)
		return;
	mkdir(RUN_DIR, 0755);
	if (!file_write_synced(FENCE_CONF_ERROR_FILE, 0644, check.error, strlen(check.error)))
		log_text(LOG_ERR, "cannot create " FENCE_CONF_ERROR_FILE ": %m");
}

static void check_next_section(void *, const struct fence_outcome *)
{
	const struct config *config = check.config;

	check.run = NULL;
	target_free(take_ptr(check.target));
	while (!check.target && check.next < config->nr_nodes) {
		const struct section *section = &config->nodes[check.next++];

		check.target = config_build_target(config, section->cluster, section->nodeid);
	}
	/* Next to node sections, [default] alone need not be complete. */
	if (!config->nr_nodes && !check.next++)
		check.target = config_build_target(config, NULL, 0);
	if (!check.target) {
		check_finish();
		return;
	}
	if (check.target->duplicate_nodeid) {
		autofree char *text =
			format(CONFIG_MSG_DUPLICATE,
			       format_node_section(check.target->duplicate_nodeid, NULL).text);

		note_node_error(NULL, text);
	}
	check.run = fence_run_start(check.fenced->loop, &(struct fence_order){
		.verb = FENCE_VALIDATE, .target = check.target, .devices = ALL_DEVICES,
		.background = true, .finished = on_validation_step, .done = check_next_section,
	});
}

void config_check_poll(struct fenced *f)
{
	struct stat file = { 0 };

	stat(f->path, &file);
	if (check.config ||
	    (check.fenced && file.st_ino == check.file.st_ino &&
	     !memcmp(&file.st_ctim, &check.file.st_ctim, sizeof(file.st_ctim)) &&
	     (!*check.error || now_ms() - check.began_ms < RECHECK_MS)))
		return;
	check.fenced = f;
	check.file = file;
	check.began_ms = now_ms();
	check.next = 0;
	check.config = config_load(f->path, check.error);
	if (!check.config) {
		check_finish();
		return;
	}
	*check.error = '\0';
	check_next_section(NULL, NULL);
}

void config_check_stop(void)
{
	if (check.run)
		fence_run_abort(check.run);
	target_free(check.target);
	config_free(check.config);
	unlink(FENCE_CONF_ERROR_FILE);
}

char *make_absolute_path(const char *path)
{
	if (*path == '/')
		return copy_string(path);

	autofree char *dir = getcwd(NULL, 0);

	if (!dir)
		err(1, "%s", path);
	return format("%s/%s", dir, path);
}

void fenced_log_config_warnings(const struct fenced *f)
{
	if (f->config->readable_by_others)
		log_text(LOG_WARNING, "%s: " CONFIG_MSG_READABLE, f->path);
	if (f->config->cycle_ignored)
		log_text(LOG_WARNING, "%s: " CONFIG_MSG_CYCLE, f->path);
}

bool fenced_load_config(struct fenced *f)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_load(f->path, error);

	if (!config) {
		log_text(LOG_ERR, "%s; this node cannot fence until the file is corrected", error);
		return false;
	}
	config_free(f->config);
	f->config = config;
	return true;
}

struct target *fenced_load_target(const struct fenced *f, const char *cluster, uint32_t nodeid)
{
	char error[CONFIG_ERROR_MAX];
	auto_release(config_free) struct config *config = config_load(f->path, error);

	if (!config || !config_serves_cluster(config, cluster))
		return NULL;
	return config_build_target(config, cluster, nodeid);
}

uint32_t cluster_attr_read_u32(const char *cluster, const char *attr)
{
	return file_read_number(0, "/sys/cluster/%s/%s", cluster, attr);
}

bool local_node_is_witness(const struct fenced *f, const char *cluster)
{
	return config_is_witness(f->config, cluster, cluster_attr_read_u32(cluster, "local_node"));
}
