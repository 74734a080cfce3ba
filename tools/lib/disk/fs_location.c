// SPDX-License-Identifier: GPL-2.0-only
/* Reads, checks and writes the location record; see fs_location.h. */
#include <endian.h>
#include <poll.h>
#include <stdckdint.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <zlib.h>
#include "lib/sys/record_dirs.h"
#include "fs_location.h"
#include "gfs2_super.h"
#include "identity.h"
#include "paths.h"

#define RECORD_OFFSET	(DISK_BLOCK_LOCATION * DISK_ALIGN)
#define RECORD_MAGIC	"vcs location"
#define RECORD_VERSION	1

/* Nodes that mount at the same time can overwrite each other's additions, so they look again. */
#define ADD_ATTEMPTS	3
#define ADD_SETTLE_MS	50

union record {
	struct {
		/* Every version begins with these three fields. */
		char magic[sizeof(RECORD_MAGIC) - 1];
		__le32 version;
		__le32 crc;		/* of the whole block, with this field zeroed */
		__le32 owner;
		__le64 generation;
		__le32 nr_facts;
		__le32 unused;
		__le64 facts[IDENTITY_FACTS_MAX][2];
	};
	uint8_t bytes[DISK_ALIGN];
} __attribute__((aligned(DISK_ALIGN)));

static_assert(sizeof(union record) == DISK_ALIGN, "the record must fit in one block");

struct location {
	enum {
		RECORD_NONE,
		RECORD_VALID,
		RECORD_DAMAGED,
		RECORD_NEWER,		/* in a later version of the format */
		RECORD_FOREIGN,		/* the block holds another program's data */
	} state;
	/* Both are empty unless the record is valid. */
	uint64_t generation;
	struct disk_identity identity;
};

struct filesystem {
	/* A checksum of the UUID and the lock table. A relabeled copy is a new filesystem. */
	uint32_t owner;
	struct disk_identity actual;
	struct location recorded;	/* on the disk */
	struct location remembered;	/* in @memory_path, whose contents are in @memory */
	char memory_path[PATH_MAX];
	union record memory;
};

static uint32_t record_crc(const union record *record)
{
	union record copy = *record;

	copy.crc = 0;
	return crc32(0, copy.bytes, sizeof(copy));
}

static void decode_record(struct location *location, const union record *record, uint32_t owner)
{
	static const union record zeros;
	uint32_t nr = le32toh(record->nr_facts);

	if (memcmp(record->magic, RECORD_MAGIC, sizeof(record->magic))) {
		location->state = memcmp(record, &zeros, sizeof(zeros)) ? RECORD_FOREIGN :
									  RECORD_NONE;
	} else if (le32toh(record->crc) != record_crc(record)) {
		location->state = RECORD_DAMAGED;
	} else if (le32toh(record->version) != RECORD_VERSION) {
		location->state = RECORD_NEWER;
	} else if (nr > IDENTITY_FACTS_MAX) {
		location->state = RECORD_DAMAGED;
	} else if (le32toh(record->owner) == owner) {
		location->state = RECORD_VALID;
		location->generation = le64toh(record->generation);
		location->identity.nr = nr;
		for (uint32_t i = 0; i < nr; i++)
			location->identity.facts[i] = (struct disk_fact){
				le64toh(record->facts[i][0]), le64toh(record->facts[i][1])
			};
	}
}

static void encode_record(union record *record, uint32_t owner, uint64_t generation,
			  const struct disk_identity *identity)
{
	memset(record, 0, sizeof(*record));
	memcpy(record->magic, RECORD_MAGIC, sizeof(record->magic));
	record->version = htole32(RECORD_VERSION);
	record->owner = htole32(owner);
	record->generation = htole64(generation);
	record->nr_facts = htole32(identity->nr);
	for (uint32_t i = 0; i < identity->nr; i++) {
		record->facts[i][0] = htole64(identity->facts[i].part);
		record->facts[i][1] = htole64(identity->facts[i].place);
	}
	record->crc = htole32(record_crc(record));
}

static bool filesystem_read(struct filesystem *fs, dev_t device)
{
	struct gfs2_super super;
	union record record;
	DEFINE_DISK(disk);

	memset(fs, 0, sizeof(*fs));
	if (!disk_open(&disk, device, false) || !gfs2_super_read_disk(&disk, &super) ||
	    super.kind == SUPER_NONE || !disk.read(&disk, RECORD_OFFSET, &record, sizeof(record)))
		return false;
	fs->owner = crc32(0, super.uuid, sizeof(super.uuid));
	fs->owner = crc32(fs->owner, (void *)super.cluster, strlen(super.cluster) + 1);
	fs->owner = crc32(fs->owner, (void *)super.name, strlen(super.name) + 1);
	decode_record(&fs->recorded, &record, fs->owner);

	snprintf(fs->memory_path, sizeof(fs->memory_path), STATE_DIR "/%s.%s.location",
		 super.cluster, super.name);

	auto_release(fclose) FILE *file = fopen(fs->memory_path, "re");

	if (file && fread(&fs->memory, sizeof(fs->memory), 1, file))
		decode_record(&fs->remembered, &fs->memory, fs->owner);
	disk_identity_read(&fs->actual, sysfs_link(device).text);
	return true;
}

static const char *write_record(const struct filesystem *fs, dev_t device)
{
	union record record;
	DEFINE_DISK(disk);

	if (fs->recorded.state == RECORD_FOREIGN)
		return "the space before the superblock contains other data";
	encode_record(&record, fs->owner, fs->recorded.generation, &fs->recorded.identity);
	if (!disk_open(&disk, device, true))
		return "cannot open the disk for writing";
	if (!disk.write(&disk, RECORD_OFFSET, &record, sizeof(record)) || !disk.sync(&disk))
		return "cannot write to the disk";
	return NULL;
}

static bool differs_from_last_mount(const struct filesystem *fs)
{
	return disk_identity_contradicts(&fs->actual, &fs->remembered.identity);
}

static const char *remember_location(const struct filesystem *fs)
{
	uint64_t generation = MAX(fs->recorded.generation, 1);
	union record record;

	/* The generation on the disk starts again if the record has been erased. */
	if (!differs_from_last_mount(fs))
		generation = MAX(generation, fs->remembered.generation);
	encode_record(&record, fs->owner, generation, &fs->actual);
	if (!memcmp(&record, &fs->memory, sizeof(record)))
		return NULL;
	mkdir(STATE_DIR, 0755);
	if (file_replace(fs->memory_path, &record, sizeof(record)))
		return "cannot write to " STATE_DIR;
	return NULL;
}

/* A record of a later version must be neither ignored nor overwritten. */
static const char *check_versions(const struct filesystem *fs)
{
	if (fs->recorded.state == RECORD_NEWER)
		return "its location record is from a newer version of VCS";
	if (fs->remembered.state == RECORD_NEWER)
		return "its location record in " STATE_DIR " is from a newer version of VCS";
	return NULL;
}

const char *fs_location_check(dev_t device)
{
	struct filesystem fs;

	if (!filesystem_read(&fs, device))
		return "its location record cannot be read";
	if (fs.recorded.state == RECORD_DAMAGED)
		return "its location record is damaged";
	if (check_versions(&fs))
		return check_versions(&fs);
	if (disk_identity_contradicts(&fs.actual, &fs.recorded.identity))
		return "the filesystem was last mounted from another disk";
	/* No move could be recorded on a disk with foreign data, so a refusal would be final. */
	if (fs.recorded.state != RECORD_FOREIGN && differs_from_last_mount(&fs) &&
	    fs.recorded.generation < fs.remembered.generation)
		return "this node has mounted a newer copy of the filesystem";
	return NULL;
}

const char *fs_location_add(dev_t device)
{
	const char *error = NULL;
	struct filesystem fs;

	for (int attempt = 0; attempt < ADD_ATTEMPTS && !error; attempt++) {
		if (!filesystem_read(&fs, device))
			return "cannot read the disk";
		if (check_versions(&fs))
			return check_versions(&fs);
		if (!disk_identity_merge(&fs.recorded.identity, &fs.actual))
			break;
		if (fs.recorded.state != RECORD_VALID)
			fs.recorded.generation = MAX(fs.remembered.generation, 1);
		error = write_record(&fs, device);
		if (!error)
			poll(NULL, 0, ADD_SETTLE_MS);
	}
	return remember_location(&fs) ?: error;
}

const char *fs_location_move(dev_t device)
{
	struct filesystem fs;
	uint64_t generation;

	if (!filesystem_read(&fs, device))
		return "cannot read the disk";
	if (check_versions(&fs))
		return check_versions(&fs);
	if (ckd_add(&generation, MAX(fs.recorded.generation, fs.remembered.generation), 1))
		return "the generation of its location record cannot be raised";
	/* The clock outranks the generations of moves that only other nodes remember. */
	fs.recorded.generation = MAX(generation, (uint64_t)time(NULL));
	fs.recorded.identity = fs.actual;
	return write_record(&fs, device) ?: remember_location(&fs);
}
