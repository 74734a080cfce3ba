/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Every node stores each nodelist in /etc/vcs/NAME.nodelist (safety.rst, T2). The file holds the
 * kernel's serialized nodelist, and is authoritative at the next join. The file does not exist
 * before the first change; until then, NAME.conf provides the nodelist, as config_version 0.
 *
 * NAME.conf, NAME.key and fence.conf are updated to match. The following order is safe against a
 * power failure at any point:
 *
 * 1. Write fence.conf. This comes first, because its updates count as applied once step 2 is done.
 * 2. Write NAME.nodelist.
 * 3. Write NAME.key and NAME.conf, which are also regenerated at every startup.
 * 4. Notify the kernel.
 */
#ifndef VCSCTL_STORE_H
#define VCSCTL_STORE_H

#include "nodelist.h"

enum store_result {
	STORE_DONE,
	/* Storing failed, and should be retried later. get_last_store_error() says why. */
	STORE_FAILED,
	/* The nodelist was stored, but this node has been removed from it and must leave. */
	STORE_REMOVED,
};

/*
 * Add the stored nodelist to a join request. Set @will_store if the caller will store future
 * nodelists with store_nodelist_if_new(). Returns an exit code.
 */
int put_stored_nodelist_attr(struct vcsctl *ctl, const struct conf *conf, bool will_store);
/* Store the kernel's nodelist if it is new, and update @conf to match. */
enum store_result store_nodelist_if_new(struct vcsctl *ctl, struct conf *conf);
/* Write @nodelist and the files derived from it. Returns 0, or -1; see get_last_store_error(). */
int store_nodelist_files(struct conf *conf, struct nodelist *nodelist);
const char *get_last_store_error(void);

#endif
