/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for all KUnit suites: allocation, and the definition of a suite and its module. */
#ifndef VCS_KUNIT_SUITE_H
#define VCS_KUNIT_SUITE_H

#include <kunit/test.h>
#include <linux/module.h>

/* Zeroed memory that is freed when the test ends. Never NULL. */
static inline void *test_alloc(struct kunit *test, size_t size)
{
	void *memory = kunit_kzalloc(test, size, GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, memory);
	return memory;
}

/*
 * Defines the suite and its module. @title is NAME in NAME_test.c. Further arguments initialize
 * other fields of struct kunit_suite.
 */
#define VCS_TEST_SUITE(title, cases, ...)					\
	static struct kunit_suite suite = {					\
		.name = #title, .test_cases = (cases), __VA_ARGS__		\
	};									\
	MODULE_IMPORT_NS(EXPORTED_FOR_KUNIT_TESTING);				\
	MODULE_DESCRIPTION("Virtual Cluster Switch: KUnit suite " #title);	\
	MODULE_LICENSE("GPL");							\
	kunit_test_suite(suite)

#endif
