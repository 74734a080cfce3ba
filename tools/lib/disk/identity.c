// SPDX-License-Identifier: GPL-2.0-only
/* Derives the identity of a block device from sysfs and from the labels of LVM. */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "identity.h"
#include "lib/sys/file.h"
#include "gfs2_disk.h"
#include "lib/sys/siphash.h"

#define WHOLE_DEVICE	0
#define ID_MAX		256

/* The label of a physical volume is in one of the first four sectors. */
#define SECTOR_SIZE	512
#define PV_LABEL_END	(4 * SECTOR_SIZE)
#define PV_UUID_OFFSET	32
#define PV_UUID_LEN	32

static uint64_t hash(const void *data, size_t len)
{
	static const unsigned char key[SIPHASH_KEY_LEN];

	return siphash(key, data, len);
}

static bool add_fact(struct disk_identity *identity, struct disk_fact fact)
{
	for (uint32_t i = 0; i < identity->nr; i++)
		if (identity->facts[i].part == fact.part && identity->facts[i].place == fact.place)
			return false;
	if (identity->nr == IDENTITY_FACTS_MAX)
		memmove(identity->facts, identity->facts + 1, --identity->nr * sizeof(fact));
	identity->facts[identity->nr++] = fact;
	return true;
}

static void add_place(struct disk_identity *identity, uint64_t part, const char *id,
		      unsigned int partition)
{
	char place[ID_MAX + 16];
	int len = snprintf(place, sizeof(place), "%s %u", id, partition);

	add_fact(identity, (struct disk_fact){ part, hash(place, len) });
}

static bool read_lv_uuid(char uuid[ID_MAX], const char *dir)
{
	return file_read_line(uuid, ID_MAX, "%s/dm/uuid", dir) && !strncmp(uuid, "LVM-", 4);
}

static bool read_pv_uuid(uint64_t *part, const char *dir)
{
	char data[DISK_ALIGN] __attribute__((aligned(DISK_ALIGN))), path[PATH_MAX + 8];
	struct disk disk;
	dev_t device;

	snprintf(path, sizeof(path), "%s/dev", dir);
	if (!file_read_devno(&device, path) || !disk_open(&disk, device, false))
		return false;
	bool ok = disk.read(&disk, 0, data, sizeof(data));

	disk_close(&disk);
	for (char *sector = data; ok && sector < data + PV_LABEL_END; sector += SECTOR_SIZE) {
		if (memcmp(sector, "LABELONE", 8))
			continue;
		*part = hash(sector + PV_UUID_OFFSET, PV_UUID_LEN);
		return true;
	}
	return false;
}

static glob_t find_slaves(const char *dir)
{
	char pattern[PATH_MAX + 16];
	glob_t slaves = { 0 };

	snprintf(pattern, sizeof(pattern), "%s/slaves/*", dir);
	glob(pattern, 0, NULL, &slaves);
	return slaves;
}

static void add_device(struct disk_identity *identity, uint64_t part, const char *path,
		       unsigned int partition);

/* Thin pools, mirrors and pvmove put hidden logical volumes between a volume and its disks. */
static void add_physical_volumes(struct disk_identity *identity, const char *dir)
{
	glob_t slaves = find_slaves(dir);
	char uuid[ID_MAX];
	uint64_t part;

	for (size_t i = 0; i < slaves.gl_pathc; i++) {
		if (read_lv_uuid(uuid, slaves.gl_pathv[i]))
			add_physical_volumes(identity, slaves.gl_pathv[i]);
		else if (read_pv_uuid(&part, slaves.gl_pathv[i]))
			add_device(identity, part, slaves.gl_pathv[i], 0);
	}
	globfree(&slaves);
}

static void add_device(struct disk_identity *identity, uint64_t part, const char *path,
		       unsigned int partition)
{
	static const char *const id_files[] = {
		"wwid", "device/wwid", "serial", "loop/backing_file"
	};
	char dir[PATH_MAX], id[ID_MAX];

	if (!realpath(path, dir))
		return;
	if (file_read_line(id, sizeof(id), "%s/partition", dir)) {
		partition = atoi(id);
		*strrchr(dir, '/') = '\0';
	}
	if (read_lv_uuid(id, dir)) {
		add_place(identity, part, id, partition);
		add_physical_volumes(identity, dir);
		return;
	}
	/* kpartx maps the partitions of a multipath device. */
	if (!strncmp(id, "part", 4))
		partition = atoi(id + 4);

	/* Multipath, MD and the like are wherever their disks are. */
	glob_t slaves = find_slaves(dir);

	for (size_t i = 0; i < slaves.gl_pathc; i++)
		add_device(identity, part, slaves.gl_pathv[i], partition);
	if (!slaves.gl_pathc) {
		for (size_t i = 0; i < sizeof(id_files) / sizeof(*id_files); i++)
			if (file_read_line(id, sizeof(id), "%s/%s", dir, id_files[i]))
				break;
		add_place(identity, part, id, partition);
	}
	globfree(&slaves);
}

void disk_identity_read(struct disk_identity *identity, const char *sysfs_dir)
{
	identity->nr = 0;
	add_device(identity, WHOLE_DEVICE, sysfs_dir, 0);
}

static bool part_is_elsewhere(const struct disk_identity *a, const struct disk_identity *b,
			      uint64_t part)
{
	bool common = false;

	for (const struct disk_fact *x = a->facts; x < a->facts + a->nr; x++) {
		for (const struct disk_fact *y = b->facts; y < b->facts + b->nr; y++) {
			if (x->part != part || y->part != part)
				continue;
			if (x->place == y->place)
				return false;
			common = true;
		}
	}
	return common;
}

bool disk_identity_contradicts(const struct disk_identity *a, const struct disk_identity *b)
{
	for (uint32_t i = 0; i < a->nr; i++)
		if (part_is_elsewhere(a, b, a->facts[i].part))
			return true;
	return false;
}

bool disk_identity_merge(struct disk_identity *to, const struct disk_identity *from)
{
	bool changed = false;

	for (uint32_t i = 0; i < from->nr; i++)
		changed |= add_fact(to, from->facts[i]);
	return changed;
}
