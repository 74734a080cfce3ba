// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-fenced -t: asks each device for the state of its node, and prints what it says. Nodes
 * without a section of their own stand in the files of clusters, beside that of the daemon.
 */
#include <err.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/fence_status.h"
#include "fenced.h"

static void print(void *arg, const struct answer *answer)
{
	const struct target *target = answer->target;
	const struct device *device = answer->device;
	bool *failed = arg;
	const char *line;

	printf("node %s%s%u: ", target->cluster ?: "",
	       target->cluster ? "/" : "", target->nodeid);
	if (device->name)
		printf("level %u: %s: ", device->level, device->name);
	printf("%s: %s\n", device->agent, answer->text);
	for (line = answer->more; *line; line += strlen(line) + 1)
		printf("  it said: %s\n", line);
	fflush(stdout);
	*failed |= !answer->good;
}

struct asked {
	const struct config *config;
	struct target **targets;
	size_t nr;
};

static void add(struct asked *asked, const char *cluster, uint32_t nodeid)
{
	struct target *target = config_target(asked->config, cluster, nodeid);

	if (!target)
		return;
	asked->targets = reallocarray(asked->targets, asked->nr + 1,
				      sizeof(*asked->targets));
	if (!asked->targets)
		errx(1, "out of memory");
	asked->targets[asked->nr++] = target;
}

/* vcsctl complains of what is wrong in it. */
static void add_file(struct asked *asked, const char *path)
{
	const struct config *config = asked->config;
	const char *name = strrchr(path, '/') + 1;
	char cluster[VCS_NAME_MAX + 1], line[512];
	FILE *file = fopen(path, "re");
	unsigned int nodeid;

	snprintf(cluster, sizeof(cluster), "%.*s",
		 (int)(strlen(name) - strlen(".conf")), name);
	while (file && config_serves(config, cluster) &&
	       fgets(line, sizeof(line), file))
		if (sscanf(line, " [node %u]", &nodeid) == 1 &&
		    !config_section(config, cluster, nodeid) &&
		    !config_section(config, NULL, nodeid))
			add(asked, cluster, nodeid);
	if (file)
		fclose(file);
}

static void add_files(struct asked *asked, const char *path)
{
	char pattern[PATH_MAX];
	glob_t files;
	size_t i;

	snprintf(pattern, sizeof(pattern), "%.*s/*.conf",
		 (int)(strrchr(path, '/') - path), path);
	if (glob(pattern, 0, NULL, &files))
		return;
	for (i = 0; i < files.gl_pathc; i++)
		add_file(asked, files.gl_pathv[i]);
	globfree(&files);
}

/* Does [default] fence nodes that nobody has named? */
static void print_others(const struct config *config)
{
	struct target *target = config_target(config, NULL, 0);
	struct target *other = config_target(config, NULL, UINT32_MAX);

	if (target && !other)
		printf("other nodes: not fenced: each needs a section [node N] with its plug\n");
	target_free(target);
	target_free(other);
}

int check_config(const char *path, const struct config *config)
{
	struct asked asked = { .config = config };
	bool failed = false;
	size_t i;

	for (i = 0; i < config->nr_nodes; i++)
		add(&asked, config->nodes[i].cluster, config->nodes[i].nodeid);
	add_files(&asked, path);
	ask_devices(asked.targets, asked.nr, print, &failed);
	print_others(config);
	if (!asked.nr)
		warnx("nothing was asked: neither %s nor a cluster's file beside it names a node",
		      path);
	failed |= !asked.nr;
	for (i = 0; i < asked.nr; i++)
		target_free(asked.targets[i]);
	free(asked.targets);
	return failed;
}
