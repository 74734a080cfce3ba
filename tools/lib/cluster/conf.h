/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The cluster configuration, /etc/vcs/NAME.conf, which is identical on every node. See
 * vcs-cluster.conf(5).
 *
 * A function that "fails in @conf" returns 0, or a positive errno with a message in conf->error.
 * EINVAL means that a file is wrong.
 */
#ifndef LIB_CLUSTER_CONF_H
#define LIB_CLUSTER_CONF_H

#include <limits.h>
#include "lib/net/node.h"
#include "lib/sys/array.h"
#include "lib/sys/ini_file.h"

#define CONF_DIR	"/etc/vcs"
#define CONF_PORT	5440	/* default UDP port of the cman provider */
#define CONF_NODES_MAX	1024	/* as in the kernel */
#define CONF_ERROR_SIZE	1024
#define CONF_NAME_RULE \
	"a cluster name has up to 31 letters, digits, dots, hyphens and underscores, and is not \"providers\""

/* An entry of [cluster], which is passed to the kernel as a join option. */
struct conf_option {
	int line;
	char text[256];		/* key=value */
	/* For a separately installed provider; see struct ini_line. */
	char written_key[INI_LINE_MAX + 1];
	bool is_ambiguous;
};

struct conf {
	char cluster[VCS_NAME_MAX + 1];
	char path[PATH_MAX], key_path[PATH_MAX], fence_path[PATH_MAX];
	char nodelist_path[PATH_MAX];	/* see service/store.h */
	char error[CONF_ERROR_SIZE];

	/* The contents of the file. */
	char provider[VCS_NAME_MAX + 1];
	bool no_key;		/* auth=none is set, or the provider uses no key */
	size_t nr_options, nr_nodes;
	struct conf_option *options;
	struct cluster_node *nodes;
	char *disks;		/* the "disk =" lines in the format of vcs_disk_list.h, or NULL */
};

/* Define an empty configuration that is released at the end of its scope. */
#define DEFINE_CONF(name)	struct conf name __attribute__((cleanup(conf_free))) = {}
#define conf_for_each_node(node, conf)		for_each_in(node, (conf)->nodes, (conf)->nr_nodes)
#define conf_for_each_option(option, conf) \
	for_each_in(option, (conf)->options, (conf)->nr_options)

/*
 * Set the cluster name and the paths, and clear the rest. @name is a cluster name, or a path that
 * ends in /NAME.conf. Returns false, with a message in conf->error, for anything else.
 */
bool conf_init(struct conf *conf, const char *name);
/* Replace the contents with those of the file, or of @text, or fail in @conf and keep them. */
int conf_read(struct conf *conf);
int conf_parse(struct conf *conf, const char *text);
/* Free the contents. The paths stay valid. */
void conf_free(struct conf *conf);
[[gnu::format(printf, 3, 4)]]
int conf_fail(struct conf *conf, int err, const char *fmt, ...);

/* Returns NULL if @nodeid is not configured. */
static inline const struct cluster_node *conf_node(const struct conf *conf, uint32_t nodeid)
{
	return node_find(conf->nodes, conf->nr_nodes, nodeid);
}

/* Returns "[node N]", followed by the node's name if it has one. */
struct section_label conf_format_node_section(const struct conf *conf, uint32_t nodeid);
/* Returns NULL if the option is not set. */
const struct conf_option *conf_option(const struct conf *conf, const char *key);
/* The UDP port of the nodes whose section has no "port". */
uint16_t conf_port(const struct conf *conf);
/* Whether the directory of @conf has more than one cluster configuration. */
bool conf_has_other_clusters(const struct conf *conf);
/* Whether the local fence.conf declares the node to be a witness. In conf_fence.c. */
bool conf_node_is_witness(const struct conf *conf, uint32_t nodeid);
/* Whether @name has the form of a disk's WWID, and is safe to write to NAME.conf. */
bool is_valid_wwid(const char *name);

#endif
