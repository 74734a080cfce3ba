// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl cluster create: write the configuration file and the key of a new cluster. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>
#include "../../../include/vcs_join_rules.h"
#include "vcsctl/interface.h"
#include "vcsctl/probe.h"
#include "join_check.h"

static void write_initial_conf(FILE *file, const struct conf *conf, const struct host *hosts,
			       int nr)
{
	static const char head[] =
"# Cluster %s. This file and %s.key must be identical on every node.\n"
"# See vcs-cluster.conf(5). Verify with \"vcsctl check %s\".\n"
"\n"
"[cluster]\n"
"%s";
	static const char two_node[] =
"# Either node may continue alone after fencing the other.\n"
"two_node = 1\n";
	char text[INET6_ADDRSTRLEN];
	int i, link;

	fprintf(file, head, conf->cluster, conf->cluster, conf->cluster, nr == 2 ? two_node : "");
	for (i = 0; i < nr; i++) {
		fprintf(file, "\n[node %d]\n", i + 1);
		if (*hosts[i].name)
			fprintf(file, "name = %s\n", hosts[i].name);
		fprintf(file, "address = %s\n", hosts[i].address);
		for (link = 1; link < VCS_LINKS_MAX && hosts[i].links[link].family; link++)
			fprintf(file, "link%d = %s\n", link,
				link_addr_text(&hosts[i].links[link], text));
	}
}

/* Check the file that write_initial_conf() would write. Returns an exit code. */
static int check_initial_conf(const struct conf *conf, const struct host *hosts, int nr)
{
	char *text, error[INI_FILE_ERROR_MAX];
	struct conf parsed = *conf;
	size_t len;
	FILE *file = open_memstream(&text, &len);
	int ret;

	if (file) {
		write_initial_conf(file, conf, hosts, nr);
		file = fclose(file) ? NULL : fmemopen(text, len, "r");
	}
	if (!file)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	snprintf(parsed.path, sizeof(parsed.path), "cannot create %s.conf", conf->cluster);
	ret = conf_parse(&parsed, file, error, sizeof(error)) ?
	      vcsctl_fail(VCSCTL_USAGE, "%s", error) : conf_check_joinable(&parsed);
	conf_free(&parsed);
	fclose(file);
	free(text);
	return ret;
}

#define EXISTS_HINT \
	"; before deleting the file, make sure that all nodes of the existing cluster have left or are powered off"

/* Create a new file. Prints an error and returns NULL on failure, or if the file exists. */
static FILE *create_file(const char *path, mode_t mode)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w");

	if (!file)
		vcsctl_fail(VCSCTL_ERROR, "%s: %s%s", path, strerror(errno),
			    errno == EEXIST ? EXISTS_HINT : "");
	return file;
}

/* Sync and close @file. If either step fails, delete the file. */
static int sync_and_close_file(FILE *file, const char *path)
{
	bool ok = !fflush(file) && !fsync(fileno(file));

	if (!fclose(file) && ok)
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR, "%s: %s", path, strerror(errno));
	unlink(path);
	return VCSCTL_ERROR;
}

static int create_key_file(const char *path)
{
	unsigned char key[VCS_KEY_LEN];
	FILE *file = create_file(path, 0600);
	size_t i;

	if (!file)
		return VCSCTL_ERROR;
	/* getrandom() never returns a short read for so few bytes. */
	if (getrandom(key, sizeof(key), 0) != sizeof(key))
		exit(vcsctl_fail(VCSCTL_ERROR, "cannot generate a key: %s", strerror(errno)));
	for (i = 0; i < sizeof(key); i++)
		fprintf(file, "%02x", key[i]);
	fputc('\n', file);
	explicit_bzero(key, sizeof(key));
	return sync_and_close_file(file, path);
}

/* Fail if the cluster is already running, because a new key would create a second cluster. */
static int refuse_if_cluster_exists(const char *cluster)
{
	static const char danger[] =
		"a new key would create a second cluster that writes to the same storage";
	char path[sizeof("/sys/cluster/") + VCS_NAME_MAX], address[INET6_ADDRSTRLEN + 16];

	snprintf(path, sizeof(path), "/sys/cluster/%s", cluster);
	if (!access(path, F_OK))
		return vcsctl_fail(VCSCTL_ERROR,
				   "this host is already in cluster %s, so %s. If the configuration or the key is missing on this host, copy /etc/vcs from another node. To change the key, run \"vcsctl key rotate\"",
				   cluster, danger);
	if (detect_incoming_cluster_heartbeat(address, sizeof(address)))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is in a running cluster that lists this host as a node, so %s. To join the running cluster, copy /etc/vcs from one of its members. To create a new cluster, first make all members leave",
				   address, danger);
	return VCSCTL_OK;
}

static int create_cluster_files(const struct conf *conf, const struct host *hosts, int nr)
{
	FILE *file;
	int ret = refuse_if_cluster_exists(conf->cluster);

	if (ret)
		return ret;
	if (mkdir(CONF_DIR, 0700) && errno != EEXIST)
		return vcsctl_fail(VCSCTL_ERROR, "%s: %s", CONF_DIR, strerror(errno));
	ret = create_key_file(conf->key_path);
	if (ret || !nr)
		return ret;
	file = create_file(conf->path, 0644);
	if (file) {
		write_initial_conf(file, conf, hosts, nr);
		ret = sync_and_close_file(file, conf->path);
	}
	if (file && !ret)
		return VCSCTL_OK;
	unlink(conf->key_path);
	return VCSCTL_ERROR;
}

/* Warn if the only link of this host is a bond that fails over too slowly. */
static void warn_if_bond_failover_is_slow(const struct host *hosts, int nr)
{
	struct link_interface interface;
	char advice[BOND_ADVICE_MAX];

	for (int i = 0; i < nr; i++)
		if (!hosts[i].links[1].family &&
		    link_interface_find(&interface, &hosts[i].links[0]) &&
		    bond_failover_is_too_slow(interface.name, default_failure_timeout_ms(), advice))
			fprintf(stderr, "vcsctl: warning: %s\n", advice);
}

static void print_post_create_instructions(const struct conf *conf, int nr)
{
	if (!nr) {
		printf("Created %s. All nodes need the same key: if another node\n"
		       "already has a key for this cluster, copy that key here instead.\n",
		       conf->key_path);
		return;
	}
	printf("Created %s and %s.\n"
	       "Copy both to every other node, and configure fencing in " CONF_DIR "/fence.conf\n"
	       "on each. Then start the cluster on each node. With GFS2:\n"
	       "  systemctl enable --now vcs@%s vcs-dlmd@%s\n"
	       "Without GFS2:\n"
	       "  systemctl enable --now vcs@%s\n",
	       conf->path, conf->key_path, conf->cluster, conf->cluster, conf->cluster);
}

static int create_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct host *hosts;
	struct conf conf;
	int i, nr, ret = VCSCTL_OK;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	nr = argc - optind - 1;
	if (nr < 0)
		vcsctl_usage(ctl, "specify a cluster name and its nodes");
	conf_locate(&conf, argv[optind]);
	/* A leading hyphen would look like an option, and a leading dot would hide the files. */
	if (!vcs_cluster_name_is_valid(conf.cluster) || strchr("-.", *conf.cluster))
		return vcsctl_fail(VCSCTL_USAGE,
				   "invalid name \"%s\": %s; it must not start with a dot or a hyphen",
				   conf.cluster, CONF_NAME_RULE);
	hosts = calloc(nr + 1, sizeof(*hosts));
	if (!hosts)
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	for (i = 0; i < nr && !ret; i++)
		ret = host_parse(argv[optind + 1 + i], &hosts[i]);
	if (!ret && nr)
		ret = check_initial_conf(&conf, hosts, nr);
	if (!ret)
		ret = create_cluster_files(&conf, hosts, nr);
	if (!ret)
		warn_if_bond_failover_is_slow(hosts, nr);
	free(hosts);
	if (!ret && ctl->json)
		printf("{}\n");
	else if (!ret)
		print_post_create_instructions(&conf, nr);
	return ret;
}

const struct vcsctl_cmd cmd_cluster_create = {
	.name = "cluster create",
	.args = "CLUSTER [NODE...]",
	.summary = "create the configuration and key for a new cluster",
	.options =
"NODE is a host name, an address, or HOST=ADDRESS. For example:\n"
"  vcsctl cluster create alpha node1=192.0.2.1 node2=192.0.2.2 node3=192.0.2.3\n"
"For redundant links, append up to three more addresses to each node:\n"
"  vcsctl cluster create alpha node1=192.0.2.1,198.51.100.1 ...\n"
"Without nodes, only the key is created, for use with an existing configuration.\n"
"\n",
	.run = create_main,
};
