/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Every node stores each nodelist in /etc/vcs/NAME.nodelist (T2). The file holds the kernel's
 * serialized nodelist, and is authoritative at the next join. It does not exist before the first
 * change; until then, the nodes in NAME.conf are config_version 0.
 *
 * NAME.conf, NAME.key and fence.conf are updated to match. This order survives a power failure at
 * any point:
 *
 * 1. Write fence.conf. The stored nodelist determines which sections are new, so it must not
 *    advance first.
 * 2. Write NAME.nodelist.
 * 3. Write NAME.key and NAME.conf, which are also regenerated at every startup.
 * 4. Notify the kernel.
 */
#ifndef VCSCTL_STORE_H
#define VCSCTL_STORE_H

#include "nodelist.h"

enum store_result {
	STORE_DONE,
	STORE_FAILED,	/* see store_error(); retry later */
	STORE_REMOVED,	/* stored, and this node must leave */
};

/*
 * Add the stored nodelist to a join request. @will_store: the caller will call store_sync().
 * Returns an exit code.
 */
int store_put_blob(struct vcsctl *ctl, const struct conf *conf, bool will_store);
/* Store the kernel's nodelist if it is new, and update @conf to match. */
enum store_result store_sync(struct vcsctl *ctl, struct conf *conf);
/* Write the files (steps 1 to 3 above). Returns 0, or -1 with the reason in store_error(). */
int store_files(struct conf *conf, struct nodelist *nodelist);
const char *store_error(void);

#endif
