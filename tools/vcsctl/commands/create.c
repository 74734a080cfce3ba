// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl cluster create: write the configuration file and the key of a new cluster. */
#include <fcntl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include "../../../include/vcs_join_rules.h"
#include "lib/cluster/heartbeat_listen.h"
#include "lib/cluster/key.h"
#include "lib/cluster/links.h"
#include "lib/sys/file.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/interface.h"
#include "commands.h"

#define SECOND_CLUSTER "a new key would create a second cluster that writes to the same storage"

/* Returns an exit code. @hosts has @nr arguments. */
static int format_conf(struct strbuf *text, const char *cluster, char **hosts, int nr)
{
	strbuf_add(text,
		   "# Cluster %s. This file and %s.key must be identical on every node.\n"
		   "# See vcs-cluster.conf(5). Verify with \"vcsctl check %s\".\n"
		   "\n[cluster]\n", cluster, cluster, cluster);
	if (nr == 2)
		strbuf_add(text, "# Either node may continue alone after fencing the other.\n"
				 "two_node = 1\n");
	for (int i = 0; i < nr; i++) {
		struct cluster_node node = {};
		int ret = host_parse(hosts[i], &node);

		if (ret)
			return ret;
		strbuf_add(text, "\n[node %d]\n", i + 1);
		if (*node.name)
			strbuf_add(text, "name = %s\n", node.name);
		strbuf_add(text, "address = %s\n", link_addr_format(node.links).text);
		for (int link = 1; link < VCS_LINKS_MAX && node.links[link].family; link++)
			strbuf_add(text, "link%d = %s\n", link,
				   link_addr_format(&node.links[link]).text);
	}
	return VCSCTL_OK;
}

static int refuse_if_cluster_exists(const char *cluster)
{
	struct link_addr sender;

	if (file_exists("/sys/cluster/%s", cluster))
		return vcsctl_fail(VCSCTL_ERROR,
				   "this host is already in cluster %s, so %s. If the configuration or the key is missing on this host, copy /etc/vcs from another node. To change the key, run \"vcsctl key rotate\"",
				   cluster, SECOND_CLUSTER);
	if (detect_incoming_cluster_heartbeat(&sender))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is in a running cluster that lists this host as a node, so %s. To join the running cluster, copy /etc/vcs from one of its members. To create a new cluster, first make all members leave",
				   link_addr_format(&sender).text, SECOND_CLUSTER);
	return VCSCTL_OK;
}

/* Fails if the file exists, and leaves no partial file. */
static int create_file(const char *path, mode_t mode, const char *text)
{
	autoclose int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);

	if (fd < 0)
		return vcsctl_fail(VCSCTL_ERROR, "%s: %m%s", path, errno != EEXIST ? "" :
				   "; before deleting the file, make sure that all nodes of the existing cluster have left or are powered off");
	if (dprintf(fd, "%s", text) >= 0 && !fsync(fd))
		return VCSCTL_OK;
	vcsctl_fail(VCSCTL_ERROR, "%s: %m", path);
	unlink(path);
	return VCSCTL_ERROR;
}

static int create_key_file(const char *path)
{
	unsigned char key[VCS_KEY_LEN];
	char text[KEY_TEXT_SIZE];

	if (mkdir(CONF_DIR, 0700) && errno != EEXIST)
		return vcsctl_fail(VCSCTL_ERROR, CONF_DIR ": %m");
	if (getentropy(key, sizeof(key)))
		return vcsctl_fail(VCSCTL_ERROR, "cannot generate a key: %m");
	key_file_format(text, key);
	int ret = create_file(path, 0600, text);

	explicit_bzero(key, sizeof(key));
	explicit_bzero(text, sizeof(text));
	return ret;
}

/* Warn if the only link of this host is a bond that fails over too slowly. */
static void warn_if_bond_is_slow(const struct conf *conf)
{
	struct link_interface interface;
	char advice[BOND_ADVICE_MAX];

	conf_for_each_node(node, conf)
		if (!node->links[1].family && link_interface_find(&interface, node->links) &&
		    bond_failover_is_too_slow(interface.name, default_failure_timeout_ms(), advice))
			fprintf(stderr, "vcsctl: warning: %s\n", advice);
}

static int create_main(struct vcsctl *ctl)
{
	int nr = ctl->nr_args - 1;
	DEFINE_STRBUF(text);
	DEFINE_CONF(conf);

	conf_locate(&conf, *ctl->args);
	const char *name = conf.cluster;
	autofree char *path = copy_string(conf.path);

	/* A leading hyphen would look like an option, and a leading dot would hide the files. */
	if (!vcs_cluster_name_is_valid(name) || strchr("-.", *name))
		return vcsctl_fail(VCSCTL_USAGE,
				   "invalid name \"%s\": %s; it must not start with a dot or a hyphen",
				   name, CONF_NAME_RULE);
	int ret = format_conf(&text, name, ctl->args + 1, nr);

	/* Errors in the text begin with the path. */
	snprintf(conf.path, sizeof(conf.path), "cannot create %s", basename(path));
	if (!ret && nr)
		ret = conf_report(&conf, conf_parse(&conf, text.text)) ?:
		      conf_check_joinable(&conf);
	ret = ret ?: refuse_if_cluster_exists(name) ?: create_key_file(conf.key_path);
	if (ret)
		return ret;
	if (nr && create_file(path, 0644, text.text)) {
		unlink(conf.key_path);
		return VCSCTL_ERROR;
	}
	warn_if_bond_is_slow(&conf);
	if (ctl->json)
		puts("{}");
	else if (!nr)
		printf("Created %s. All nodes need the same key: if another node\n"
		       "already has a key for this cluster, copy that key here instead.\n",
		       conf.key_path);
	else
		printf("Created %s and %s.\n"
		       "Copy both to every other node, and configure fencing in %s/fence.conf\n"
		       "on each. Then start the cluster on each node. With GFS2:\n"
		       "  systemctl enable --now vcs@%s vcs-dlmd@%s\n"
		       "Without GFS2:\n"
		       "  systemctl enable --now vcs@%s\n",
		       path, conf.key_path, CONF_DIR, name, name, name);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_cluster_create = {
	.name = "cluster create",
	.args = "CLUSTER [NODE...]",
	.summary = "create the configuration and key for a new cluster",
	.about =
"NODE is a host name, an address, or HOST=ADDRESS. For example:\n"
"  vcsctl cluster create alpha node1=192.0.2.1 node2=192.0.2.2 node3=192.0.2.3\n"
"For redundant links, append up to three more addresses to each node:\n"
"  vcsctl cluster create alpha node1=192.0.2.1,198.51.100.1 ...\n"
"Without nodes, only the key is created, for use with an existing configuration.\n",
	.min_args = 1, .max_args = ANY_NUMBER, .hint = "specify a cluster name and its nodes",
	.main = create_main,
};
