// SPDX-License-Identifier: GPL-2.0-only
/* Distributes changes to the disk list, and follows them. Received changes are untrusted. */
#include <fcntl.h>
#include <sys/ioctl.h>
#include "../../../include/vcs_fnv.h"
#include "lib/disk/in_use.h"
#include "lib/fence/reserve_device.h"
#include "lib/sys/file.h"
#include "conf_edit.h"
#include "disk_list.h"

#define KEY_CHANGES	"disk_changes"

int conf_disk_state(const struct conf *conf, const char *wwid)
{
	struct vcs_disk disk;

	return vcs_disk_list_find(conf->disks, wwid, &disk) ? (int)disk.state : DISK_UNLISTED;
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

void nodelist_set_disk_state(struct nodelist *nodelist, const struct conf *conf, const char *wwid,
			     int state)
{
	json_t *user_data = nodelist->user_data;
	json_int_t digest = disk_list_digest(conf) ^
			    disk_line_digest(wwid, conf_disk_state(conf, wwid)) ^
			    disk_line_digest(wwid, state);

	if (!json_is_object(json_object_get(user_data, KEY_CHANGES)))
		json_object_set_new(user_data, KEY_CHANGES, json_object());
	json_object_set_new(json_object_get(user_data, KEY_CHANGES), wwid, json_integer(state));
	json_object_set_new(user_data, USER_DATA_DISK_DIGEST, json_integer(digest));
}

void nodelist_apply_disk_changes(const struct nodelist *nodelist, char **text)
{
	const char *wwid;
	json_t *state;

	json_object_foreach(json_object_get(nodelist->user_data, KEY_CHANGES), wwid, state) {
		const char *suffix = vcs_disk_state_suffix(json_integer_value(state));

		if (is_valid_wwid(wwid) && json_is_integer(state) &&
		    (suffix || json_integer_value(state) == DISK_UNLISTED))
			edit_set_disk(text, wwid, suffix);
	}
}

bool nodelist_has_disk_digest(const struct nodelist *nodelist)
{
	return json_object_get(nodelist->user_data, USER_DATA_DISK_DIGEST);
}

bool disk_digest_matches(const struct nodelist *nodelist, const struct conf *conf)
{
	const json_t *digest = json_object_get(nodelist->user_data, USER_DATA_DISK_DIGEST);

	return !digest || (vcs_disk_list_is_valid(conf->disks) &&
			   json_integer_value(digest) == disk_list_digest(conf));
}

/* For a disk that is not active. */
static bool disk_state_is_applied(const struct conf *conf, const struct vcs_disk *disk)
{
	autoclose int fd = open(RESERVE_DEVICE_PATH, O_RDWR | O_CLOEXEC);
	struct vcs_reserve_disk info = {};

	do {
		if (ioctl(fd, VCS_RESERVE_GET_DISK, &info))
			return false;
	} while (strcmp(info.cluster, conf->cluster) || strcmp(info.wwid, disk->name));
	if (info.state != disk->state)
		return false;
	if (disk->state == VCS_DISK_STATE_REMOVING)
		return !disk_is_in_use(disk->name);
	return disk->state == VCS_DISK_STATE_UNREGISTERING ||
	       info.flags & VCS_RESERVE_DISK_REGISTERED;
}

bool disk_list_is_applied(const struct conf *conf)
{
	unsigned int nr_active = 0;
	struct vcs_disk disk;

	for (; file_read_line(disk.name, sizeof(disk.name), "/sys/cluster/%s/disks/%u",
			      conf->cluster, nr_active); nr_active++)
		if (conf_disk_state(conf, disk.name) != VCS_DISK_STATE_ACTIVE)
			return false;
	if (!nr_active)
		return true;
	vcs_for_each_disk(&disk, conf->disks)
		if (disk.state == VCS_DISK_STATE_ACTIVE ? !nr_active-- :
							  !disk_state_is_applied(conf, &disk))
			return false;
	return true;
}
