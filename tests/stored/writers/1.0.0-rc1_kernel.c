// SPDX-License-Identifier: GPL-2.0-only
/* The part of 1.0.0-rc1_host.c that needs the kernel's types, which conflict with libvcs.h. */
#include <jansson.h>
#include "vcs-corosyncd/nodelist_file.h"
#include "kernel.h"

/* Also has vcs-corosyncd store the nodelist. Returns the length of @blob, or 0. */
size_t encode_nodelist(const json_t *user_data, unsigned char *blob)
{
	static struct cman_config config = { .nodes = { .version = 2, .origin = 7, .nr_keys = 1 } };
	struct cman_nodelist *nodes = &config.nodes;
	static struct nodelist_file corosync;
	static u8 file[NODELIST_FILE_MAX];

	for (u32 i = 0; i < 4; i++) {
		cman_nodelist_add(nodes, i + 1, i < 3);
		nodes->node[i].state = i < 3 ? CMAN_NODE_ACTIVE : CMAN_NODE_TOMBSTONE;
		nodes->node[i].addr[0] = (struct cman_endpoint){
			{ [10] = 0xff, 0xff, 10, 77, 0, i + 1 }, 5440
		};
	}
	nodelist_file_start_writer(&corosync, NODELIST_DIR, "corosync");
	nodelist_file_start_save(&corosync, file, nodelist_encode(&config, file));
	while (corosync.result == -EINPROGRESS)
		;

	nodes->user_data_len = json_dumpb(user_data, (char *)nodes->user_data, VCS_USER_DATA_MAX,
					  JSON_COMPACT | JSON_SORT_KEYS);
	memset(nodes->keys[0], 0x11, VCS_KEY_LEN);
	return corosync.result ? 0 : nodelist_blob_encode(nodes, blob);
}
