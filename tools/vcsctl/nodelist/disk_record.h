/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The part of the nodelist's user data that describes the disk list. The list itself is too long
 * for the user data, so it stays in the "disk =" lines of NAME.conf:
 *
 *	"disk_changes"	{ WWID: an enum vcs_disk_state, or DISK_UNLISTED }. Each node applies these
 *			to its own file. They are dropped when all nodes have stored them.
 *	"disk_digest"	The digest of the list after these changes. The first online change creates
 *			it, and it is never dropped.
 */
#ifndef VCSCTL_DISK_RECORD_H
#define VCSCTL_DISK_RECORD_H

#include <jansson.h>
#include "vcsctl/config/conf.h"

#define DISK_UNLISTED	(-1)

/* Returns the enum vcs_disk_state of the disk @name in @conf, or DISK_UNLISTED. */
int conf_disk_state(const struct conf *conf, const char *name);
/* Record that the disk @name gets @state, and that the rest of the list is as in @conf. */
void disk_record_set(json_t *user_data, const struct conf *conf, const char *name, int state);
/* Copy "disk_digest", which must survive the pruning of @user_data, to @pruned. */
void disk_record_copy_digest(json_t *pruned, const json_t *user_data);
/* Apply the recorded changes to @text, the contents of NAME.conf. */
void disk_record_apply(const json_t *user_data, char **text);
bool disk_record_exists(const json_t *user_data);
/*
 * Returns true if the disk list in @conf is valid and has the recorded digest, or if there is no
 * record.
 */
bool disk_record_matches(const json_t *user_data, const struct conf *conf);

#endif
