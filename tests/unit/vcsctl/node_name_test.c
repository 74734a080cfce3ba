// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests reading node names from corosync.conf, and inserting them into kernel and daemon messages.
 */
#include <errno.h>
#include "lib/sys/text.h"
#include "lib/cluster/corosync_conf.h"
#include "lib/cluster/nodelist.h"
#include "vcsctl/model/query.h"
#include "test.h"

static char corosync_conf[] =
	"totem {\n\tcluster_name: alpha\n\tnodeid: 9\n}\n"
	"logging {\n\tlogging_daemon {\n\t\tname: corosync\n\t}\n}\n"
	"nodelist {\n"
	"\tnode {\n\t\tname: ant\n\t\t# nodeid: 7\n\t\tnodeid: 1\n\t}\n"
	"\tnode{\n\t\tnodeid:12\n\t\tring0_addr: 192.0.2.2\n\t\tname:bee\n\t}\n"
	"\tnode {\n\t\tnodeid: 3\n\t}\n"
	"\tnode {\n\t\tname: cat\n\t}\n"
	"}\n";
static const char *provider;
static struct vcsctl ctl;

FILE *__wrap_fopen(const char *path, const char *mode)
{
	errno = ENOENT;
	if (strcmp(path, COROSYNC_CONF_PATH))
		return NULL;
	return fmemopen(corosync_conf, strlen(corosync_conf), "r");
}

int __wrap_vcsctl_connect(struct vcsctl *unused, struct vcs_error *e)
{
	return 0;
}

int __wrap_nodelist_read(struct nodelist *nodelist, struct vcs_client *, const char *)
{
	*nodelist = (struct nodelist){ 0 };
	return -EOPNOTSUPP;
}

void *__wrap_record_fetch(struct vcsctl *, const struct record_type *, const char *, bool, size_t *,
			  struct vcs_error *)
{
	struct cluster_info *cluster = calloc(1, sizeof(*cluster));

	strcpy(cluster->provider, provider);
	return cluster;
}

static int reset_name_cache(void **state)
{
	provider = "userbridge";
	node_name_cache_clear(&ctl);
	return 0;
}

static void names_are_read_only_from_sections_with_name_and_id(void **state)
{
	assert_string_equal(node_name(&ctl, "alpha", 1), "ant");
	assert_string_equal(node_name(&ctl, "alpha", 12), "bee");
	assert_null(node_name(&ctl, "alpha", 3));
	assert_null(node_name(&ctl, "alpha", 7));
	assert_null(node_name(&ctl, "alpha", 9));
}

/* A host that was migrated from corosync still has corosync.conf, perhaps with other node IDs. */
static void corosync_conf_is_ignored_with_another_provider(void **state)
{
	provider = "cman";
	assert_null(node_name(&ctl, "alpha", 1));
}

static void node_placeholders_expand_to_names_or_plain_ids(void **state)
{
	static const struct {
		const char *text, *expanded, *stripped;
	} cases[] = {
		{ "{node 1} failed", "ant failed", "node 1 failed" },
		{ "from {node 1,3,12}.", "from ant, node 3, bee.", "from node 1,3,12." },
		{ "{node 12}{node 1}", "beeant", "node 12node 1" },
		{ "node 1 {node} {1}", "node 1 {node} {1}", "node 1 {node} {1}" },
		/* The text was truncated in the middle of the ID 12. */
		{ "{node 3,1", "node 3, ...", "node 3,1" },
		{ "{node 1,", "ant, ...", "node 1," },
	};
	char stripped[64];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		autofree char *expanded = node_expand_names(&ctl, "alpha", cases[i].text);

		assert_string_equal(expanded, cases[i].expanded);
		text_unwrap_node_references(strcpy(stripped, cases[i].text));
		assert_string_equal(stripped, cases[i].stripped);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(names_are_read_only_from_sections_with_name_and_id,
				       reset_name_cache),
		cmocka_unit_test_setup(corosync_conf_is_ignored_with_another_provider,
				       reset_name_cache),
		cmocka_unit_test_setup(node_placeholders_expand_to_names_or_plain_ids,
				       reset_name_cache),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
