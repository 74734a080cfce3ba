/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The cluster configuration, /etc/vcs/NAME.conf, which is identical on every node. See
 * vcs-cluster.conf(5).
 */
#ifndef VCSCTL_CONF_H
#define VCSCTL_CONF_H

#include <netinet/in.h>
#include "lib/ini_file.h"
#include "vcsctl/vcsctl.h"

#define CONF_DIR	"/etc/vcs"
#define CONF_PORT	5440	/* default cman port */
/* Maximum number of nodes, the same as in the kernel. */
#define CONF_NODES_MAX	1024

struct conf_node {
	uint32_t nodeid;
	uint32_t votes;
	uint16_t port;		/* host byte order; 0 for the cluster's port */
	int line;		/* line of the section header */
	int family;		/* 0 if the node has no address */
	struct in6_addr addr;	/* AF_INET uses the first 4 bytes */
	char name[256];		/* may be empty */
};

/* An entry of [cluster], which is passed to the kernel as a join option. */
struct conf_option {
	int line;
	char text[256];		/* key=value */
};

struct conf {
	char cluster[VCS_NAME_MAX + 1];
	char path[4096];
	char key_path[4096];
	char nodelist_path[4096];	/* see nodelist/store.h */
	char fence_path[4096];
	char provider[VCS_NAME_MAX + 1];
	bool no_key;		/* auth=none, or the provider uses no key */
	size_t nr_options;
	struct conf_option *options;
	char *disks;		/* the "disk =" lines as one option, disks=A+B; or NULL */
	size_t nr_nodes;
	struct conf_node *nodes;
};

/*
 * Initialize the cluster name and the paths in @conf, or exit. @name is a cluster name, the path of
 * a configuration file, or NULL for the only configured cluster.
 */
void conf_locate(struct conf *conf, const char *name);
/* Load and validate the file at @conf->path. Returns an exit code. */
int conf_load(struct conf *conf);
int conf_parse(struct conf *conf, FILE *file, char *error, size_t len);
/* Free the nodes and options. The paths remain valid, so conf_load() may follow. */
void conf_free(struct conf *conf);
/* Whether the directory of @conf has the configurations of several clusters. */
bool conf_has_other_clusters(const struct conf *conf);
/* The port of nodes that do not set their own. */
uint16_t conf_port(const struct conf *conf);
/* Returns NULL if @nodeid is not configured. */
const struct conf_node *conf_node(const struct conf *conf, uint32_t nodeid);
const char *conf_format_address(int family, const void *addr, char *text, size_t len);
/* The line of the option that the kernel error @text quotes, or 0. */
int conf_error_line(const struct conf *conf, const char *text);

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
const struct conf_node *conf_match_host(const struct conf *conf,
					const struct conf_host *host,
					char *error, size_t len);

/*
 * Record that this host joins as @self. Fails if the host previously had another node ID, so that
 * an address change cannot give it another node's fence device. This is needed only if the
 * configuration does not identify the host by name. Returns an exit code.
 */
int last_nodeid_claim(const struct conf *conf, const struct conf_node *self);

/* A node argument on the command line: HOST, ADDRESS or HOST=ADDRESS. */

struct host {
	char name[256];			/* empty if only an address was given */
	char address[INET6_ADDRSTRLEN];
};

/* Parse a node argument, resolving the host name if necessary. Returns an exit code. */
int host_parse(const char *text, struct host *host);

/* Read a key file. Returns NULL or an error message. */
const char *vcsctl_try_read_key(const char *path, unsigned char *key);
/* Read a key file. Returns an exit code. */
int vcsctl_read_key(const char *path, unsigned char *key);

#endif
