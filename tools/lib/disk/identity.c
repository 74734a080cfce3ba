// SPDX-License-Identifier: GPL-2.0-only
/* Derives the identity of a block device from sysfs and from the labels of LVM. */
#include "lib/sys/array.h"
#include "lib/sys/siphash.h"
#include "gfs2_disk.h"
#include "identity.h"
#include "paths.h"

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
	for_each_in(known, identity->facts, identity->nr)
		if (known->part == fact.part && known->place == fact.place)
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

static bool is_logical_volume(const struct block_device *device)
{
	return !strncmp(device->dm_uuid, "LVM-", 4);
}

static bool read_pv_uuid(uint64_t *part, const char *link)
{
	alignas(DISK_ALIGN) char data[DISK_ALIGN];
	char path[PATH_MAX + 8];
	DEFINE_DISK(disk);
	dev_t device;

	snprintf(path, sizeof(path), "%s/dev", link);
	if (!file_read_devno(&device, path) || !disk_open(&disk, device, false) ||
	    !disk.read(&disk, 0, data, sizeof(data)))
		return false;
	for (char *sector = data; sector < data + PV_LABEL_END; sector += SECTOR_SIZE) {
		if (memcmp(sector, "LABELONE", 8))
			continue;
		*part = hash(sector + PV_UUID_OFFSET, PV_UUID_LEN);
		return true;
	}
	return false;
}

static void add_device(struct disk_identity *identity, uint64_t part, const char *link,
		       unsigned int partition);

/* Thin pools, mirrors and pvmove put hidden logical volumes between a volume and its disks. */
static void add_physical_volumes(struct disk_identity *identity, const struct block_device *volume)
{
	for (const char **link = volume->slaves; *link; link++) {
		DEFINE_BLOCK_DEVICE(slave);
		uint64_t part;

		if (block_device_read(&slave, *link) && !slave.partition &&
		    is_logical_volume(&slave))
			add_physical_volumes(identity, &slave);
		else if (read_pv_uuid(&part, *link))
			add_device(identity, part, *link, 0);
	}
}

static void add_device(struct disk_identity *identity, uint64_t part, const char *link,
		       unsigned int partition)
{
	static const char *const id_files[] = {
		"wwid", "device/wwid", "serial", "loop/backing_file"
	};
	DEFINE_BLOCK_DEVICE(device);
	char id[ID_MAX];

	if (!block_device_read(&device, link))
		return;
	partition = device.partition ?: partition;
	if (is_logical_volume(&device)) {
		add_place(identity, part, device.dm_uuid, partition);
		add_physical_volumes(identity, &device);
		return;
	}
	/* kpartx maps the partitions of a multipath device. */
	if (!strncmp(device.dm_uuid, "part", 4))
		partition = atoi(device.dm_uuid + 4);
	/* Multipath, MD and the like are wherever their disks are. */
	for (const char **slave = device.slaves; *slave; slave++)
		add_device(identity, part, *slave, partition);
	if (*device.slaves)
		return;
	for_each_of(file, id_files)
		if (file_read_line(id, sizeof(id), "%s/%s", device.dir, *file))
			break;
	add_place(identity, part, id, partition);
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

	for_each_in(x, a->facts, a->nr) {
		for_each_in(y, b->facts, b->nr) {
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
