// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that each value of a UAPI enum has a unique name, and that all other values are "unknown".
 */
#include "vcs/core/cluster.h"
#include "suite.h"

/* Wraps each function to take a u32, since their parameters are of different enum types. */
#define DEFINE_WRAPPER(_function, _end)					\
static const char *_function##_u32(u32 value)				\
{									\
	return _function(value);					\
}									\
static const u32 _function##_last = (_end)

DEFINE_WRAPPER(vcs_cluster_state_str, VCS_CLUSTER_LEFT);
DEFINE_WRAPPER(vcs_listener_phase_str, VCS_PHASE_WITHDRAWN);
DEFINE_WRAPPER(vcs_listener_level_str, VCS_LEVEL_OBSERVER);
DEFINE_WRAPPER(vcs_leave_reason_str, VCS_LEAVE_POWERED_OFF);
DEFINE_WRAPPER(vcs_fence_state_str, VCS_FENCE_STORAGE_FENCED);
DEFINE_WRAPPER(vcs_log_code_str, VCS_LOG_SYNC);

static void check_enum_names(struct kunit *test, const char *(*name)(u32 value),
			     u32 last)
{
	u32 i, j;

	for (i = 0; i <= last; i++) {
		KUNIT_EXPECT_STRNEQ(test, name(i), "unknown");
		for (j = 0; j < i; j++)
			KUNIT_EXPECT_STRNEQ(test, name(i), name(j));
	}
	KUNIT_EXPECT_STREQ(test, name(last + 1), "unknown");
	KUNIT_EXPECT_STREQ(test, name(U32_MAX), "unknown");
}

#define CHECK_NAMES(_function) \
	check_enum_names(test, _function##_u32, _function##_last)

static void enum_names_are_unique_test(struct kunit *test)
{
	CHECK_NAMES(vcs_cluster_state_str);
	CHECK_NAMES(vcs_listener_phase_str);
	CHECK_NAMES(vcs_listener_level_str);
	CHECK_NAMES(vcs_leave_reason_str);
	CHECK_NAMES(vcs_fence_state_str);
	CHECK_NAMES(vcs_log_code_str);
}

/* "unknown" is the name of the valid result VCS_FENCE_UNKNOWN, and also of any invalid value. */
static void invalid_fence_result_is_named_unknown_test(struct kunit *test)
{
	KUNIT_EXPECT_STREQ(test, "unknown",
			   vcs_fence_result_str(VCS_FENCE_UNKNOWN));
	KUNIT_EXPECT_STREQ(test, "success",
			   vcs_fence_result_str(VCS_FENCE_SUCCESS));
	KUNIT_EXPECT_STREQ(test, "failed",
			   vcs_fence_result_str(VCS_FENCE_FAILED));
	KUNIT_EXPECT_STREQ(test, "unknown",
			   vcs_fence_result_str(VCS_FENCE_STORAGE + 1));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(enum_names_are_unique_test),
	KUNIT_CASE(invalid_fence_result_is_named_unknown_test),
	{}
};

VCS_TEST_SUITE(strings, cases);
