/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The cluster configuration, /etc/vcs/NAME.conf, which is identical on every node. See
 * vcs-cluster.conf(5).
 */
#ifndef VCSCTL_CONF_H
#define VCSCTL_CONF_H

#include <netinet/in.h>
#include "lib/sys/ini_file.h"
#include "lib/cluster/links.h"
#include "lib/cluster/node_label.h"
#include "vcsctl/vcsctl.h"

#define CONF_DIR	"/etc/vcs"
#define CONF_PORT	5440	/* default UDP port of the cman provider */
/* Maximum number of nodes, the same as in the kernel. */
#define CONF_NODES_MAX	1024
#define CONF_NAME_RULE \
	"a cluster name has up to 31 letters, digits, dots, hyphens and underscores, and is not \"providers\""

struct conf_node {
	uint32_t nodeid;
	uint32_t votes;
	/* The UDP port, in host byte order. If it is 0, the node uses conf_port(). */
	uint16_t port;
	int line;		/* line number of the [node N] header */
	/* The address family of @addr, or 0 if the node has no address. */
	int family;
	struct in6_addr addr;	/* an IPv4 address occupies the first 4 bytes */
	struct link_addr links[VCS_LINKS_MAX];	/* links[0] is a copy of @family and @addr */
	char name[256];		/* host name, or "" if none is configured */
};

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
	char path[4096];
	char key_path[4096];
	char nodelist_path[4096];	/* the stored nodelist; see nodelist/store.h */
	char fence_path[4096];
	char provider[VCS_NAME_MAX + 1];
	/* True if there is no cluster key: either auth=none is set, or the provider uses no key. */
	bool no_key;
	size_t nr_options;
	struct conf_option *options;
	/* The "disk =" lines in the format of vcs_disk_list.h, or NULL if there are none. */
	char *disks;
	size_t nr_nodes;
	struct conf_node *nodes;
};

/*
 * Initialize the cluster name and the paths in @conf, or exit. @name is a cluster name, the path of
 * a configuration file, or NULL for the only configured cluster.
 */
void conf_locate(struct conf *conf, const char *name);
/* Returns true for "fence", which cannot name a cluster because fence.conf is for vcs-fenced. */
bool conf_name_is_reserved(const char *name);
/* Returns true if @name has the form of a disk's WWID, and is safe to write to NAME.conf. */
bool is_valid_wwid(const char *name);
/* Load and validate the file at @conf->path. Returns an exit code. */
int conf_load(struct conf *conf);
/* Like conf_load(), but stores the error message in @error instead of printing it. */
int conf_try_load(struct conf *conf, char *error, size_t len);
int conf_parse(struct conf *conf, FILE *file, char *error, size_t len);
/* Free the nodes and options of @conf. Its paths stay valid, so conf_load() can be called again. */
void conf_free(struct conf *conf);
/* Returns true if the directory of @conf contains more than one cluster configuration. */
bool conf_has_other_clusters(const struct conf *conf);
/* Returns true if the local fence.conf declares the node to be a witness. */
bool conf_node_is_witness(const struct conf *conf, uint32_t nodeid);
/* Returns the cluster's default UDP port, for nodes whose section has no "port" key. */
uint16_t conf_port(const struct conf *conf);
bool conf_option_has_key(const struct conf_option *option, const char *key);
/* Returns NULL if @nodeid is not configured. */
const struct conf_node *conf_node(const struct conf *conf, uint32_t nodeid);
/* Returns "[node N]" for @nodeid, followed by the node's name if it has one. */
struct section_label conf_format_node_section(const struct conf *conf, uint32_t nodeid);
const char *conf_format_address(int family, const void *addr, char *text, size_t len);
/* If the kernel error @text quotes an option, returns that option's line in NAME.conf, or 0. */
int conf_find_line_for_error(const struct conf *conf, const char *text);

/* Identify the local node. Prints an error and returns NULL on failure. */
const struct conf_node *conf_local_node(const struct conf *conf);

/* The name and addresses by which a host is matched to a node. */
struct conf_host {
	const char *name;
	size_t nr_addrs;
	struct conf_addr {
		int family;
		struct in6_addr addr;
	} addrs[256];
};

/* Like conf_local_node(), but for the given host. Returns NULL and fills in @error on failure. */
const struct conf_node *conf_find_node_for_host(const struct conf *conf,
						const struct conf_host *host,
						char *error, size_t len);

/*
 * Check that this host's node ID has not changed since the last join, and save the ID of @self on
 * disk. Does nothing if the host name matches the name of @self. Returns an exit code.
 *
 * The check fails if this host last joined as a different node of @conf. The host may have been
 * given the address of @self by mistake, and a fence would then hit the wrong host.
 */
int check_and_save_nodeid(const struct conf *conf, const struct conf_node *self);

/*
 * A node argument on the command line: HOST, ADDRESS or HOST=ADDRESS. The addresses of further
 * links may follow, separated by commas.
 */

struct host {
	char name[256];			/* empty if only an address was given */
	char address[INET6_ADDRSTRLEN];
	/* The address on each link. The address on link 0 is the same as @address. */
	struct link_addr links[VCS_LINKS_MAX];
};

/* Parse a node argument, resolving the host name if necessary. Returns an exit code. */
int host_parse(const char *text, struct host *host);

/* Read a key file into @key. Returns NULL on success, or an error message. */
const char *vcsctl_try_read_key(const char *path, unsigned char *key);
/* Like vcsctl_try_read_key(), but prints the error and returns an exit code. */
int vcsctl_read_key(const char *path, unsigned char *key);

#endif
