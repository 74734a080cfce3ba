/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The part of the nodelist's user data that describes the disk list. The list itself is too long
 * for the user data, so it stays in the "disk =" lines of NAME.conf:
 *
 *	"disk_changes"	{ WWID: an enum vcs_disk_state, or DISK_UNLISTED }. Each node applies these
 *			changes to its NAME.conf. Dropped once all nodes have stored the changes.
 *	"disk_digest"	The digest of the list after these changes. The first online change of
 *			the disk list creates this entry, which is never dropped.
 */
#ifndef VCSCTL_DISK_RECORD_H
#define VCSCTL_DISK_RECORD_H

#include <jansson.h>
#include "vcsctl/config/conf.h"

#define DISK_UNLISTED	(-1)

/* Returns the enum vcs_disk_state of the disk @name in @conf, or DISK_UNLISTED. */
int conf_disk_state(const struct conf *conf, const char *name);
/* Record in @user_data that disk @name changes to @state, and update "disk_digest" to match. */
void user_data_set_disk_state(json_t *user_data, const struct conf *conf, const char *name,
			      int state);
/* Copy "disk_digest" from @user_data to @pruned, so that the digest survives pruning. */
void user_data_copy_disk_digest(json_t *pruned, const json_t *user_data);
/* Apply the "disk_changes" in @user_data to @text, the contents of NAME.conf. */
void user_data_apply_disk_changes(const json_t *user_data, char **text);
bool user_data_has_disk_digest(const json_t *user_data);
/*
 * Returns true if the disk list in @conf is valid and matches "disk_digest", or if @user_data has
 * no "disk_digest".
 */
bool disk_digest_matches(const json_t *user_data, const struct conf *conf);

#endif
