/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The file of a cluster, /etc/vcs/NAME.conf, which is the same on every node;
 * vcs-cluster.conf(5) describes it.
 */
#ifndef VCSCTL_CONF_H
#define VCSCTL_CONF_H

#include <netinet/in.h>
#include "lib/ini_file.h"
#include "vcsctl.h"

#define CONF_DIR	"/etc/vcs"
#define CONF_PORT	5440	/* of cman, if port= says no other */
/* As the kernel has it. */
#define CONF_NODES_MAX	1024

struct conf_node {
	uint32_t nodeid;
	uint32_t votes;
	uint16_t port;		/* host order; 0: the cluster's */
	int line;		/* where its section begins */
	int family;		/* 0: it has no address */
	struct in6_addr addr;	/* AF_INET: the first 4 bytes */
	char name[256];		/* "": it has none */
};

/* A word of the section [cluster], which goes to the kernel as it is. */
struct conf_word {
	int line;
	char text[256];		/* key=value */
};

struct conf {
	char cluster[VCS_NAME_MAX + 1];
	char path[4096];
	char key_path[4096];
	char table_path[4096];	/* see store.h */
	char fence_path[4096];
	char provider[VCS_NAME_MAX + 1];
	bool no_key;		/* auth=none, or the provider has none */
	size_t nr_words;
	struct conf_word *words;
	char *disks;		/* all lines "disk =" as one option, disks=A+B; NULL: none */
	size_t nr_nodes;
	struct conf_node *nodes;
};

/*
 * @name: of a cluster, or a path to its file; NULL: that of the only file there
 * is. Ends the program when that is not to be had.
 */
void conf_locate(struct conf *conf, const char *name);
/* An exit code, and said what is wrong, with the line. */
int conf_load(struct conf *conf);
int conf_parse(struct conf *conf, FILE *file, char *error, size_t len);
/* Frees the nodes and words. The paths stay, so conf_load() may follow. */
void conf_free(struct conf *conf);
/* Are there files of other clusters beside it? */
bool conf_is_of_several(const struct conf *conf);
/* The port of a node that has none of its own. */
uint16_t conf_port(const struct conf *conf);
/* NULL: the file has no such node. */
const struct conf_node *conf_node(const struct conf *conf, uint32_t nodeid);
/* An address as people write it. */
const char *conf_address(int family, const void *addr, char *text, size_t len);
/* The line with the word that the kernel refuses in @text; 0: none is named. */
int conf_line_of(const struct conf *conf, const char *text);

/* self.c: which node of the file this machine is; NULL, and said why none. */
const struct conf_node *conf_self(const struct conf *conf);
/* Whether the name of @node is the host name of this machine. */
bool conf_has_host_name(const struct conf_node *node);

/* What a machine is known by. */
struct conf_machine {
	const char *name;
	size_t nr_addrs;
	struct conf_addr {
		int family;
		struct in6_addr addr;
	} addrs[256];
};

/* The same for a machine that is described; NULL with @error. */
const struct conf_node *conf_find(const struct conf *conf,
				  const struct conf_machine *machine,
				  char *error, size_t len);

#endif
