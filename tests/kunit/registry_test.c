// SPDX-License-Identifier: GPL-2.0-only
/* Tests registration and lookup of providers and fence methods. */
#include <linux/completion.h>
#include <linux/delay.h>
#include <linux/kthread.h>

#include "vcs/core/registry.h"
#include "suite.h"

static int stub_join(struct vcs_cluster *cluster,
		     const struct vcs_join_args *args)
{
	return 0;
}

static void stub_leave(struct vcs_cluster *cluster, enum vcs_leave_how how)
{
}

static int stub_submit(struct vcs_cluster *cluster, const void *data, size_t len)
{
	return 0;
}

static struct vcs_provider_ops ops;
static struct vcs_provider provider;
static struct vcs_fence_method method;

static int stub_fence_begin(struct vcs_fence_request *request)
{
	return 0;
}

static void stub_fence_cancel(struct vcs_fence_request *request)
{
}

static int test_init(struct kunit *test)
{
	ops = (struct vcs_provider_ops) { .join = stub_join, .leave = stub_leave };
	provider = (struct vcs_provider) {
		.name = "kunit-a",
		.ops = &ops,
	};
	method = (struct vcs_fence_method) {
		.name = "kunit-a",
		.begin = stub_fence_begin,
		.cancel = stub_fence_cancel,
	};
	return 0;
}

static void invalid_provider_is_rejected_test(struct kunit *test)
{
	static const char * const names[] = {
		NULL, "", "A", "a.b", "a/b", "a b",
		"abcdefghijklmnopqrstuvwxyz0123456",
	};
	unsigned int i;

	for (i = 0; i < ARRAY_SIZE(names); i++) {
		provider.name = names[i];
		KUNIT_EXPECT_EQ_MSG(test, -EINVAL,
				    vcs_register_provider(&provider), "names[%u]", i);
	}
	provider.name = "kunit-a";
	provider.features = 1U << 9;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_provider(&provider));
	provider.features = VCS_FEATURE_AGREED_MSGS;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_provider(&provider));
	provider.features = VCS_FEATURE_PREQUORUM_FENCE;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_provider(&provider));
	provider.features = 0;
	ops.join = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_provider(&provider));
	ops.join = stub_join;
	ops.leave = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_provider(&provider));
	provider.ops = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_provider(&provider));
}

static int record_provider_use_count(const struct vcs_provider *p, u32 in_use, void *data)
{
	if (p == &provider)
		*(u32 *)data = in_use + 1;
	return 0;
}

/* Returns the provider's number of users plus one, or 0 if it is not registered. */
static u32 provider_use_count_plus_one(void)
{
	u32 users = 0;

	vcs_provider_for_each(record_provider_use_count, &users);
	return users;
}

static void provider_is_found_only_while_registered_test(struct kunit *test)
{
	struct vcs_provider copy = provider, *found;

	ops.submit = stub_submit;
	provider.features = VCS_FEATURE_AGREED_MSGS;
	KUNIT_ASSERT_EQ(test, 0, vcs_register_provider(&provider));
	KUNIT_EXPECT_EQ(test, -EEXIST, vcs_register_provider(&copy));
	KUNIT_EXPECT_NULL(test, vcs_provider_get("kunit-b", false));
	found = vcs_provider_get("kunit-a", false);
	KUNIT_EXPECT_PTR_EQ(test, found, &provider);
	KUNIT_EXPECT_EQ(test, provider_use_count_plus_one(), 2);
	vcs_provider_put(found);
	KUNIT_EXPECT_EQ(test, provider_use_count_plus_one(), 1);
	vcs_unregister_provider(&provider);
	KUNIT_EXPECT_EQ(test, provider_use_count_plus_one(), 0);
	KUNIT_EXPECT_NULL(test, vcs_provider_get("kunit-a", false));
	/* The lookup also tries to load the provider's module, which does not exist. */
	KUNIT_EXPECT_NULL(test, vcs_provider_get("kunit-a", true));
}

static void lookup_pins_module_test(struct kunit *test)
{
	int before = module_refcount(THIS_MODULE);

	provider.owner = THIS_MODULE;
	method.owner = THIS_MODULE;
	KUNIT_ASSERT_EQ(test, 0, vcs_register_provider(&provider));
	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&method));
	KUNIT_EXPECT_EQ(test, module_refcount(THIS_MODULE), before);
	vcs_provider_get("kunit-a", false);
	vcs_fence_method_get("kunit-a", false);
	KUNIT_EXPECT_EQ(test, module_refcount(THIS_MODULE), before + 2);
	vcs_provider_put(&provider);
	vcs_fence_method_put(&method);
	KUNIT_EXPECT_EQ(test, module_refcount(THIS_MODULE), before);
	vcs_unregister_provider(&provider);
	vcs_unregister_fence_method(&method);
}

static int unregister_thread(void *data)
{
	vcs_unregister_provider(&provider);
	complete(data);
	return 0;
}

/* Unregistering waits for the existing users, and lookups fail in the meantime. */
static void unregister_waits_for_provider_users_test(struct kunit *test)
{
	DECLARE_COMPLETION_ONSTACK(done);
	struct vcs_provider *found;

	KUNIT_ASSERT_EQ(test, 0, vcs_register_provider(&provider));
	found = vcs_provider_get("kunit-a", false);
	KUNIT_ASSERT_NOT_NULL(test, found);
	kthread_run(unregister_thread, &done, "unregister");
	msleep(50);
	KUNIT_EXPECT_FALSE(test, completion_done(&done));
	KUNIT_EXPECT_NULL(test, vcs_provider_get("kunit-a", false));
	vcs_provider_put(found);
	wait_for_completion(&done);
}

static void fence_method_is_found_only_while_registered_test(struct kunit *test)
{
	struct vcs_fence_method copy = method, *found;

	KUNIT_ASSERT_EQ(test, 0, vcs_register_fence_method(&method));
	KUNIT_EXPECT_EQ(test, -EEXIST, vcs_register_fence_method(&copy));
	copy.name = "kunit-b";
	copy.begin = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_fence_method(&copy));
	copy.begin = stub_fence_begin;
	copy.cancel = NULL;
	KUNIT_EXPECT_EQ(test, -EINVAL, vcs_register_fence_method(&copy));
	copy.cancel = stub_fence_cancel;
	found = vcs_fence_method_get("kunit-a", false);
	KUNIT_EXPECT_PTR_EQ(test, found, &method);
	vcs_fence_method_put(found);
	vcs_unregister_fence_method(&method);
	KUNIT_EXPECT_NULL(test, vcs_fence_method_get("kunit-a", true));
}

static struct kunit_case cases[] = {
	KUNIT_CASE(invalid_provider_is_rejected_test),
	KUNIT_CASE(provider_is_found_only_while_registered_test),
	KUNIT_CASE(lookup_pins_module_test),
	KUNIT_CASE(unregister_waits_for_provider_users_test),
	KUNIT_CASE(fence_method_is_found_only_while_registered_test),
	{}
};

VCS_TEST_SUITE(registry, cases, .init = test_init);
