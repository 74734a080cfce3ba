// SPDX-License-Identifier: GPL-2.0-only
/*
 * Verification of an override by the fence devices. Without it, the journals must be watched for
 * the long period. A device's plug gives its state: "off" or "broken".
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fence_agent.h"
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/fence/journal_activity.h"
#include "vcsctl/fence/override.h"
#include "test.h"

static char directory[32];
static const char *distrusted_device;
static unsigned int watched_seconds;
static uint32_t declared_off;
static char agent_runs[256];
static json_t *groups;

json_t *__wrap_vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster,
			       struct vcs_error *e)
{
	return cmd == VCS_CMD_GET_GROUP && groups ? json_incref(groups) : json_array();
}

json_t *__wrap_vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return json_pack("{s:i, s:b}", "local_node", 1, "quorate", true);
}

int __wrap_nodelist_get(struct vcsctl *ctl, const char *cluster, struct nodelist *nodelist)
{
	memset(nodelist, 0, sizeof(*nodelist));
	return 0;
}

int __wrap_icmp_find_reachable(const struct conf_node *nodes, size_t nr)
{
	return 0;
}

int __wrap_poll(void *fds, unsigned long nr, int timeout)
{
	return 0;
}

int __wrap_journal_activity_find(const struct journal_watch *watch,
				 struct journal_activity *activity)
{
	*activity = (struct journal_activity){ .unclean = "alpha:data" };
	watched_seconds = watch->seconds;
	return 0;
}

const char *__wrap_distrust_lookup(const char *cluster, uint32_t nodeid,
				   const struct device *device)
{
	return strcmp(device->name, distrusted_device) ? NULL : "1";
}

bool __wrap_declared_off_lookup(const char *cluster, uint32_t nodeid)
{
	return false;
}

bool __wrap_declared_off_add(const char *cluster, uint32_t nodeid)
{
	declared_off = nodeid;
	return true;
}

void __wrap_declared_off_remove(const char *cluster, uint32_t nodeid)
{
	declared_off = 0;
}

struct agent_result __wrap_agent_run(const struct device *device, const char *action)
{
	struct agent_result result = { .end = AGENT_EXITED, .code = 1 };

	/* Otherwise vcs-fenced could undo the "off". */
	assert_int_equal(declared_off, 3);
	sprintf(agent_runs + strlen(agent_runs), "%s %s;", device->name, action);
	if (!strcmp(device->plug, "off"))
		result.code = strcmp(action, "status") ? 0 : 2;
	return result;
}

/* Node 3 has two power supplies. */
static void verify_node(const char *left, const char *right, const char *distrusted)
{
	FILE *file = fopen("fence.conf", "we");
	struct vcsctl ctl = { 0 };
	uint32_t nodeid = 3;

	assert_non_null(file);
	fprintf(file, "[device left]\nagent=/bin/true\n[device right]\nagent=/bin/false\n"
		"[node 3]\nleft.plug=%s\nright.plug=%s\nlevel=left right\n", left, right);
	fclose(file);
	distrusted_device = distrusted;
	agent_runs[0] = '\0';
	declared_off = 0;
	assert_int_equal(override_verify_off(&ctl, "./alpha.conf", &nodeid, 1), VCSCTL_OK);
}

static void only_a_whole_level_verifies(void **state)
{
	verify_node("off", "off", "");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_SHORT_S);
	verify_node("off", "broken", "");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
	verify_node("broken", "off", "");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
}

/* S10 */
static void distrusted_device_is_not_used(void **state)
{
	verify_node("off", "off", "right");
	assert_string_equal(agent_runs, "left off;left status;");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
}

/* Returns the result of an override if the missing node 3 and node @other use @group. */
static int verify_with_group(const char *group, int other)
{
	struct vcsctl ctl = { 0 };
	uint32_t nodeid = 3;
	int ret;

	groups = json_pack("[{s:s, s:i}, {s:s, s:i}]", "listener", group, "nodeid", 3,
			   "listener", group, "nodeid", other);
	ret = override_verify_off(&ctl, "./alpha.conf", &nodeid, 1);
	json_decref(groups);
	groups = NULL;
	return ret;
}

static void only_a_possible_gfs2_needs_its_disk(void **state)
{
	assert_int_equal(verify_with_group("dlm:data", 2), VCSCTL_ERROR);
	assert_int_equal(verify_with_group("dlm:data", 1), VCSCTL_OK);
	assert_int_equal(verify_with_group("dlm:lvm_pool", 2), VCSCTL_OK);
	assert_int_equal(verify_with_group("dlm:0123456789ABCDEF0123456789ABCDEF", 2), VCSCTL_OK);
	assert_int_equal(verify_with_group("guests", 2), VCSCTL_OK);
}

static int setup(void **state)
{
	strcpy(directory, "/tmp/override.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int teardown(void **state)
{
	return unlink("fence.conf") || rmdir(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_whole_level_verifies),
		cmocka_unit_test(distrusted_device_is_not_used),
		cmocka_unit_test(only_a_possible_gfs2_needs_its_disk),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
