/* SPDX-License-Identifier: GPL-2.0-only */
/* The cluster's file and this host's place in it, with errors printed for the user. */
#ifndef VCSCTL_CONF_H
#define VCSCTL_CONF_H

#include "lib/cluster/conf.h"
#include "vcsctl/cli/cli.h"

/* Like conf_init(), but exits on failure. A NULL @name means the only configured cluster. */
void conf_locate(struct conf *conf, const char *name);
/* Turn the result of a function that fails in @conf into an exit code. */
[[nodiscard]] int conf_report(const struct conf *conf, int err);

/* These return an exit code. */
[[nodiscard]] int conf_load(struct conf *conf);
/* Prints the first reason why a join would refuse @conf. */
[[nodiscard]] int conf_check_joinable(const struct conf *conf);
/* Fails if @nodes omits a former member. @source names their origin in the message. */
[[nodiscard]] int check_no_former_member_is_omitted(const char *cluster, const char *source,
						    const struct cluster_node *nodes, size_t nr);

/* Prints an error and returns NULL if this host cannot be identified. */
const struct cluster_node *conf_local_node(const struct conf *conf);
/* The same for a host with @name and @addrs. The error goes to @error. */
const struct cluster_node *conf_find_host(const struct conf *conf, const char *name,
					  const struct link_addr *addrs, size_t nr,
					  struct strbuf *error);
/*
 * Save the ID of @self on disk, or fail if this host last joined as a different node of @conf. It
 * may have been given the address of @self by mistake, and a fence would then hit the wrong host.
 * Does nothing if the host name matches the name of @self. Returns an exit code.
 */
[[nodiscard]] int check_and_save_nodeid(const struct conf *conf, const struct cluster_node *self);

/*
 * Set the name and links of the zeroed @node from an argument: HOST, ADDRESS or HOST=ADDRESS,
 * optionally followed by the addresses of further links, after commas. Returns an exit code.
 */
[[nodiscard]] int host_parse(const char *text, struct cluster_node *node);
[[nodiscard]] int host_parse_address(const char *text, struct link_addr *addr);

#endif
