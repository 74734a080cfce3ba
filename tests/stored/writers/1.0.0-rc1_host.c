// SPDX-License-Identifier: GPL-2.0-only
/* Has 1.0.0-rc1 write /etc/vcs, /var/lib/vcs, and the two blocks before GFS2's superblock. */
#include <arpa/inet.h>
#include "lib/bootstrap_record.h"
#include "lib/declared_off.h"
#include "lib/disk_heartbeat.h"
#include "lib/fence_conf.h"
#include "lib/file.h"
#include "vcs-dlmd/disk_marker.h"
#include "vcsctl/config/edit.h"
#include "vcsctl/fence/test_common.h"
#include "vcsctl/nodelist/store.h"

size_t encode_nodelist(const json_t *user_data, unsigned char *blob);

/* The heartbeats, the marker and the superblock. */
static struct heartbeat_block blocks[3];

static bool read_block(struct disk *disk, uint64_t at, void *data, size_t len)
{
	return memcpy(data, (char *)blocks + at - HEARTBEAT_OFFSET, len);
}

static bool write_block(struct disk *disk, const struct disk_write *write, unsigned int nr,
			size_t len)
{
	return memcpy((char *)blocks + write->at - HEARTBEAT_OFFSET, write->data, len);
}

static bool sync_blocks(struct disk *disk)
{
	return file_write_synced("disk-blocks", 0644, blocks, 2 * DISK_ALIGN);
}

bool __wrap_disk_open(struct disk *disk, dev_t device, bool writes)
{
	*disk = (struct disk){ .fd = -1, .read = read_block, .write = write_block,
			       .sync = sync_blocks };
	return true;
}

int main(void)
{
	static struct nodelist list = { .config_version = 2, .self = 1, .nr = 4, .has_key = true };
	static struct bootstrap_nodes members;
	static struct conf conf;
	char error[CONFIG_ERROR_MAX];
	json_t *sections;

	blocks[2].slots[0] = (struct heartbeat_slot){ htonl(GFS2_MAGIC), htonl(GFS2_METATYPE_SB) };
	if (!heartbeat_block_update(blocks, 2, 1) || disk_marker_write(1, 0x0102030405060708, 9))
		return 1;

	conf_locate(&conf, "lab");
	if (conf_load(&conf) || fence_sections_export(&conf, 2, &sections))
		return 1;
	for (uint32_t i = 0; i < 4; i++)
		bootstrap_nodes_add(&members, i + 1, link_addr_text(conf.nodes[i].links, error));
	struct target *target = config_build_target(config_load(conf.fence_path, error), "lab", 2);

	if (!bootstrap_record_update("lab", &members) || !declared_off_add("lab", 4) ||
	    record_passed_test("lab", 2, device_digest(target->devices)))
		return 1;

	for (uint32_t i = 0; i < 4; i++)
		list.nodes[i] = (struct nodelist_entry){
			i + 1, i < 3, i < 3 ? VCS_NODELIST_ACTIVE : VCS_NODELIST_TOMBSTONE, AF_INET,
			conf.nodes[i].addr, .port = 5440
		};
	list.user_data = json_pack("{s:{s:o, s:i}}", "2", "fence", sections, "at", 2);
	memset(list.key, 0x11, VCS_KEY_LEN);
	list.blob_len = encode_nodelist(list.user_data, list.blob);
	return !list.blob_len || store_nodelist_files(&conf, &list);
}
