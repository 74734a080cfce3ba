/* SPDX-License-Identifier: GPL-2.0-only */
/* The part of the KUnit API that the suites use, for programs in user space. */
#ifndef _USERSPACE_KUNIT_H
#define _USERSPACE_KUNIT_H

#include <linux/kernel.h>

struct kunit {
	void *priv;
	unsigned int failures;
};

struct kunit_case {
	void (*run_case)(struct kunit *test);
	const char *name;
};

struct kunit_suite {
	const char *name;
	int (*init)(struct kunit *test);
	void (*exit)(struct kunit *test);
	struct kunit_case *test_cases;
};

#define KUNIT_CASE(fn)	{ .run_case = fn, .name = #fn }

void kunit_add(const struct kunit_suite *suite);
#define kunit_test_suite(suite)						\
	static void __attribute__((constructor)) add_##suite(void)	\
	{								\
		kunit_add(&(suite));					\
	}

/* Reports a failed expectation. If @fatal is set, ends the test case. */
__printf(5, 6)
void kunit_fail(struct kunit *test, bool fatal, const char *file, int line,
		const char *format, ...);
#define kunit_kzalloc(test, size, gfp) kzalloc(size, gfp)
#define kunit_kfree(test, memory) kfree(memory)
#define kunit_kcalloc(test, nr, size, gfp) kcalloc(nr, size, gfp)

#define KUNIT_FAIL(test, ...)						\
	kunit_fail(test, false, __FILE__, __LINE__, __VA_ARGS__)
#define COMPARE(test, end, a, op, b) do {				\
		typeof(a) _left = (a);					\
		typeof(b) _right = (b);					\
									\
		if (!(_left op _right))					\
			kunit_fail(test, end, __FILE__, __LINE__,	\
				   "expected %s %s %s, got %lld and %lld", \
				   #a, #op, #b,				\
				   (long long)_left, (long long)_right); \
	} while (0)
#define COMPARE_STR(test, op, a, b) do {				\
		const char *_left = (a), *_right = (b);			\
									\
		if (!(strcmp(_left, _right) op 0))			\
			kunit_fail(test, false, __FILE__, __LINE__,	\
				   "expected %s %s %s, got\n\t\"%s\"\n\t\"%s\"", \
				   #a, #op, #b, _left, _right);		\
	} while (0)

#define KUNIT_EXPECT_EQ(test, a, b)	COMPARE(test, false, a, ==, b)
#define KUNIT_EXPECT_NE(test, a, b)	COMPARE(test, false, a, !=, b)
#define KUNIT_EXPECT_LT(test, a, b)	COMPARE(test, false, a, <, b)
#define KUNIT_EXPECT_LE(test, a, b)	COMPARE(test, false, a, <=, b)
#define KUNIT_EXPECT_GT(test, a, b)	COMPARE(test, false, a, >, b)
#define KUNIT_EXPECT_GE(test, a, b)	COMPARE(test, false, a, >=, b)
#define KUNIT_EXPECT_PTR_EQ(test, a, b)	COMPARE(test, false, (long)(a), ==, (long)(b))
#define KUNIT_EXPECT_TRUE(test, a)	COMPARE(test, false, !!(a), ==, true)
#define KUNIT_EXPECT_FALSE(test, a)	COMPARE(test, false, !!(a), ==, false)
#define KUNIT_EXPECT_NULL(test, a)	KUNIT_EXPECT_TRUE(test, !(a))
#define KUNIT_EXPECT_NOT_NULL(test, a)	KUNIT_EXPECT_TRUE(test, a)
#define KUNIT_EXPECT_STREQ(test, a, b)	COMPARE_STR(test, ==, a, b)
#define KUNIT_EXPECT_STRNEQ(test, a, b)	COMPARE_STR(test, !=, a, b)
#define KUNIT_ASSERT_EQ(test, a, b)	COMPARE(test, true, a, ==, b)
#define KUNIT_ASSERT_NE(test, a, b)	COMPARE(test, true, a, !=, b)
#define KUNIT_ASSERT_LT(test, a, b)	COMPARE(test, true, a, <, b)
#define KUNIT_ASSERT_LE(test, a, b)	COMPARE(test, true, a, <=, b)
#define KUNIT_ASSERT_GT(test, a, b)	COMPARE(test, true, a, >, b)
#define KUNIT_ASSERT_TRUE(test, a)	COMPARE(test, true, !!(a), ==, true)
#define KUNIT_ASSERT_FALSE(test, a)	COMPARE(test, true, !!(a), ==, false)
#define KUNIT_ASSERT_NULL(test, a)	KUNIT_ASSERT_TRUE(test, !(a))
#define KUNIT_ASSERT_NOT_NULL(test, a)	KUNIT_ASSERT_TRUE(test, a)

/* Prints an additional message if @check fails. */
#define WITH_MSG(test, check, ...) do {					\
		unsigned int _before = (test)->failures;		\
									\
		check;							\
		if ((test)->failures != _before)			\
			KUNIT_FAIL(test, __VA_ARGS__);			\
	} while (0)

#define KUNIT_EXPECT_EQ_MSG(test, a, b, ...) \
	WITH_MSG(test, KUNIT_EXPECT_EQ(test, a, b), __VA_ARGS__)
#define KUNIT_EXPECT_NE_MSG(test, a, b, ...) \
	WITH_MSG(test, KUNIT_EXPECT_NE(test, a, b), __VA_ARGS__)
#define KUNIT_EXPECT_TRUE_MSG(test, a, ...) \
	WITH_MSG(test, KUNIT_EXPECT_TRUE(test, a), __VA_ARGS__)
#define KUNIT_EXPECT_FALSE_MSG(test, a, ...) \
	WITH_MSG(test, KUNIT_EXPECT_FALSE(test, a), __VA_ARGS__)
#define KUNIT_EXPECT_NULL_MSG(test, a, ...) \
	WITH_MSG(test, KUNIT_EXPECT_NULL(test, a), __VA_ARGS__)
#define KUNIT_EXPECT_NOT_NULL_MSG(test, a, ...) \
	WITH_MSG(test, KUNIT_EXPECT_NOT_NULL(test, a), __VA_ARGS__)
#define KUNIT_EXPECT_STREQ_MSG(test, a, b, ...) \
	WITH_MSG(test, KUNIT_EXPECT_STREQ(test, a, b), __VA_ARGS__)
#define KUNIT_ASSERT_EQ_MSG(test, a, b, ...) \
	WITH_MSG(test, KUNIT_EXPECT_EQ(test, a, b), __VA_ARGS__)
#define KUNIT_ASSERT_GT_MSG(test, a, b, ...) \
	WITH_MSG(test, KUNIT_EXPECT_GT(test, a, b), __VA_ARGS__)
#define KUNIT_ASSERT_NOT_NULL_MSG(test, a, ...) \
	WITH_MSG(test, KUNIT_EXPECT_NOT_NULL(test, a), __VA_ARGS__)

/* Kernel functions that only the suites use, not the core */

#define kthread_run(fn, arg, name)					\
	task_spawn_kernel(name, (void (*)(void *))(fn), arg)
#define prepare_creds()							\
	((struct cred *)kmemdup(creds, sizeof(*creds), GFP_KERNEL))
#define override_creds(new)	({ typeof(creds) _old = creds; creds = (new); _old; })
#define revert_creds(old)	((void)(creds = (old)))
#define put_cred(cred)		kfree(cred)
#define cap_lower(set, cap)	__clear_bit(cap, &(set))
/* There is no debugfs, and no fault injection. */
#define seq_printf(seq, ...)	((void)(seq))
#define call_usermodehelper(path, argv, envp, wait) ((void)(envp), -ENOENT)

/* A socket only identifies a client. It carries no data. */
struct socket {
	struct sock sock;
	struct sock *sk;
};

#define PF_NETLINK		16
#define NETLINK_GENERIC		16

static inline int sock_create_kern(struct net *net, int family, int type,
				   int protocol, struct socket **sock)
{
	(void)family;
	(void)type;
	(void)protocol;
	*sock = kzalloc(sizeof(**sock), GFP_KERNEL);
	(*sock)->sk = &(*sock)->sock;
	(*sock)->sock.net = net;
	return 0;
}

#define sock_release(sock)	WRITE_ONCE((sock)->sk->dead, true)

#endif /* _USERSPACE_KUNIT_H */
