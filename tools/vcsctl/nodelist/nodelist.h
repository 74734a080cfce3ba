/* SPDX-License-Identifier: GPL-2.0-only */
/* For the callers that do not use lib/cluster/ directly yet. */
#ifndef VCSCTL_NODELIST_H
#define VCSCTL_NODELIST_H

#include "lib/cluster/key.h"
#include "lib/cluster/links.h"
#include "vcsctl/config/conf.h"
#include "vcsctl/vcsctl.h"

#undef nodelist_for_each
#define nodelist_for_each(node, nodelist) \
	for (node = (nodelist)->nodes; node < (nodelist)->nodes + (nodelist)->nr; node++)

static inline int nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist)
{
	*nodelist = (struct nodelist){};
	vcsctl_begin_request(ctl, VCS_CMD_GET_NODELIST);
	return nodelist_read(nodelist, ctl->client, cluster);
}

static inline int conf_try_load(struct conf *conf, char *error, size_t len)
{
	int err = conf_read(conf);

	snprintf(error, len, "%.500s", conf->error);
	return err;
}

static inline const char *conf_format_address(int family, const void *addr, char *text, size_t)
{
	return link_addr_text(&(struct link_addr){ family, *(struct in6_addr *)addr }, text);
}

#endif
