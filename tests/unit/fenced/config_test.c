// SPDX-License-Identifier: GPL-2.0-only
/* Tests the fence.conf parser: valid files, and the error message for each invalid file. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "vcs-fenced/fenced.h"
#include "test.h"

static struct config *parse_conf_text(const char *text, char *error)
{
	FILE *file = fmemopen((void *)text, strlen(text), "r");
	struct config *config;

	assert_non_null(file);
	*error = '\0';
	config = config_parse(file, "f", error);
	fclose(file);
	return config;
}

static struct config *parse_or_fail(const char *text)
{
	char error[CONFIG_ERROR_MAX];
	struct config *config = parse_conf_text(text, error);

	if (!config)
		fail_msg("a valid fence.conf was refused: %s", error);
	return config;
}

static void witness_does_not_inherit_the_default_device(void **state)
{
	struct config *config = parse_or_fail("[default]\nagent = /bin/a\n[node 3]\nwitness = 1\n"
					      "[node 4]\nwitness = 0\n");
	struct target *target = config_build_target(config, "x", 4);

	assert_true(config_is_witness(config, "x", 3));
	assert_null(config_build_target(config, "x", 3));
	assert_false(config_is_witness(config, "x", 4));
	assert_non_null(target);
	target_free(target);
	config_free(config);
}

static void node_section_inherits_default_section(void **state)
{
	struct config *config = parse_or_fail("# comment\n"
		"[default]\n"
		"agent = /bin/a\n"
		"timeout = 9\n"
		"option.user = admin\n"
		"option.ip = x\n"
		"[node 3]\n"
		"option.ip = 192.0.2.3\n"
		"action = reboot\n"
		"plug = outlet 3\n");
	struct target *t = config_build_target(config, "x", 3);
	struct device *d = t->devices;

	assert_int_equal(t->nodeid, 3);
	assert_int_equal(t->retries, 2);
	assert_int_equal(t->nr_devices, 1);
	assert_null(d->name);
	assert_string_equal(d->agent, "/bin/a");
	assert_string_equal(d->action, "reboot");
	assert_string_equal(d->plug, "outlet 3");
	assert_int_equal(d->timeout, 9);
	assert_int_equal(d->verify, 0);
	assert_int_equal(d->nr_options, 2);
	assert_string_equal(d->options[0].name, "ip");
	assert_string_equal(d->options[0].value, "192.0.2.3");
	assert_string_equal(d->options[1].name, "user");
	target_free(t);
	config_free(config);
}

static void unlisted_node_uses_default_section(void **state)
{
	struct config *config = parse_or_fail("[default]\nagent=/bin/a\n[node 1]\nagent=/bin/b\n");
	struct target *t = config_build_target(config, "x", 4000000000u);

	assert_string_equal(t->devices->agent, "/bin/a");
	assert_string_equal(t->devices->plug, "4000000000");
	target_free(t);
	config_free(config);
}

static void node_without_agent_has_no_fence_target(void **state)
{
	struct config *config = parse_or_fail("[node 1]\nagent=/bin/b\n");

	assert_null(config_build_target(config, "x", 2));
	config_free(config);
}

static void cluster_specific_section_overrides_generic_one(void **state)
{
	struct config *config = parse_or_fail("[node 2]\nagent=/bin/a\n"
					      "[node beta/2]\nagent=/bin/b\n");
	struct target *alpha = config_build_target(config, "alpha", 2);
	struct target *beta = config_build_target(config, "beta", 2);

	assert_string_equal(alpha->devices->agent, "/bin/a");
	assert_null(alpha->cluster);
	assert_string_equal(beta->devices->agent, "/bin/b");
	assert_string_equal(beta->cluster, "beta");
	target_free(alpha);
	target_free(beta);
	config_free(config);
}

#define DEVICES								\
	"[device bmc]\nagent=/bin/b\noption.user=x\ntimeout=7\n"		\
	"[device left]\nagent=/bin/p\n[device right]\nagent=/bin/p\n"

/* method=cycle is unsafe, but it is ignored rather than rejected so that old files keep working. */
static void method_cycle_is_ignored(void **state)
{
	struct config *config = parse_or_fail("[node 3]\nagent=/bin/a\n"
					      "option.method=cycle\noption.ip=x\n");
	struct target *t = config_build_target(config, "x", 3);

	assert_true(config->cycle_ignored);
	assert_int_equal(t->devices->nr_options, 1);
	target_free(t);
	config_free(config);
}

static void fencing_levels_resolve_to_named_devices(void **state)
{
	struct config *config = parse_or_fail(DEVICES
		"[default]\nlevel = bmc\nlevel = left right\naction=reboot\ntimeout=9\n"
		"[node 3]\nbmc.option.ip=192.0.2.3\nright.plug=A 7\nright.action=off\n"
		"[node 4]\nagent=/bin/c\n"
		"[node 5]\nlevel=right\nright.plug=B 7\n");
	struct target *t = config_build_target(config, "x", 3);

	assert_int_equal(t->nr_devices, 3);
	assert_string_equal(t->devices[0].name, "bmc");
	assert_int_equal(t->devices[0].level, 1);
	assert_int_equal(t->devices[0].nr_options, 2);
	assert_int_equal(t->devices[0].timeout, 7);
	assert_string_equal(t->devices[0].plug, "3");
	assert_int_equal(t->devices[1].level, 2);
	assert_string_equal(t->devices[1].action, "reboot");
	assert_int_equal(t->devices[1].timeout, 9);
	assert_int_equal(t->devices[2].level, 2);
	assert_string_equal(t->devices[2].plug, "A 7");
	assert_string_equal(t->devices[2].action, "off");
	target_free(t);
	t = config_build_target(config, "x", 4);
	assert_int_equal(t->nr_devices, 1);
	assert_string_equal(t->devices->agent, "/bin/c");
	target_free(t);
	t = config_build_target(config, "x", 5);
	assert_int_equal(t->nr_devices, 1);
	assert_string_equal(t->devices->name, "right");
	target_free(t);
	/* Node 6 has no plug configured. */
	assert_null(config_build_target(config, "x", 6));
	config_free(config);
}

static void clusters_key_limits_the_served_clusters(void **state)
{
	struct config *all = parse_or_fail("[default]\nagent=/bin/a\n");
	struct config *some = parse_or_fail("[daemon]\nclusters = one  two\nparallel=3\n"
					    "[default]\nagent=/bin/a\n");

	assert_true(config_serves_cluster(all, "x"));
	assert_true(config_serves_cluster(some, "one"));
	assert_true(config_serves_cluster(some, "two"));
	assert_false(config_serves_cluster(some, "three"));
	assert_int_equal(some->parallel, 3);
	config_free(all);
	config_free(some);
}

#define NODE "[node 3]\nagent=/bin/a\n"

static const struct {
	const char *text;
	const char *error;
} invalid_files[] = {
	{ "", "f:0: no agent is configured" },
	{ "agent=/bin/a\n", "f:1: \"agent\" is outside any section: valid sections are [daemon]" },
	{ "[cluster]\nname=x\n", "f:1: unknown section [cluster]: valid sections are [daemon]" },
	{ "[node]\nagent=/bin/a\n", "f:1: unknown section [node]" },
	{ "[node x]\nagent=/bin/a\n", "f:1: expected a node ID of 1 or more" },
	{ "[node 0]\nagent=/bin/a\n", "f:1: expected a node ID of 1 or more" },
	{ "[node -1]\nagent=/bin/a\n", "f:1: expected a node ID of 1 or more" },
	{ "[node 4294967296]\nagent=/bin/a\n", "expected a node ID of 1 or more" },
	{ "[node /3]\nagent=/bin/a\n", "f:1: expected a node ID of 1 or more" },
	{ "[node a/]\nagent=/bin/a\n", "f:1: expected a node ID of 1 or more" },
	{ "[node a-name-longer-than-a-cluster-has/3]\n", "is longer than 31 characters" },
	{ "[node a/3]\nagent=/bin/a\n[node a/3]\n", "f:3: duplicate section [node a/3]" },
	{ NODE "[default]\nretries=1\n" NODE, "f:5: duplicate section [node 3]" },
	{ NODE "agent=/bin/b\n",
	  "f:3: more than one agent: give each device a [device NAME] section" },
	{ "[device a]\nagent=/a\nagent=/b\n",
	  "f:3: duplicate key \"agent\" in [device a]: remove one" },
	{ "[device a b]\n", "f:1: invalid device name" },
	{ "[device option]\n", "f:1: invalid device name" },
	{ "[device a]\n[device a]\n", "f:2: duplicate section [device a]" },
	{ "[device a]\nplug=3\n", "f:2: unknown key \"plug\" in [device a]: valid keys are agent" },
	{ "[device a]\n[node 3]\nlevel=a\n", "f:3: [device a] has no agent" },
	{ DEVICES "[node 3]\nlevel=\n", "f:10: \"level\" has no value" },
	{ DEVICES "[node 3]\nlevel=bmc pdu\n",
	  "f:10: level: a listed device has no [device NAME] section" },
	{ DEVICES "[node 3]\nlevel=bmc\nleft.plug=1\n",
	  "f:11: device left is not used in any level of this node" },
	{ DEVICES "[node 3]\nlevel=bmc\noption.ip=1\n", "f:11: ambiguous setting" },
	{ DEVICES "[node 3]\nlevel=bmc\nagent=/a\n", "agent and level cannot be combined" },
	{ DEVICES "[default]\nbmc.timeout=1\n",
	  "f:10: \"bmc.timeout\": settings for all nodes belong in" },
	{ DEVICES "[node 3]\nlevel=left\nleft.plug=1\n[node 4]\nlevel=left\n",
	  "f:13: [node 4] has no left.plug, but other nodes do" },
	{ "[default]\nagent=/a\noption.ip=x\n[node 3]\nplug=1\n[node 4]\n",
	  "f:6: [node 4] has no plug, but other nodes do" },
	{ DEVICES "[node 3]\nlevel=left\nlevel=right\ntimeout=1800\n", "more than one hour" },
	{ NODE "colour=red\n",
	  "f:3: unknown key \"colour\" in [node 3]: valid keys are level, plug" },
	{ NODE "timeout=0\n", "f:3: timeout: expected a number from 1 to 3600" },
	{ NODE "timeout=1s\n", "f:3: timeout: expected a number" },
	{ NODE "retries=-1\n", "f:3: retries: expected a number" },
	{ NODE "verify=yes\n", "f:3: verify: expected a number from 0 to 1" },
	{ NODE "action=on\n", "f:3: action: expected off or reboot" },
	{ NODE "option.=x\n", "f:3: invalid option name \"option.\"" },
	{ NODE "secret.x=1\noption.x=2\n", "f:4: duplicate key \"option.x\"" },
	{ NODE "option.a b=x\n", "f:3: invalid option name \"***\"" },
	{ NODE "option.action=on\n", "f:3: \"option.action\" is set by the daemon" },
	{ NODE "option.port=4\n", "f:3: \"option.port\" is set by the daemon" },
	{ NODE "option.plug=4\n", "f:3: \"option.plug\" is set by the daemon" },
	{ NODE "option.x=1\noption.x=2\n", "f:4: duplicate key \"option.x\"" },
	{ "[default]\nagent=/bin/a\n[defaults]\n", "f:3: unknown section [defaults]" },
	{ "[node 4]\n[default]\nplug=1\n", "f:3: unknown key \"plug\"" },
	{ NODE "[node 4]\n", "f:3: no agent is set in [node 4]" },
	{ NODE "[node 3]\n", "f:3: duplicate section [node 3]" },
	{ NODE "garbage\n", "f:3: expected [section] or key = value" },
	{ NODE "[node 4\n", "f:3: missing ] after the section name" },
	{ NODE "option.x=\001\n", "f:3: \"option.x\": the value contains a control character" },
	{ "[node 3]\nagent=fence_x\n", "f:2: agent: expected an absolute path" },
	{ "[node 3]\nplug=1\n", "f:1: no agent is set in [node 3]" },
	{ NODE "witness=1\n", "f:1: a witness has no fence device" },
	{ NODE "[default]\nwitness=1\n", "f:4: unknown key \"witness\" in [default]" },
	{ "[default]\nplug=1\n",
	  "f:2: unknown key \"plug\" in [default]: valid keys are level, retries" },
	{ "[daemon]\nspeed=1\n",
	  "f:2: unknown key \"speed\" in [daemon]: valid keys are clusters and parallel" },
	{ "[daemon]\nparallel=0\n", "f:2: parallel: expected a number" },
};

static void parse_errors_report_line_number_and_cause(void **state)
{
	char error[CONFIG_ERROR_MAX];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(invalid_files); i++) {
		if (parse_conf_text(invalid_files[i].text, error))
			fail_msg("an invalid fence.conf was accepted: %s", invalid_files[i].text);
		if (!strstr(error, invalid_files[i].error))
			fail_msg("%s: got \"%s\", expected \"%s\"", invalid_files[i].text,
				 error, invalid_files[i].error);
	}
}

static void long_line_is_refused(void **state)
{
	char error[CONFIG_ERROR_MAX], text[5000];

	memset(text, 'x', sizeof(text));
	memcpy(text, NODE "option.a=", sizeof(NODE "option.a=") - 1);
	text[sizeof(text) - 1] = '\0';
	assert_null(parse_conf_text(text, error));
	assert_non_null(strstr(error, "f:3: the line is longer than"));
}

/* Excess options cause an error; options from [default] are never dropped silently. */
static void too_many_options_are_refused(void **state)
{
	char text[4096], error[CONFIG_ERROR_MAX];
	size_t at;
	int i;

	at = sprintf(text, "[default]\nagent=/a\n");
	for (i = 0; i < CONFIG_OPTIONS_MAX; i++)
		at += sprintf(text + at, "option.d%d=x\n", i);
	sprintf(text + at, "[node 3]\noption.d0=y\n");
	config_free(parse_or_fail(text));
	sprintf(text + at, "[node 3]\noption.e=y\n");
	assert_null(parse_conf_text(text, error));
	assert_non_null(strstr(error, "f:67: more than 64 options, including those in [default]"));
}

static void error_messages_reveal_no_secret(void **state)
{
	static const char *const texts[] = {
		NODE "option.password=hunter2\noption.password=hunter2\n",
		NODE "timeout=hunter2\n", NODE "hunter2\n", NODE "hunter2=\n",
		NODE "option.password hunter2=\n", NODE "[hunter2]\n",
		NODE "[device hunter2 x]\n", NODE "action=hunter2\n",
		NODE "type=hunter2\n", "[node 3]\nagent=hunter2\n",
		"[node 3]\nagent=/bin/a -p hunter2\n", "hunter2=\n",
		"[node 3]\nlevel=hunter2\n", "[node hunter2]\n",
		"[node 3]\nhunter2.x=\n", "[default]\nhunter2.x=\n",
	};
	char error[CONFIG_ERROR_MAX];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(texts); i++) {
		assert_null(parse_conf_text(texts[i], error));
		if (strstr(error, "hunter2"))
			fail_msg("the error message reveals a secret: %s", error);
	}
}

static bool foreign_owner;

int __wrap_lstat(const char *path, struct stat *st)
{
	int err = fstatat(AT_FDCWD, path, st, AT_SYMLINK_NOFOLLOW);

	if (!err && foreign_owner && S_ISREG(st->st_mode))
		st->st_uid = geteuid() + 1;
	return err;
}

static void insecure_or_non_regular_file_is_refused(void **state)
{
	char path[] = "/tmp/fence.conf.XXXXXX", error[CONFIG_ERROR_MAX];
	int fd = mkstemp(path);
	struct config *config;

	assert_true(fd >= 0);
	assert_int_equal(write(fd, NODE, strlen(NODE)), strlen(NODE));
	fchmod(fd, 0622);
	assert_null(config_load(path, error));
	assert_non_null(strstr(error, "writable by other users; chmod go-w it"));
	fchmod(fd, 0600);
	foreign_owner = true;
	assert_null(config_load(path, error));
	foreign_owner = false;
	assert_non_null(strstr(error, "not owned by root"));
	config = config_load(path, error);
	assert_non_null(config);
	assert_false(config->readable_by_others);
	config_free(config);
	fchmod(fd, 0640);
	config = config_load(path, error);
	assert_non_null(config);
	assert_true(config->readable_by_others);
	config_free(config);
	close(fd);
	unlink(path);
	/* A FIFO without a writer must not block the daemon. */
	assert_int_equal(mkfifo(path, 0600), 0);
	alarm(10);
	assert_null(config_load(path, error));
	alarm(0);
	assert_non_null(strstr(error, "not a regular file"));
	unlink(path);
	assert_null(config_load(path, error));
	assert_non_null(strstr(error, "No such file"));
}

static void every_directory_and_link_on_the_way_is_checked(void **state)
{
	static const struct {
		const char *path, *culprit;
	} cases[] = {
		{ "safe/file", NULL }, { "safe/to-safe/./file", NULL }, { "safe/loop", NULL },
		{ "missing/file", NULL }, { "open/file", "/open: " },
		{ "safe/to-open", "/open: " }, { "safe/absolute/file", "/open: " },
		{ "safe/through-open", "/open: " }, { "safe/to-safe/../open/file", "/open: " },
		{ "safe/to-safe/to-safe/writable", "/safe/writable: " },
	};
	char dir[] = "/tmp/permissions.XXXXXX", text[CONFIG_ERROR_MAX], path[128];

	assert_false(!mkdtemp(dir) || chdir(dir));
	assert_false(system("umask 022; mkdir safe open; touch safe/file safe/writable open/file;"
			    "chmod o+w open safe/writable; ln -s ../safe/file open/back; cd safe;"
			    "ln -s ../safe to-safe; ln -s ./loop loop; ln -s ../open/file to-open;"
			    "ln -s ${PWD%safe}open absolute; ln -s ../open/back through-open"));
	for_each_of(c, cases) {
		snprintf(path, sizeof(path), "%s/%s", dir, c->path);
		if (path_is_writable_only_by_root(path, text, sizeof(text)) != !c->culprit ||
		    (c->culprit && !strstr(text, c->culprit)))
			fail_msg("wrong result for %s", c->path);
	}
	assert_false(system("rm -r safe open") || chdir("/") || rmdir(dir));
}

/* The daemon changes its working directory after it has resolved the path. */
static void relative_config_path_still_works_after_chdir(void **state)
{
	char name[] = "/tmp/fence.conf.XXXXXX", error[CONFIG_ERROR_MAX];
	int fd = mkstemp(name);
	struct config *config;
	char *path;

	assert_int_equal(write(fd, NODE, strlen(NODE)), strlen(NODE));
	close(fd);
	assert_int_equal(chdir("/tmp"), 0);
	path = make_absolute_path(name + strlen("/tmp/"));
	assert_int_equal(chdir("/"), 0);
	config = config_load(path, error);
	assert_non_null(config);
	config_free(config);
	free(path);
	path = make_absolute_path(name);
	assert_string_equal(path, name);
	free(path);
	unlink(name);
}

static void passwords_cannot_reach_a_core_dump(void **state)
{
	prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
	config_free(parse_or_fail(NODE));
	assert_int_equal(prctl(PR_GET_DUMPABLE, 0, 0, 0, 0), 0);
}

static void defaults_apply_to_named_devices(void **state)
{
	struct config *config =
		parse_or_fail("[device a]\nagent=/a\n"
			      "[device b]\nagent=/b\n"
			      "[default]\nlevel=a b\nverify=1\ntype=storage\ntimeout=9\n");
	struct target *t = config_build_target(config, "x", 3);

	assert_true(t->devices[1].verify && t->devices[1].storage);
	assert_int_equal(t->devices[0].timeout, 9);
	target_free(t);
	config_free(config);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(node_section_inherits_default_section),
		cmocka_unit_test(witness_does_not_inherit_the_default_device),
		cmocka_unit_test(method_cycle_is_ignored),
		cmocka_unit_test(unlisted_node_uses_default_section),
		cmocka_unit_test(node_without_agent_has_no_fence_target),
		cmocka_unit_test(cluster_specific_section_overrides_generic_one),
		cmocka_unit_test(fencing_levels_resolve_to_named_devices),
		cmocka_unit_test(clusters_key_limits_the_served_clusters),
		cmocka_unit_test(parse_errors_report_line_number_and_cause),
		cmocka_unit_test(long_line_is_refused),
		cmocka_unit_test(too_many_options_are_refused),
		cmocka_unit_test(error_messages_reveal_no_secret),
		cmocka_unit_test(insecure_or_non_regular_file_is_refused),
		cmocka_unit_test(every_directory_and_link_on_the_way_is_checked),
		cmocka_unit_test(relative_config_path_still_works_after_chdir),
		cmocka_unit_test(passwords_cannot_reach_a_core_dump),
		cmocka_unit_test(defaults_apply_to_named_devices),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
