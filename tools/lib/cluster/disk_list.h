/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The list of the disks that reservation fencing covers. It is too long for the nodelist's user
 * data, so it stays in the "disk =" lines of NAME.conf. The user data has:
 *
 *	"disk_changes"	{ WWID: an enum vcs_disk_state, or DISK_UNLISTED }. Each node applies these
 *			changes to its NAME.conf. Dropped once all nodes have stored the changes.
 *	"disk_digest"	The digest of the list after these changes. The first online change of
 *			the disk list creates this entry, which is never dropped.
 */
#ifndef LIB_DISK_LIST_H
#define LIB_DISK_LIST_H

#include "../../../include/vcs_disk_list.h"
#include "conf.h"
#include "nodelist.h"

#define DISK_UNLISTED	(-1)

/* Returns an enum vcs_disk_state, or DISK_UNLISTED. */
int conf_disk_state(const struct conf *conf, const char *wwid);
/* Record that a disk of @conf changes to @state, and update the digest to match. */
void nodelist_set_disk_state(struct nodelist *nodelist, const struct conf *conf, const char *wwid,
			     int state);
/* Apply the changes to @text, the contents of NAME.conf. */
void nodelist_apply_disk_changes(const struct nodelist *nodelist, char **text);
bool nodelist_has_disk_digest(const struct nodelist *nodelist);
/* True if the list in @conf is valid and matches the digest, or if there is no digest. */
bool disk_digest_matches(const struct nodelist *nodelist, const struct conf *conf);

/*
 * Returns true if this node is ready for the next change of the disk list in @conf. A node that
 * does not use reservation fencing is always ready. Any other node is ready when:
 *
 * - the kernel has the same disk list,
 * - this node's key is registered on each disk that is active or being added, and
 * - no disk that is being removed is in use.
 */
bool disk_list_is_applied(const struct conf *conf);

#endif
