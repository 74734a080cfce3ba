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
 *
 * These functions fail in @conf.
 */
#ifndef SERVICE_STORE_H
#define SERVICE_STORE_H

#include "lib/cluster/conf.h"
#include "lib/cluster/nodelist.h"

/* Steps 1 to 3. This also updates @conf. */
[[nodiscard]] int store_nodelist_files(struct conf *conf, const struct nodelist *nodelist);
/* Step 4. */
[[nodiscard]] int store_notify_kernel(struct conf *conf, const struct nodelist *nodelist,
				      struct vcs_client *client);
/* Add the stored nodelist to a join request, and with @will_store promise to store later ones. */
[[nodiscard]] int store_put_nodelist(struct conf *conf, struct vcs_client *client, bool will_store);

bool local_node_is_removed(const struct nodelist *nodelist);

#endif
