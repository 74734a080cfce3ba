// SPDX-License-Identifier: GPL-2.0-only
/* See fence_file.h. */
#include <errno.h>
#include <glob.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include "../vcs-fenced/config.h"
#include "edit.h"
#include "fence_file.h"

/* Where there are several clusters, [node 4] may be another machine. */
static const char *title_of(const struct conf *conf, const char *text, uint32_t nodeid)
{
	static char title[VCS_NAME_MAX + 20];
	char *body;

	snprintf(title, sizeof(title), "node %s/%u", conf->cluster, nodeid);
	body = edit_body(text, title);
	if (!body && !conf_is_of_several(conf))
		snprintf(title, sizeof(title), "node %u", nodeid);
	free(body);
	return title;
}

/* How many sections for nodes it has; -1 with @error: vcs-fenced would refuse it. */
static int parse(const struct conf *conf, char *text, char *error)
{
	FILE *file = fmemopen(text, strlen(text), "r");
	struct config *config = file ? config_parse(file, conf->fence_path, error) : NULL;
	int nr = config ? (int)config->nr_nodes : -1;

	if (file)
		fclose(file);
	else
		snprintf(error, CONFIG_ERROR_MAX, "out of memory");
	config_free(config);
	return nr;
}

int fence_file_get(const struct conf *conf, uint32_t nodeid, char **body)
{
	char *text = edit_read(conf->fence_path, NULL), error[CONFIG_ERROR_MAX];
	int nr, ret = VCSCTL_OK;

	*body = NULL;
	if (!text)
		return errno == ENOENT ? VCSCTL_OK :
		       vcsctl_fail(VCSCTL_ERROR, "%s: %s", conf->fence_path, strerror(errno));
	nr = parse(conf, text, error);
	if (nr > 0)
		*body = edit_body(text, title_of(conf, text, nodeid));
	if (nr < 0)
		ret = vcsctl_fail(VCSCTL_USAGE, "%s", error);
	else if (nr && !*body)
		ret = vcsctl_fail(VCSCTL_USAGE,
				  "how is that node fenced? Write a section [%s] into %s on this host, and the others get it",
				  title_of(conf, text, nodeid), conf->fence_path);
	free(text);
	return ret;
}

static int failed(const struct conf *conf, char *error)
{
	snprintf(error, CONFIG_ERROR_MAX, "%.200s: %s", conf->fence_path, strerror(errno));
	return -1;
}

int fence_file_put(const struct conf *conf, uint32_t nodeid, const char *body,
		   char error[INI_FILE_ERROR_MAX])
{
	char *text = edit_read(conf->fence_path, NULL), *old;
	const char *title;
	int ret = 0;

	/* This node fences nobody. */
	if (!text)
		return errno == ENOENT ? 0 : failed(conf, error);
	title = title_of(conf, text, nodeid);
	old = edit_body(text, title);
	if (old && body ? strcmp(old, body) : old != body) {
		edit_section(&text, title, body);
		if (parse(conf, text, error) < 0)
			ret = -1;
		else if (edit_write(conf->fence_path, text, strlen(text)))
			ret = failed(conf, error);
	}
	if (!ret)
		fence_file_signal(SIGHUP);
	free(old);
	free(text);
	return ret;
}

bool fence_file_signal(int sig)
{
	bool runs = false;
	char name[16];
	glob_t names;
	FILE *file;
	size_t i;

	if (glob("/proc/[0-9]*/comm", 0, NULL, &names))
		return false;
	for (i = 0; i < names.gl_pathc; i++) {
		file = fopen(names.gl_pathv[i], "re");
		if (!file)
			continue;
		if (fgets(name, sizeof(name), file) && !strcmp(name, "vcs-fenced\n")) {
			kill(atoi(names.gl_pathv[i] + strlen("/proc/")), sig);
			runs = true;
		}
		fclose(file);
	}
	globfree(&names);
	return runs;
}
