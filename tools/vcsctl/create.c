// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl create: write the configuration file and the key of a new cluster. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include "conf.h"
#include "host.h"
#include "running.h"

static void print_file(FILE *file, const struct conf *conf,
		       const struct host *hosts, int nr)
{
	static const char head[] =
"# The cluster %s. This file is the same on every node, and so is %s.key.\n"
"# vcs-cluster.conf(5) explains it; \"vcsctl check %s\" checks it.\n"
"\n"
"[cluster]\n"
"%s";
	static const char of_two[] =
"# Of two nodes each can go on alone, once the other one is fenced.\n"
"two_node = 1\n";
	int i;

	fprintf(file, head, conf->cluster, conf->cluster, conf->cluster,
		nr == 2 ? of_two : "");
	for (i = 0; i < nr; i++) {
		fprintf(file, "\n[node %d]\n", i + 1);
		if (*hosts[i].name)
			fprintf(file, "name = %s\n", hosts[i].name);
		fprintf(file, "address = %s\n", hosts[i].address);
	}
}

/* Never overwrites an existing file. */
static FILE *create_file(const char *path, mode_t mode)
{
	static const char there[] =
"; before you remove it for another cluster, see that all nodes of this one have left or are off";
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w");

	if (!file)
		vcsctl_fail(VCSCTL_ERROR, "%s: %s%s", path, strerror(errno),
			    errno == EEXIST ? there : "");
	return file;
}

/* Sync and close @file, and delete it if that fails. */
static int finish_file(FILE *file, const char *path)
{
	bool good = !fflush(file) && !fsync(fileno(file));

	if (!fclose(file) && good)
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR, "%s: %s", path, strerror(errno));
	unlink(path);
	return VCSCTL_ERROR;
}

static int create_key(const char *path)
{
	unsigned char key[VCS_KEY_LEN];
	FILE *file = create_file(path, 0600);
	size_t i;

	if (!file)
		return VCSCTL_ERROR;
	/* getrandom() never returns a short read for so few bytes. */
	if (getrandom(key, sizeof(key), 0) != sizeof(key))
		exit(vcsctl_fail(VCSCTL_ERROR, "no random numbers: %s",
				 strerror(errno)));
	for (i = 0; i < sizeof(key); i++)
		fprintf(file, "%02x", key[i]);
	fputc('\n', file);
	explicit_bzero(key, sizeof(key));
	return finish_file(file, path);
}

/* Nodes with different keys can neither communicate with nor fence each other. */
static int refuse_second(const char *cluster)
{
	static const char both[] =
		"with a new key there would be two clusters, and both would write";
	char path[sizeof("/sys/cluster/") + VCS_NAME_MAX], address[INET6_ADDRSTRLEN + 16];

	snprintf(path, sizeof(path), "/sys/cluster/%s", cluster);
	if (!access(path, F_OK))
		return vcsctl_fail(VCSCTL_ERROR,
				   "this machine is in %s: %s. Copy lost files from another node; \"vcsctl key\" makes another key",
				   cluster, both);
	if (running_hear(address, sizeof(address)))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is in a cluster that has this machine as a node: %s. Copy the files from there; for another cluster all nodes leave first",
				   address, both);
	return VCSCTL_OK;
}

static int create(const struct conf *conf, const struct host *hosts, int nr)
{
	FILE *file;
	int ret = refuse_second(conf->cluster);

	if (ret)
		return ret;
	if (mkdir(CONF_DIR, 0700) && errno != EEXIST)
		return vcsctl_fail(VCSCTL_ERROR, "%s: %s", CONF_DIR,
				   strerror(errno));
	ret = create_key(conf->key_path);
	if (ret || !nr)
		return ret;
	file = create_file(conf->path, 0644);
	if (file) {
		print_file(file, conf, hosts, nr);
		ret = finish_file(file, conf->path);
	}
	if (file && !ret)
		return VCSCTL_OK;
	unlink(conf->key_path);
	return VCSCTL_ERROR;
}

static void print_next(const struct conf *conf, int nr)
{
	if (!nr) {
		printf("%s is made. Every node needs the same: if another one has\n"
		       "a key of this cluster already, copy that one here instead.\n",
		       conf->key_path);
		return;
	}
	printf("%s and %s are made.\n"
	       "Copy both to every other node, and say on each in " CONF_DIR "/fence.conf how\n"
	       "a dead node is fenced. Then join on each; for GFS2 by\n"
	       "  systemctl enable --now vcs@%s vcs-dlmd@%s\n"
	       "and without it by\n"
	       "  systemctl enable --now vcs@%s\n",
	       conf->path, conf->key_path, conf->cluster, conf->cluster,
	       conf->cluster);
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	struct host *hosts;
	struct conf conf;
	int i, nr, ret = VCSCTL_OK;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	nr = argc - optind - 1;
	if (nr < 0)
		vcsctl_usage(ctl, "say which cluster, and which machines are its nodes");
	conf_locate(&conf, argv[optind]);
	hosts = calloc(nr + 1, sizeof(*hosts));
	if (!hosts)
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	for (i = 0; i < nr && !ret; i++)
		ret = host_parse(argv[optind + 1 + i], &hosts[i]);
	if (!ret)
		ret = create(&conf, hosts, nr);
	free(hosts);
	if (!ret && ctl->json)
		printf("{}\n");
	else if (!ret)
		print_next(&conf, nr);
	return ret;
}

const struct vcsctl_cmd cmd_create = {
	.name = "create",
	.args = "CLUSTER [NODE...]",
	.summary = "write the file and the key of a new cluster",
	.options =
"A NODE is a host name, an address, or HOST=ADDRESS. For example:\n"
"  vcsctl create alpha node1=192.0.2.1 node2=192.0.2.2 node3=192.0.2.3\n"
"Without nodes only the key is made, for a file that is there.\n"
"\n",
	.run = run,
};
