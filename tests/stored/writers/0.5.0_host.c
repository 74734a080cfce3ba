// SPDX-License-Identifier: GPL-2.0-only
/* Has 0.5.0 write /etc/vcs and /var/lib/vcs. */
#include <arpa/inet.h>
#include "vcs-corosyncd/disk.h"
#include "vcsctl/complete.h"
#include "vcsctl/fence_file.h"
#include "vcsctl/store.h"
#include "vcsctl/trial.h"
#include "kernel.h"

int main(void)
{
	static struct agreed table = { .number = 2, .self = 1, .nr = 4, .has_key = true };
	static struct cman_config kernel = { .nodes = { .number = 2, .origin = 7, .nr_keys = 1 } };
	static u8 file[TABLE_FILE_MAX];
	static struct disk disk;
	static struct conf conf;
	char error[CONFIG_ERROR_MAX];
	json_t *sections;

	conf_locate(&conf, "lab");
	if (conf_load(&conf) || fence_file_get(&conf, 2, &sections))
		return 1;
	complete_note(&conf, json_pack("{s:i}", "nr_members", 4));
	struct target *target = config_target(config_load(conf.fence_path, error), "lab", 2);

	if (tried_note("lab", 2, target->devices))
		return 1;

	for (u32 i = 0; i < 4; i++) {
		struct cman_node *node = &kernel.nodes.node[i];

		cman_nodes_add(&kernel.nodes, i + 1, i < 3);
		node->standing = i < 3 ? CMAN_IN : CMAN_GONE;
		node->where = (struct cman_where){ { [10] = 0xff, 0xff, 10, 77, 0, i + 1 }, 5440 };
		table.nodes[i] = (struct agreed_node){
			i + 1, node->votes, node->standing, AF_INET, conf.nodes[i].addr, 5440
		};
	}
	disk_open(&disk, DISK_DIR, "corosync");
	disk_save(&disk, file, table_encode(&kernel, file));
	while (disk.result == -EINPROGRESS)
		;

	table.notes = json_pack("{s:{s:o, s:i}}", "2", "fence", sections, "at", 2);
	kernel.nodes.notes_len = json_dumpb(table.notes, (char *)kernel.nodes.notes, VCS_NOTES_MAX,
					    JSON_COMPACT | JSON_SORT_KEYS);
	memset(table.key, 0x11, VCS_KEY_LEN);
	memcpy(kernel.nodes.keys, table.key, VCS_KEY_LEN);
	table.image_len = write_image(&kernel.nodes, table.image);
	return disk.result || store_files(&conf, &table);
}
