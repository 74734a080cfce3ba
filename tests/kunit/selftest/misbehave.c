// SPDX-License-Identifier: GPL-2.0-only
/*
 * A suite that fails on purpose, to show that the harness detects the failure. The module's name
 * selects the kind of failure. A module parameter would not work: KUnit runs a module's suites
 * before the module's parameters are set.
 */
#include <kunit/test.h>
#include <linux/delay.h>
#include <linux/module.h>
#include <linux/rcupdate.h>
#include <linux/slab.h>
#include <linux/spinlock.h>
#include <linux/string.h>

static DEFINE_SPINLOCK(lock_a);
static DEFINE_SPINLOCK(lock_b);
static void *leaked;

static bool module_name_starts_with(const char *prefix)
{
	return strstarts(KBUILD_MODNAME, prefix);
}

static void take_locks(spinlock_t *first, spinlock_t *second)
{
	spin_lock(first);
	spin_lock(second);
	spin_unlock(second);
	spin_unlock(first);
}

static void take_locks_abba(void)
{
	take_locks(&lock_a, &lock_b);
	take_locks(&lock_b, &lock_a);
}

static void read_after_free(void)
{
	char *p = kmalloc(32, GFP_KERNEL);

	kfree(p);
	OPTIMIZER_HIDE_VAR(p);
	pr_info("read %d\n", READ_ONCE(p[3]));
}

static void sleep_under_lock(void)
{
	spin_lock(&lock_a);
	msleep(20);
	spin_unlock(&lock_a);
}

static void trigger_rcu_warning(void)
{
	rcu_read_lock();
	rcu_read_unlock();
	RCU_LOCKDEP_WARN(!rcu_read_lock_held(), "triggered by the selftest");
}

static void misbehave(struct kunit *test)
{
	if (module_name_starts_with("fail"))
		KUNIT_EXPECT_EQ_MSG(test, 1 + 1, 3, "arithmetic holds");
	else if (module_name_starts_with("warn"))
		WARN(1, "triggered by the selftest");
	else if (module_name_starts_with("oops"))
		WRITE_ONCE(*(int *)8, 1);
	else if (module_name_starts_with("hang"))
		for (;;)
			cpu_relax();
	else if (module_name_starts_with("stuck"))
		__module_get(THIS_MODULE);
	else if (module_name_starts_with("leak"))
		leaked = kmalloc(100, GFP_KERNEL);
	else if (module_name_starts_with("kasan"))
		read_after_free();
	else if (module_name_starts_with("sleep"))
		sleep_under_lock();
	else if (module_name_starts_with("rcu"))
		trigger_rcu_warning();
	else if (module_name_starts_with("deadlock"))
		take_locks_abba();
	/* Unloading the module removes the only pointer, which makes the allocation a leak. */
	OPTIMIZER_HIDE_VAR(leaked);
	KUNIT_SUCCEED(test);
}

static void always_pass(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, 1 + 1, 2);
}

static struct kunit_case bad_cases[] = {
	KUNIT_CASE(always_pass),
	KUNIT_CASE(misbehave),
	{}
};

static struct kunit_suite bad_suite = {
	.name = "bad",
	.test_cases = bad_cases,
};

kunit_test_suite(bad_suite);

MODULE_DESCRIPTION("A test suite that misbehaves on request");
MODULE_LICENSE("GPL");
