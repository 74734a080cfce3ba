// SPDX-License-Identifier: GPL-2.0-only
/* Distribution of changes to the disk list. Received changes are untrusted, and are validated. */
#include <stdio.h>
#include "../../../include/vcs_disk_list.h"
#include "../../../include/vcs_fnv.h"
#include "vcsctl/config/edit.h"
#include "disk_record.h"

#define KEY_CHANGES	"disk_changes"
#define KEY_DIGEST	"disk_digest"

int conf_disk_state(const struct conf *conf, const char *name)
{
	struct vcs_disk disk;

	return vcs_disk_list_find(conf->disks, name, &disk) ? (int)disk.state : DISK_UNLISTED;
}

/*
 * Returns the digest of one "disk =" line. The digest of a list is the XOR of the digests of its
 * lines, so the order of the lines does not matter.
 */
static json_int_t disk_line_digest(const char *name, int state)
{
	unsigned char byte = state;

	if (state == DISK_UNLISTED)
		return 0;
	return fnv1a_64(fnv1a_64(FNV64_BASIS, &byte, 1), name, strlen(name) + 1) >> 1;
}

static json_int_t disk_list_digest(const struct conf *conf)
{
	json_int_t digest = 0;
	struct vcs_disk disk;

	vcs_for_each_disk(&disk, conf->disks)
		digest ^= disk_line_digest(disk.name, disk.state);
	return digest;
}

void user_data_set_disk_state(json_t *user_data, const struct conf *conf, const char *name,
			      int state)
{
	json_int_t digest = disk_list_digest(conf) ^
			    disk_line_digest(name, conf_disk_state(conf, name)) ^
			    disk_line_digest(name, state);

	if (!json_is_object(json_object_get(user_data, KEY_CHANGES)))
		json_object_set_new(user_data, KEY_CHANGES, json_object());
	json_object_set_new(json_object_get(user_data, KEY_CHANGES), name, json_integer(state));
	json_object_set_new(user_data, KEY_DIGEST, json_integer(digest));
}

void user_data_copy_disk_digest(json_t *pruned, const json_t *user_data)
{
	if (user_data_has_disk_digest(user_data))
		json_object_set(pruned, KEY_DIGEST, json_object_get(user_data, KEY_DIGEST));
}

void user_data_apply_disk_changes(const json_t *user_data, char **text)
{
	const char *name, *suffix;
	json_t *state;

	json_object_foreach(json_object_get(user_data, KEY_CHANGES), name, state) {
		suffix = vcs_disk_state_suffix(json_integer_value(state));
		if (is_valid_wwid(name) && json_is_integer(state) &&
		    (suffix || json_integer_value(state) == DISK_UNLISTED))
			edit_set_disk(text, name, suffix);
	}
}

bool user_data_has_disk_digest(const json_t *user_data)
{
	return json_object_get(user_data, KEY_DIGEST);
}

bool disk_digest_matches(const json_t *user_data, const struct conf *conf)
{
	return !user_data_has_disk_digest(user_data) ||
	       (vcs_disk_list_is_valid(conf->disks) &&
		json_integer_value(json_object_get(user_data, KEY_DIGEST)) ==
		disk_list_digest(conf));
}
