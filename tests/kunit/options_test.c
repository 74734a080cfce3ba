// SPDX-License-Identifier: GPL-2.0-only
/* Tests parsing of the join options that belong to the core. */
#include <linux/slab.h>

#include "vcs/core/cluster.h"
#include "suite.h"

static void omitted_options_get_defaults_test(struct kunit *test)
{
	struct vcs_options options;
	char *rest, bad[32];

	KUNIT_ASSERT_EQ(test, 0, vcs_options_parse(&options, NULL, &rest, bad,
						   sizeof(bad)));
	KUNIT_EXPECT_EQ(test, options.on_eviction, VCS_ON_EVICTION_DEFAULT);
	KUNIT_EXPECT_EQ(test, options.callback_timeout_ms, 30000);
	KUNIT_EXPECT_EQ(test, options.timeout_policy, VCS_TIMEOUT_POLICY_REPORT);
	KUNIT_EXPECT_EQ(test, options.nr_methods, 2);
	KUNIT_EXPECT_STREQ(test, options.methods[0], "upcall");
	KUNIT_EXPECT_STREQ(test, options.methods[1], "manual");
	KUNIT_EXPECT_STREQ(test, rest, "");
	KUNIT_EXPECT_STREQ(test, bad, "");
	kfree(rest);
}

static void valid_options_are_parsed_test(struct kunit *test)
{
	static const u8 id[VCS_MACHINE_ID_LEN] = {
		0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 0xff,
	};
	struct vcs_options options;
	char *rest;

	KUNIT_ASSERT_EQ(test, 0,
			vcs_options_parse(&options,
					  "nodeid=1,on_eviction=panic,peers=2@h+3@i,fence=manual+ipmi_2,fence_timeout=7,callback_timeout=5,,timeout_policy=evict,machine_id=000102030405060708090a0b0c0d0eff,two_node",
					  &rest, NULL, 0));
	KUNIT_EXPECT_EQ(test, options.on_eviction, VCS_ON_EVICTION_PANIC);
	KUNIT_EXPECT_EQ(test, options.fence_timeout_ms, 7000);
	KUNIT_EXPECT_EQ(test, options.callback_timeout_ms, 5000);
	KUNIT_EXPECT_EQ(test, options.timeout_policy, VCS_TIMEOUT_POLICY_EVICT);
	KUNIT_EXPECT_EQ(test, options.nr_methods, 2);
	KUNIT_EXPECT_STREQ(test, options.methods[0], "manual");
	KUNIT_EXPECT_STREQ(test, options.methods[1], "ipmi_2");
	KUNIT_EXPECT_EQ(test, 0, memcmp(options.machine_id, id, sizeof(id)));
	KUNIT_EXPECT_STREQ(test, rest, "nodeid=1,peers=2@h+3@i,two_node");
	kfree(rest);
}

/* Each of these options must be rejected and reported as the offending option. */
static const char * const bad_options[] = {
	"on_eviction=explode",
	"on_eviction=",
	"disks=",
	"disks=a++b",
	"disks=a+",
	"disks=a+b+a",
	"disks=a+b@",
	"disks=a+b@new",
	"disks=a@registering",
	"unfence_agent=yes",
	"fence=",
	"fence=manual+",
	"fence=+manual",
	"fence=a+a",
	"fence=a+b+c+d+e",
	"fence=IPMI",
	"fence=manual+a.b",
	"fence=manual ",
	"fence=abcdefghijklmnopqrstuvwxyz0123456789",
	"fence_timeout=0",
	"fence_timeout=5s",
	"fence_timeout=-1",
	"callback_timeout=100000000",
	"callback_timeout=",
	"timeout_policy=ignore",
	"machine_id=00",
	"machine_id=000102030405060708090a0b0c0d0e0g",
	"machine_id=000102030405060708090a0b0c0d0e0f00",
};

static void invalid_options_are_rejected_test(struct kunit *test)
{
	struct vcs_options options;
	char *rest, text[128], bad[64];
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(bad_options); i++) {
		scnprintf(text, sizeof(text), "x=1,%s,callback_timeout=3",
			  bad_options[i]);
		KUNIT_EXPECT_EQ_MSG(test, -EINVAL,
				    vcs_options_parse(&options, text, &rest,
						      bad, sizeof(bad)),
				    "%s", text);
		KUNIT_EXPECT_STREQ(test, bad, bad_options[i]);
	}
}

static void overlong_option_string_is_rejected_test(struct kunit *test)
{
	char *text = test_alloc(test, VCS_OPTIONS_MAX + 2);
	struct vcs_options options;
	char *rest;

	memset(text, 'x', VCS_OPTIONS_MAX + 1);
	KUNIT_EXPECT_EQ(test, -EINVAL,
			vcs_options_parse(&options, text, &rest, NULL, 0));
	text[VCS_OPTIONS_MAX] = '\0';
	KUNIT_ASSERT_EQ(test, 0,
			vcs_options_parse(&options, text, &rest, NULL, 0));
	KUNIT_EXPECT_STREQ(test, rest, text);
	kfree(rest);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(omitted_options_get_defaults_test),
	KUNIT_CASE(valid_options_are_parsed_test),
	KUNIT_CASE(invalid_options_are_rejected_test),
	KUNIT_CASE(overlong_option_string_is_rejected_test),
	{}
};

VCS_TEST_SUITE(options, cases);
