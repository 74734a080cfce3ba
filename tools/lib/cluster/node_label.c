// SPDX-License-Identifier: GPL-2.0-only
/* Looks up node names in the configuration files. The names are only for display. */
#include <glob.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>
#include "corosync_conf.h"
#include "lib/sys/ini_file.h"
#include "node_label.h"
#include "lib/sys/text.h"

struct name_search {
	struct ini_file ini;	/* must be first: the callback casts it to this struct */
	uint32_t nodeid;
	char *name;
};

static void copy_name_if_node_matches(void *arg, uint32_t nodeid, const char *name)
{
	struct name_search *search = arg;

	if (nodeid == search->nodeid)
		snprintf(search->name, NODE_NAME_SIZE, "%s", name);
}

static void copy_corosync_name_if_matches(void *arg, const struct corosync_node *node)
{
	if (*node->name)
		copy_name_if_node_matches(arg, node->nodeid, node->name);
}

static int copy_name_from_ini_key(struct ini_file *ini, const char *key, const char *value)
{
	if (!strcmp(key, "name"))
		copy_name_if_node_matches(ini, ini_file_section_nodeid(ini->section), value);
	return 0;
}

/*
 * Finds the configuration file of @cluster in @dir, or the files of all clusters if @cluster is
 * NULL. Returns the number of files, and sets @path to the last one.
 */
static size_t find_cluster_files(const char *dir, const char *cluster, char path[PATH_MAX])
{
	glob_t files = { 0 };
	size_t i, nr = 0;

	snprintf(path, PATH_MAX, "%s/%s.conf", dir, cluster ?: "*");
	glob(path, 0, NULL, &files);
	for (i = 0; i < files.gl_pathc; i++) {
		if (!strcmp(strrchr(files.gl_pathv[i], '/'), "/fence.conf"))
			continue;
		snprintf(path, PATH_MAX, "%s", files.gl_pathv[i]);
		nr++;
	}
	globfree(&files);
	return nr;
}

void node_name_read(const char *dir, const char *cluster, uint32_t nodeid,
		    char name[NODE_NAME_SIZE])
{
	char path[PATH_MAX];
	size_t nr_files = find_cluster_files(dir, cluster, path);
	struct name_search search = {
		.ini = { .name = path, .sections = "", .on_key = copy_name_from_ini_key },
		.nodeid = nodeid,
		.name = name,
	};

	*name = '\0';
	/*
	 * Give up if several cluster files match. Also ignore corosync.conf if vcs_cman is loaded:
	 * the file is then left over from a migration from corosync, and its node IDs may differ.
	 */
	if (nr_files > 1 || (!nr_files && !access("/sys/module/vcs_cman", F_OK)))
		return;
	search.ini.file = fopen(nr_files ? path : COROSYNC_CONF_PATH, "re");
	if (!search.ini.file)
		return;
	if (nr_files)
		ini_file_read(&search.ini);
	else
		corosync_conf_walk_nodes(search.ini.file, copy_corosync_name_if_matches, &search);
	fclose(search.ini.file);
	text_sanitize(name);
}
