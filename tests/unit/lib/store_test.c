// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests how a nodelist is stored on disk, and how the configuration files are updated to match the
 * nodelist.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/cluster/conf_edit.h"
#include "lib/cluster/conf_fence.h"
#include "lib/cluster/disk_list.h"
#include "lib/sys/file.h"
#include "service/store.h"
#include "test.h"

#define CONF \
	"[cluster]\ntwo_node = 1\nport = 77\n\n" \
	"[node 1]\n# The old one.\naddress = 192.0.2.1\n\n" \
	"[node 2]\nname = b\naddress=192.0.2.2"
#define FENCE	"[default]\nagent = /bin/true\n\n[node 1]\nplug = 1\n\n[node 2]\nplug = 2\n"
#define NODE_3	"{\"3\": {\"name\": \"c\", \"fence\": {\"node\": \"plug = 3\\n\"}, \"at\": 1}}"

static char directory[32];
static struct conf conf;
static struct nodelist nodelist;

static void write_text(const char *path, const char *text)
{
	assert_int_equal(file_replace(path, text, strlen(text)), 0);
}

static bool file_contains(const char *path, const char *needle)
{
	char *text = read_regular_file(path, NULL);
	bool found = text && strstr(text, needle);

	free(text);
	return found;
}

static void add_nodelist_node(uint32_t nodeid)
{
	struct cluster_node *node = &nodelist.nodes[nodelist.nr++];

	*node = (struct cluster_node){ nodeid, .votes = 1, .links[0].family = AF_INET, .port = 77 };
	node->links[0].addr.s6_addr32[0] = htonl(0xc0000200 + nodeid);
}

static void set_user_data(const char *json)
{
	json_decref(nodelist.user_data);
	nodelist.user_data = json_loads(json, 0, NULL);
	assert_non_null(nodelist.user_data);
}

/* Nodelist version 2 adds node 3; the stored version is 0. */
static int setup(void **state)
{
	char path[64];

	(void)state;
	strcpy(directory, "/tmp/store_test.XXXXXX");
	assert_non_null(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/alpha.conf", directory);
	assert_true(conf_init(&conf, path));
	write_text(conf.path, CONF);
	write_text(conf.fence_path, FENCE);
	assert_int_equal(conf_read(&conf), 0);
	nodelist =
		(struct nodelist){ .config_version = 2, .self = 1, .blob = "image", .blob_len = 5 };
	add_nodelist_node(1);
	add_nodelist_node(2);
	add_nodelist_node(3);
	set_user_data(NODE_3);
	strcpy(nodelist.nodes[2].name, "c");
	return 0;
}

static int teardown(void **state)
{
	char command[64];

	(void)state;
	nodelist_free(&nodelist);
	conf_free(&conf);
	snprintf(command, sizeof(command), "rm -r %s", directory);
	return system(command);
}

static void storing_updates_all_configuration_files(void **state)
{
	struct stat st;

	(void)state;
	nodelist.nodes[0].votes = 2;
	nodelist.has_key = true;
	memset(nodelist.key, 0xab, sizeof(nodelist.key));
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.path, "\n[cluster]\nport = 77\n\n"
				  "[node 1]\n# The old one.\naddress = 192.0.2.1\nvotes = 2\n\n"
				  "[node 2]\nname = b\naddress = 192.0.2.2\n\n"
				  "[node 3]\nname = c\naddress = 192.0.2.3\n"));
	assert_int_equal(conf.nr_nodes, 3);
	assert_true(file_contains(conf.fence_path, FENCE "\n[node 3]\nplug = 3\n"));
	assert_true(file_contains(conf.key_path, "abab\n"));
	assert_int_equal(stat(conf.nodelist_path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);

	nodelist.config_version = 4;
	nodelist.nodes[1].state = VCS_NODELIST_TOMBSTONE;
	set_user_data("{\"2\": {\"fence\": {}, \"at\": 3}}");
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.path, "votes = 2\n\n[node 3]"));
	assert_true(file_contains(conf.fence_path, "plug = 1\n\n[node 3]"));
}

/* In a joint configuration, the node being removed may still have to be fenced (safety.rst, T3). */
static void joint_nodelist_keeps_section_of_removed_node(void **state)
{
	(void)state;
	nodelist.config_version = 3;
	nodelist.nodes[1].state = VCS_NODELIST_TOMBSTONE;
	set_user_data("{\"2\": {\"fence\": {}, \"at\": 3}}");
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.fence_path, "[node 2]\nplug = 2\n"));
}

static void stored_user_data_does_not_undo_local_edits(void **state)
{
	(void)state;
	write_text(conf.fence_path, FENCE "[node 3]\nplug = 33\n");
	nodelist.stored_version = 1;
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.fence_path, "plug = 33"));
}

/*
 * The nodelist must not be stored while fence.conf is invalid. Otherwise, the fence.conf sections
 * in the nodelist's user data would never be applied.
 */
static void invalid_fence_conf_prevents_storing_nodelist(void **state)
{
	(void)state;
	write_text(conf.fence_path, FENCE "nonsense\n");
	assert_int_not_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_non_null(strstr(conf.error, "fence.conf:"));
	assert_int_equal(access(conf.nodelist_path, F_OK), -1);
	assert_false(file_contains(conf.fence_path, "[node 3]"));
}

/*
 * All nodes had stored the fence.conf section for node 3; then this node's files were restored from
 * a backup.
 */
static void store_fails_if_files_come_from_old_backup(void **state)
{
	int i;

	(void)state;
	set_user_data("{\"1\": {\"at\": 2}, \"3\": {\"at\": 4}}");
	nodelist.config_version = 4;
	nodelist.stored_version = 2;
	for (i = 0; i < 2; i++) {
		nodelist_prune_user_data(&nodelist);
		nodelist.config_version += 2;
		assert_int_not_equal(store_nodelist_files(&conf, &nodelist), 0);
		assert_non_null(strstr(conf.error, "copy fence.conf"));
	}
	write_text(conf.nodelist_path, "image");
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);

	write_text(conf.nodelist_path, "older");
	nodelist.stored_version = 4;
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);

	/*
	 * Even if its files are outdated, a node must store a nodelist in which its own state is
	 * VCS_NODELIST_TOMBSTONE (safety.rst, T3). In the state VCS_NODELIST_REMOVED, the node can
	 * still be a member, so outdated files must make the store fail.
	 */
	write_text(conf.nodelist_path, "older");
	nodelist.stored_version = 0;
	nodelist.nodes[0].state = VCS_NODELIST_REMOVED;
	assert_int_not_equal(store_nodelist_files(&conf, &nodelist), 0);
	nodelist.nodes[0].state = VCS_NODELIST_TOMBSTONE;
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
}

static void device_sections_of_new_node_are_copied(void **state)
{
	json_t *sections;

	(void)state;
	write_text(conf.fence_path, FENCE "[device pdu]\nagent = /bin/false\n[device pd]\n"
		   "agent = /bin/false\n[node 3]\nlevel = pdu\npdu.plug = 3\n");
	assert_int_equal(fence_sections_export(&conf, 3, &sections), 0);
	nodelist_set_fence_sections(&nodelist, 3, sections, 1);
	write_text(conf.fence_path, FENCE);
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.fence_path,
				  "pdu.plug = 3\n\n[device pdu]\nagent = /bin/false\n"));
	assert_false(file_contains(conf.fence_path, "[device pd]"));
}

/*
 * The PDU has a new address, and the change must reach every node. A node that used the old address
 * could reach a different PDU there, and power off the wrong host.
 */
static void changed_device_section_replaces_local_one(void **state)
{
	static const char old[] =
		"[default]\nlevel = pdu\nretries = 7\n[node 1]\npdu.plug = 1\n"
		"[node 2]\npdu.plug = 2\n[device pdu]\nagent = /bin/false\noption.ip = old\n";
	char path[64];
	json_t *sections;

	(void)state;
	write_text(conf.fence_path, "[default]\nlevel = pdu\n[node 1]\npdu.plug = 1\n"
		   "[node 2]\npdu.plug = 2\n[node 3]\npdu.plug = 3\n"
		   "[device pdu]\nagent = /bin/false\noption.ip = new\n");
	assert_int_equal(fence_sections_export(&conf, 3, &sections), 0);
	nodelist_set_fence_sections(&nodelist, 3, sections, 1);
	write_text(conf.fence_path, old);
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.fence_path, "option.ip = new"));
	assert_false(file_contains(conf.fence_path, "retries"));

	/* A fence device that another cluster also uses must not be changed. */
	snprintf(path, sizeof(path), "%s/beta.conf", directory);
	write_text(path, CONF);
	write_text(conf.fence_path, old);
	assert_int_not_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.fence_path, "option.ip = old"));
}

static void newest_default_section_is_applied(void **state)
{
	(void)state;
	nodelist.config_version = 4;
	json_auto_t *new = json_pack("{ss ss}", "node", "plug=1\n", "default",
				     "agent = /bin/new\n");
	json_auto_t *old = json_pack("{ss ss}", "node", "plug=3\n", "default",
				     "agent = /bin/old\n");

	nodelist_set_fence_sections(&nodelist, 1, new, 4);
	nodelist_set_fence_sections(&nodelist, 3, old, 2);
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.fence_path, "/bin/new"));
	assert_true(file_contains(conf.fence_path, "plug=3"));
}

static void fence_conf_export_fails_if_plug_is_unknown(void **state)
{
	json_t *sections;

	(void)state;
	write_text(conf.fence_path, "[default]\nagent = /bin/true\n");
	assert_int_equal(fence_sections_export(&conf, 3, &sections), 0);
	assert_int_not_equal(fence_sections_export(&conf, 4, &sections), 0);
	write_text(conf.fence_path, "[default]\nagent = /bin/true\n[node 4]\nplug = 3\n");
	assert_int_not_equal(fence_sections_export(&conf, 4, &sections), 0);
	json_decref(sections);
}

/* This host uses node IDs as plugs, but the host that made the change uses [node] sections. */
static void store_fails_if_node_would_lose_fence_device(void **state)
{
	(void)state;
	write_text(conf.fence_path, "[default]\nagent = /bin/true\n");
	assert_int_not_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_non_null(strstr(conf.error, "[node 1] would be missing"));
	assert_false(file_contains(conf.fence_path, "plug"));
}

static void rewritten_fence_conf_has_mode_0600(void **state)
{
	struct stat st;

	(void)state;
	assert_int_equal(chmod(conf.fence_path, 0644), 0);
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_int_equal(stat(conf.fence_path, &st), 0);
	assert_int_equal(st.st_mode & 0777, 0600);
}

static void node_section_of_other_cluster_is_preserved(void **state)
{
	char path[64];

	(void)state;
	snprintf(path, sizeof(path), "%s/beta.conf", directory);
	write_text(path, CONF);
	write_text(conf.fence_path, FENCE "[node 3]\nplug = 33\n");
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_true(file_contains(conf.fence_path,
				  "[node 3]\nplug = 33\n\n[node alpha/3]\nplug = 3\n"));
}

static void store_with_disk_lines(const char *lines)
{
	char text[256];

	snprintf(text, sizeof(text), "[cluster]\n%s\n[node 1]\naddress = 192.0.2.1\n", lines);
	write_text(conf.path, text);
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
}

static void disk_changes_apply_only_to_matching_disk_list(void **state)
{
	static const char old_lines[] = "disk=naa.10\ndisk = naa.1\n";

	(void)state;
	store_with_disk_lines(old_lines);
	nodelist_set_disk_state(&nodelist, &conf, "naa.2", VCS_DISK_STATE_ACTIVATING);
	store_with_disk_lines(old_lines);
	nodelist_set_disk_state(&nodelist, &conf, "naa.1", DISK_UNLISTED);
	json_object_set_new(json_object_get(nodelist.user_data, "disk_changes"), "a.b\n[node 9]",
			    json_integer(VCS_DISK_STATE_ACTIVE));
	/* This node has missed both changes to the disk list. */
	store_with_disk_lines(old_lines);
	assert_string_equal(conf.disks, "naa.10+naa.2@activating");

	store_with_disk_lines("disk = naa.1\n");
	assert_string_equal(conf.disks, "naa.1");
	nodelist_prune_user_data(&nodelist);
	assert_false(disk_digest_matches(&nodelist, &conf));
}

static void too_long_disk_name_or_list_is_invalid(void **state)
{
	char list[8 * (VCS_DISKS_MAX + 1)] = "";

	(void)state;
	memset(list, 'a', VCS_DISK_NAME_MAX);
	assert_true(vcs_disk_list_is_valid(list));
	list[VCS_DISK_NAME_MAX] = 'a';
	assert_false(vcs_disk_list_is_valid(list));
	strcpy(list, "0");
	for (int i = 1; i <= VCS_DISKS_MAX; i++) {
		assert_true(vcs_disk_list_is_valid(list));
		sprintf(strchr(list, '\0'), "+%d", i);
	}
	assert_false(vcs_disk_list_is_valid(list));
}

static void user_data_cannot_inject_config_sections(void **state)
{
	(void)state;
	conf.no_key = true;
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	strcpy(nodelist.nodes[0].name, "a\n[node 9]");
	set_user_data("{\"1\": {\"at\": 1,\n"
		      "\"fence\": {\"node\": \"plug = 1\\n[node 9]\\nplug = 9\\n\", \"daemon\": \"\"}}}");
	assert_int_equal(store_nodelist_files(&conf, &nodelist), 0);
	assert_false(file_contains(conf.path, "node 9") ||
		     file_contains(conf.fence_path, "node 9"));
	assert_false(file_contains(conf.fence_path, "node 3") ||
		     file_contains(conf.fence_path, "daemon"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(storing_updates_all_configuration_files, setup,
						teardown),
		cmocka_unit_test_setup_teardown(joint_nodelist_keeps_section_of_removed_node, setup,
						teardown),
		cmocka_unit_test_setup_teardown(stored_user_data_does_not_undo_local_edits, setup,
						teardown),
		cmocka_unit_test_setup_teardown(invalid_fence_conf_prevents_storing_nodelist, setup,
						teardown),
		cmocka_unit_test_setup_teardown(store_fails_if_files_come_from_old_backup, setup,
						teardown),
		cmocka_unit_test_setup_teardown(device_sections_of_new_node_are_copied, setup,
						teardown),
		cmocka_unit_test_setup_teardown(changed_device_section_replaces_local_one, setup,
						teardown),
		cmocka_unit_test_setup_teardown(newest_default_section_is_applied, setup, teardown),
		cmocka_unit_test_setup_teardown(fence_conf_export_fails_if_plug_is_unknown, setup,
						teardown),
		cmocka_unit_test_setup_teardown(store_fails_if_node_would_lose_fence_device, setup,
						teardown),
		cmocka_unit_test_setup_teardown(rewritten_fence_conf_has_mode_0600, setup,
						teardown),
		cmocka_unit_test_setup_teardown(node_section_of_other_cluster_is_preserved, setup,
						teardown),
		cmocka_unit_test_setup_teardown(disk_changes_apply_only_to_matching_disk_list,
						setup, teardown),
		cmocka_unit_test(too_long_disk_name_or_list_is_invalid),
		cmocka_unit_test_setup_teardown(user_data_cannot_inject_config_sections, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
