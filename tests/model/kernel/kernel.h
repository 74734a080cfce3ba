/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The part of the kernel API that the core uses, for programs in user space.
 * The Makefile replaces every kernel header that the sources include with a symlink to this file.
 */
#ifndef _MODEL_KERNEL_H
#define _MODEL_KERNEL_H

#include <ctype.h>
#include <endian.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "task.h"

/* Rename these identifiers in kernel code, because they clash with the C library's functions. */
#define accept			kernel_accept
#define exit			kernel_exit
#define listen			kernel_listen
#define remove			kernel_remove
#define send			kernel_send

/* Types and annotations */

typedef uint8_t u8;
typedef uint16_t u16;
typedef uint32_t u32;
typedef unsigned long long u64;
typedef int32_t s32;
typedef long long s64;
typedef u8 __u8;
typedef u16 __u16;
typedef u32 __u32;
typedef u64 __u64;
typedef u64 __aligned_u64;
typedef s32 __s32;
typedef u16 __le16;
typedef u32 __le32;
typedef u64 __le64;
typedef u32 __be32;
typedef u64 __be64;
typedef unsigned int gfp_t;
typedef unsigned int fmode_t;

#define U32_MAX		(~0U)
#define U64_MAX		(~0ULL)
#define S64_MAX		LLONG_MAX
#define SZ_1K		1024
#define ERESTARTSYS	512
#define ENOTSUPP	524

#define __bitwise
#define __force
#define __rcu
#define __user
#define __init
#define __exit
#define __net_init
#define __net_exit
#define __must_check
#define __always_unused	__attribute__((unused))
#define __maybe_unused	__attribute__((unused))
#define __packed	__attribute__((packed))
#define __aligned(x)	__attribute__((aligned(x)))
#define __printf(a, b)	__attribute__((format(printf, a, b)))
#define __same_type(a, b) __builtin_types_compatible_p(typeof(a), typeof(b))
#define noinline	__attribute__((noinline))
#define fallthrough	__attribute__((fallthrough))
#define likely(x)	(x)
#define unlikely(x)	(x)
#define static_assert(x, ...)	_Static_assert(x, #x)

/* An undefined option is 0 in an #if. */
#define IS_ENABLED(option)	(option)
#define CONFIG_KUNIT		1
#define KBUILD_MODNAME		"vcs"

/* Numbers */

#define typeof			__typeof__
#define ARRAY_SIZE(a)		(sizeof(a) / sizeof((a)[0]))
#define container_of(p, type, member) \
	((type *)((char *)(p) - offsetof(type, member)))
#define sizeof_field(type, member)	sizeof(((type *)0)->member)
#define offsetofend(type, member) \
	(offsetof(type, member) + sizeof_field(type, member))
#define __stringify_1(x...)	#x
#define __stringify(x...)	__stringify_1(x)
#define DIV_ROUND_UP(n, d)	(((n) + (d) - 1) / (d))
#define div_u64(n, d)		((u64)(n) / (u32)(d))
#define min(a, b) ({ typeof(a) _a = (a); typeof(b) _b = (b); _a < _b ? _a : _b; })
#define max(a, b) ({ typeof(a) _c = (a); typeof(b) _d = (b); _c > _d ? _c : _d; })
#define max3(a, b, c)		max(max(a, b), c)
#define min_not_zero(a, b)	(!(a) ? (b) : !(b) ? (a) : min(a, b))
#define min_t(type, a, b)	min((type)(a), (type)(b))
#define max_t(type, a, b)	max((type)(a), (type)(b))
#define clamp(v, lo, hi)	min(max(v, lo), hi)
#define clamp_t(type, v, lo, hi) clamp((type)(v), (type)(lo), (type)(hi))
#define swap(a, b) do { typeof(a) _t = (a); (a) = (b); (b) = _t; } while (0)
#define is_power_of_2(n)	((n) && !((n) & ((n) - 1)))

#define cpu_to_le16(v)	htole16(v)
#define cpu_to_le32(v)	htole32(v)
#define cpu_to_le64(v)	htole64(v)
#define le16_to_cpu(v)	le16toh(v)
#define le32_to_cpu(v)	le32toh(v)
#define le64_to_cpu(v)	((u64)le64toh(v))
#define cpu_to_be32(v)	htobe32(v)
#define cpu_to_be64(v)	htobe64(v)
#define be32_to_cpu(v)	be32toh(v)
#define be64_to_cpu(v)	((u64)be64toh(v))

#define get_unaligned_as(type, p) \
	({ type _v; memcpy(&_v, p, sizeof(_v)); _v; })
#define put_unaligned_as(type, v, p) \
	do { type _v = (v); memcpy(p, &_v, sizeof(_v)); } while (0)
#define get_unaligned_le16(p)	le16_to_cpu(get_unaligned_as(u16, p))
#define get_unaligned_le32(p)	le32_to_cpu(get_unaligned_as(u32, p))
#define get_unaligned_le64(p)	le64_to_cpu(get_unaligned_as(u64, p))
#define put_unaligned_le16(v, p) put_unaligned_as(u16, cpu_to_le16(v), p)
#define put_unaligned_le32(v, p) put_unaligned_as(u32, cpu_to_le32(v), p)
#define put_unaligned_le64(v, p) put_unaligned_as(u64, cpu_to_le64(v), p)

/* Bits */

#define BIT(n)			(1UL << (n))
#define BIT_ULL(n)		(1ULL << (n))
#define GENMASK_ULL(high, low)	(~0ULL >> (63 - (high)) & ~0ULL << (low))
#define FIELD_PREP(mask, value)	((u64)(value) << __builtin_ctzll(mask) & (mask))
#define FIELD_MAX(mask)		((mask) >> __builtin_ctzll(mask))
#define FIELD_GET(mask, word)	(((word) & (mask)) >> __builtin_ctzll(mask))
#define BITS_PER_LONG		64
#define BITS_TO_LONGS(n)	DIV_ROUND_UP(n, 64)
#define DECLARE_BITMAP(name, bits) unsigned long name[BITS_TO_LONGS(bits)]
#define hweight32(v)		((u32)__builtin_popcount(v))
#define hweight64(v)		((u32)__builtin_popcountll(v))
#define hweight_long(v)		hweight64(v)
#define __ffs64(v)		((u32)__builtin_ctzll(v))
#define find_first_zero_bit(set, bits) (~*(set) ? __ffs64(~*(set)) : (bits))
#define fls64(v)		((v) ? 64 - __builtin_clzll(v) : 0)
#define ilog2(v)		(63 - __builtin_clzll(v))
#define test_bit(n, set)	((set)[(n) / 64] >> (n) % 64 & 1)
#define __assign_bit(n, set, value) \
	((value) ? __set_bit(n, set) : __clear_bit(n, set))
#define bitmap_copy(to, from, bits) memcpy(to, from, BITS_TO_LONGS(bits) * 8)
#define bitmap_zero(set, bits)	memset(set, 0, BITS_TO_LONGS(bits) * 8)
#define bitmap_fill(set, bits)	memset(set, 0xff, BITS_TO_LONGS(bits) * 8)
#define bitmap_equal(a, b, bits) (!memcmp(a, b, BITS_TO_LONGS(bits) * 8))
#define bitmap_empty(set, bits)	(!bitmap_weight(set, bits))
#define bitmap_zalloc(bits, gfp) \
	((unsigned long *)kcalloc(BITS_TO_LONGS(bits), 8, gfp))
#define bitmap_free(set)	kfree(set)

static inline void __set_bit(long n, unsigned long *set)
{
	set[n / 64] |= BIT(n % 64);
}

static inline void __clear_bit(long n, unsigned long *set)
{
	set[n / 64] &= ~BIT(n % 64);
}

static inline bool __test_and_clear_bit(long n, unsigned long *set)
{
	bool was = test_bit(n, set);

	__clear_bit(n, set);
	return was;
}

static inline bool __test_and_set_bit(long n, unsigned long *set)
{
	bool was = test_bit(n, set);

	__set_bit(n, set);
	return was;
}

static inline u32 bitmap_weight(const unsigned long *set, u32 bits)
{
	u32 i, weight = 0;

	for (i = 0; i < bits; i++)
		weight += test_bit(i, set);
	return weight;
}

/* Strings */

int vscnprintf(char *text, size_t size, const char *format, va_list args);
__printf(3, 4) int scnprintf(char *text, size_t size, const char *format, ...);
/* Also accepts the format "%*phN", but only on its own. */
__printf(3, 4) int kernel_snprintf(char *text, size_t size, const char *format, ...);
#undef snprintf
#define snprintf kernel_snprintf
ssize_t strscpy(char *to, const char *from, size_t size);
int match_string(const char * const *array, size_t nr, const char *word);
int kstrtouint(const char *text, unsigned int base, unsigned int *value);
#define kstrtou32(text, base, value) kstrtouint(text, base, value)
int hex2bin(u8 *to, const char *text, size_t size);
size_t str_has_prefix(const char *text, const char *prefix);
void *memchr_inv(const void *start, int c, size_t len);
char *strim(char *text);

/* Only warnings and worse are printed. */
#define pr_emerg(...)		fprintf(stderr, __VA_ARGS__)
#define pr_err(...)		fprintf(stderr, __VA_ARGS__)
#define pr_err_ratelimited(...)	pr_err(__VA_ARGS__)
#define pr_warn(...)		fprintf(stderr, __VA_ARGS__)
#define pr_warn_ratelimited(...) pr_warn(__VA_ARGS__)
#define pr_info(...)		do { } while (0)
#define pr_notice(...)		do { } while (0)
#define panic(...)		shim_bug("panic", __FILE__, __LINE__)
#define BUILD_BUG_ON(c)		static_assert(!(c))
#define BUG_ON(c)		((c) ? shim_bug(#c, __FILE__, __LINE__) : (void)0)
#define WARN_ON(c)		(BUG_ON(c), false)
#define WARN_ON_ONCE(c)		WARN_ON(c)

/* Prints a backtrace and aborts. */
_Noreturn void shim_bug(const char *what, const char *file, int line);

/* Aborts, unless the test program defines its own. */
void emergency_restart(void);

/* Error pointers */

#define ERR_PTR(err)		((void *)(long)(err))
#define PTR_ERR(p)		((long)(p))
#define IS_ERR(p)		((unsigned long)(p) >= -4095UL)
#define PTR_ERR_OR_ZERO(p)	(IS_ERR(p) ? PTR_ERR(p) : 0)

/* Atomic operations and reference counts */

#define READ_ONCE(v)		__atomic_load_n(&(v), __ATOMIC_RELAXED)
#define WRITE_ONCE(v, to)	__atomic_store_n(&(v), to, __ATOMIC_RELAXED)
/* Later memory accesses cannot be reordered before this load. */
#define smp_load_acquire(p)	__atomic_load_n(p, __ATOMIC_ACQUIRE)
/* Earlier memory accesses cannot be reordered after this store. */
#define smp_store_release(p, to) __atomic_store_n(p, to, __ATOMIC_RELEASE)
#define cmpxchg(p, old, to)	__sync_val_compare_and_swap(p, old, to)

typedef struct { int counter; } atomic_t;
typedef struct { s64 counter; } atomic64_t;

#define ATOMIC_INIT(v)		{ v }
#define ATOMIC64_INIT(v)	{ v }
#define atomic_read(a)		__atomic_load_n(&(a)->counter, __ATOMIC_RELAXED)
#define atomic_set(a, v)	__atomic_store_n(&(a)->counter, v, __ATOMIC_RELAXED)
#define atomic_xchg(a, v)	__atomic_exchange_n(&(a)->counter, v, __ATOMIC_SEQ_CST)
#define atomic_inc_return(a)	__atomic_add_fetch(&(a)->counter, 1, __ATOMIC_SEQ_CST)
#define atomic_inc(a)		((void)atomic_inc_return(a))
#define atomic_dec(a)		((void)atomic_dec_and_test(a))
#define atomic_dec_and_test(a)	(!__atomic_sub_fetch(&(a)->counter, 1, __ATOMIC_SEQ_CST))
#define atomic64_inc_return(a)	atomic_inc_return(a)

struct kref {
	atomic_t count;
};

#define KREF_INIT(n)		{ ATOMIC_INIT(n) }
#define kref_init(kref)		atomic_set(&(kref)->count, 1)
#define kref_get(kref)		BUG_ON(atomic_inc_return(&(kref)->count) < 2)

static inline bool kref_get_unless_zero(struct kref *kref)
{
	return atomic_read(&kref->count) && atomic_inc_return(&kref->count);
}

static inline int kref_put(struct kref *kref, void (*release)(struct kref *))
{
	bool last = atomic_dec_and_test(&kref->count);

	if (last)
		release(kref);
	return last;
}

#include "kernel_device.h"
#include "kernel_dlm.h"
#include "kernel_list.h"
#include "kernel_rbtree.h"

/* Memory */

enum {
	GFP_KERNEL = 1,
	GFP_NOFS = 1,
	GFP_NOIO = 1,
	GFP_NOWAIT = 2,
	GFP_ATOMIC = 2,
	__GFP_NORETRY = 4,
	__GFP_NOWARN = 8,
	__GFP_ZERO = 16,
	__GFP_NOFAIL = 32,
};

void *kmalloc(size_t size, gfp_t gfp);
#define kzalloc(size, gfp)	kmalloc(size, (gfp) | __GFP_ZERO)
#define kcalloc(nr, size, gfp)	kzalloc((size_t)(nr) * (size), gfp)
#define kvmalloc(size, gfp)	kmalloc(size, gfp)
#define kvzalloc(size, gfp)	kzalloc(size, gfp)
#define kvcalloc(nr, size, gfp)	kcalloc(nr, size, gfp)
#define kvmalloc_array(nr, size, gfp) kmalloc((size_t)(nr) * (size), gfp)
#define kfree(p)		free((void *)(p))
#define kvfree(p)		kfree(p)
#define kvfree_sensitive(p, size) kfree(p)
#define kfree_sensitive(p)	kfree(p)
#define memzero_explicit(p, size) explicit_bzero(p, size)
#define struct_size(p, member, nr) \
	(sizeof(*(p)) + sizeof(*(p)->member) * (size_t)(nr))
#define size_add(a, b)		((size_t)(a) + (b))
#define array_size(a, b)	((size_t)(a) * (b))
#define memalloc_noio_save()	0U
#define memalloc_noio_restore(flags) ((void)(flags))
#define memalloc_nofs_save()	0U
#define memalloc_nofs_restore(flags) ((void)(flags))
#define memalloc_noreclaim_save() 0U
#define memalloc_noreclaim_restore(flags) ((void)(flags))
#define memalloc_retry_wait(gfp) msleep(1)

static inline void *kmemdup(const void *from, size_t size, gfp_t gfp)
{
	void *to = kmalloc(size, gfp);

	return to ? memcpy(to, from, size) : NULL;
}

#define kstrdup(text, gfp) \
	((char *)((text) ? kmemdup(text, strlen(text) + 1, gfp) : NULL))

typedef struct {
	size_t size;
} mempool_t;

mempool_t *mempool_create_kmalloc_pool(int nr, size_t size);
#define mempool_alloc(pool, gfp) kmalloc((pool)->size, __GFP_NOFAIL)
#define mempool_free(p, pool)	kfree(p)
#define mempool_destroy(pool)	kfree(pool)

/* Locks */

struct mutex {
	struct task *owner;
};

#define DEFINE_MUTEX(name)	struct mutex name
#define mutex_init(m)		((m)->owner = NULL)
#define mutex_destroy(m)	BUG_ON((m)->owner)
void mutex_lock(struct mutex *mutex);
void mutex_unlock(struct mutex *mutex);
bool mutex_held_by_current(const struct mutex *mutex);

typedef struct mutex spinlock_t;

#define DEFINE_SPINLOCK(name)	DEFINE_MUTEX(name)
#define spin_lock_init(l)	mutex_init(l)
#define spin_lock(l)		mutex_lock(l)
#define spin_unlock(l)		mutex_unlock(l)
#define spin_lock_bh(l)		mutex_lock(l)
#define spin_unlock_bh(l)	mutex_unlock(l)
#define spin_lock_irq(l)	mutex_lock(l)
#define spin_unlock_irq(l)	mutex_unlock(l)
#define spin_lock_irqsave(l, flags) do { (flags) = 0; mutex_lock(l); } while (0)
#define spin_unlock_irqrestore(l, flags) ((void)(flags), mutex_unlock(l))

struct lock_class_key { };
struct lockdep_map { };

#define lockdep_is_held(l)	mutex_held_by_current(l)
#define lockdep_assert_held(l)	BUG_ON(!mutex_held_by_current(l))
#define lockdep_init_map(map, name, key, subclass) ((void)(key))
#define lock_map_acquire(map)	((void)(map))
#define lock_map_release(map)	((void)(map))
#define might_sleep()		do { } while (0)

struct rcu_head { };

void rcu_read_lock(void);
void rcu_read_unlock(void);
void synchronize_rcu(void);
/* Frees @p after a grace period. */
void free_after_rcu(void *p);
#define kfree_rcu(p, head)	free_after_rcu(p)
#define kvfree_rcu(p, head)	free_after_rcu(p)
#define rcu_dereference(p)	__atomic_load_n(&(p), __ATOMIC_ACQUIRE)
#define rcu_access_pointer(p)	rcu_dereference(p)
#define rcu_dereference_protected(p, c) ({ BUG_ON(!(c)); rcu_dereference(p); })
#define rcu_assign_pointer(p, to) __atomic_store_n(&(p), to, __ATOMIC_RELEASE)
#define rcu_replace_pointer(p, to, c) \
	({ typeof(p) _old = rcu_dereference_protected(p, c); \
	   rcu_assign_pointer(p, to); _old; })

/* Time */

typedef s64 ktime_t;

#define HZ			1000
#define USEC_PER_MSEC		1000L
#define NSEC_PER_MSEC		1000000L
#define NSEC_PER_SEC		1000000000L
#define MSEC_PER_SEC		1000L
#define jiffies			((unsigned long)(task_now() / NSEC_PER_MSEC))
#define msecs_to_jiffies(ms)	((unsigned long)(ms))
#define jiffies_to_msecs(j)	((unsigned int)(j))
#define time_after(a, b)	((long)((b) - (a)) < 0)
#define time_before(a, b)	time_after(b, a)
/* The clock starts at 1 s, because the core uses 0 for "never". */
#define ktime_get()		((ktime_t)task_now() + NSEC_PER_SEC)
#define ktime_get_boottime()	ktime_get()
#define ktime_get_boottime_ns()	((u64)ktime_get())
#define ktime_get_real_ns()	((u64)ktime_get())
#define ktime_get_seconds()	(ktime_get() / NSEC_PER_SEC)
#define ktime_ms_delta(a, b)	(((a) - (b)) / NSEC_PER_MSEC)
#define ktime_to_ms(t)		((t) / NSEC_PER_MSEC)
#define ktime_add_ms(t, ms)	((t) + (s64)(ms) * NSEC_PER_MSEC)
#define ktime_after(a, b)	((a) > (b))
#define ktime_before(a, b)	((a) < (b))
#define msleep(ms)		task_sleep((u64)(ms) * NSEC_PER_MSEC)
#define usleep_range(us, max)	task_sleep((us) * 1000UL)
#define cond_resched()		task_maybe_preempt()

/* Waiting */

typedef struct { } wait_queue_head_t;

#define DECLARE_WAIT_QUEUE_HEAD(name) wait_queue_head_t name
#define init_waitqueue_head(queue) ((void)(queue))
#define wake_up(queue)		task_wake(queue)
#define wake_up_interruptible_all(queue) task_wake(queue)
#define wake_up_all(queue)	task_wake(queue)
#define wait_event(queue, c)	do { while (!(c)) task_wait(&(queue), 0); } while (0)
#define wait_event_killable(queue, c) ({ wait_event(queue, c); 0; })
#define wait_event_timeout(queue, c, j) \
	({								\
		unsigned long _end = jiffies + (j);			\
									\
		while (!(c) && time_before(jiffies, _end))		\
			task_wait(&(queue), (_end - jiffies) * NSEC_PER_MSEC); \
		(long)(c);						\
	})
#define wait_event_killable_timeout(queue, c, j) wait_event_timeout(queue, c, j)
#define wait_var_event(p, c)	do { while (!(c)) task_wait(p, 0); } while (0)
#define wait_var_event_timeout(p, c, j) wait_event_timeout(*(p), c, j)
#define wake_up_var(p)		task_wake(p)

struct completion {
	unsigned int done;
};

#define DECLARE_COMPLETION(name) struct completion name = { 0 }
#define DECLARE_COMPLETION_ONSTACK(name) DECLARE_COMPLETION(name)
#define init_completion(c)	((c)->done = 0)
#define reinit_completion(c)	((c)->done = 0)
#define completion_done(c)	(READ_ONCE((c)->done) != 0)
void complete(struct completion *completion);
void complete_all(struct completion *completion);
#define wait_for_completion(c)	((void)wait_for_completion_timeout(c, LONG_MAX))
#define wait_for_completion_timeout(c, j) ((unsigned long)completion_wait(c, j, SIGNAL_NONE))
#define wait_for_completion_interruptible(c) min(completion_wait(c, LONG_MAX, SIGNAL_CAUGHT), 0L)
#define wait_for_completion_killable(c) min(completion_wait(c, LONG_MAX, SIGNAL_FATAL), 0L)
#define wait_for_completion_killable_timeout(c, j) completion_wait(c, j, SIGNAL_FATAL)
/* Returns -ERESTARTSYS if a signal is pending that is at least as strong as @ends_wait. */
long completion_wait(struct completion *completion, unsigned long timeout,
		     enum task_signal ends_wait);
#define schedule_timeout_killable(j) msleep(j)

/* Work */

struct work_struct {
	void (*func)(struct work_struct *work);
	struct list_head node;
	bool pending;
	u64 expires;
};

typedef void (*work_func_t)(struct work_struct *work);

struct delayed_work {
	struct work_struct work;
};

struct workqueue_struct;

enum { WQ_UNBOUND, WQ_MEM_RECLAIM, WQ_HIGHPRI };

#define INIT_WORK(w, fn)	(*(w) = (struct work_struct){ .func = (fn) })
#define INIT_WORK_ONSTACK(w, fn) INIT_WORK(w, fn)
#define destroy_work_on_stack(w) ((void)(w))
#define INIT_DELAYED_WORK(w, fn) INIT_WORK(&(w)->work, fn)
#define DECLARE_DELAYED_WORK(name, fn) struct delayed_work name = { .work.func = (fn) }
#define to_delayed_work(w)	container_of(w, struct delayed_work, work)
/* One pool of workers serves all queues: the core does not rely on the order of work items. */
#define alloc_workqueue(...)	((struct workqueue_struct *)&dummy_workqueue)
#define destroy_workqueue(q)	((void)(q))
#define system_unbound_wq	alloc_workqueue()
#define flush_workqueue(q)	((void)(q), work_flush_all())
#define queue_work(q, w)	((void)(q), work_submit(w, 0, false))
#define queue_delayed_work(q, w, j) ((void)(q), work_submit(&(w)->work, j, false))
#define mod_delayed_work(q, w, j) ((void)(q), work_submit(&(w)->work, j, true))
#define schedule_work(w)	work_submit(w, 0, false)
#define cancel_work_sync(w)	work_cancel(w, true)
#define cancel_delayed_work(w)	work_cancel(&(w)->work, false)
#define cancel_delayed_work_sync(w) work_cancel(&(w)->work, true)
extern char dummy_workqueue;
bool work_submit(struct work_struct *work, unsigned long delay, bool modify);
bool work_cancel(struct work_struct *work, bool sync);
bool flush_work(struct work_struct *work);
bool flush_delayed_work(struct delayed_work *work);
struct work_struct *current_work(void);
/* Waits until no work item is running or ready to run. */
void work_flush_all(void);

/* Modules and system state */

struct module {
	atomic_t refs;
};

extern struct module vcs_module, test_module;

#ifdef IS_TEST
#define THIS_MODULE		(&test_module)
#else
#define THIS_MODULE		(&vcs_module)
#endif
#define module_refcount(m)	atomic_read(&(m)->refs)
#define try_module_get(m)	(!(m) || atomic_inc_return(&(m)->refs))
#define __module_get(m)		((void)try_module_get(m))
#define module_put(m)		((void)((m) && atomic_dec_and_test(&(m)->refs)))
#define module_name(m)		"vcs"
#define request_module(...)	(-ENOENT)
#define EXPORT_SYMBOL_GPL(name)
#define EXPORT_SYMBOL_IF_KUNIT(name)
#define VISIBLE_IF_KUNIT
#define MODULE_DESCRIPTION(text)
#define MODULE_LICENSE(text)
#define MODULE_IMPORT_NS(name)
#define MODULE_ALIAS(text)

extern enum { SYSTEM_RUNNING, SYSTEM_HALT, SYSTEM_RESTART } system_state;

#define MODEL_HOSTNAME		"model"

struct new_utsname {
	char nodename[65];
};

#define init_utsname()		(&(struct new_utsname){ MODEL_HOSTNAME ".example.org" })

struct notifier_block {
	int (*notifier_call)(struct notifier_block *nb, unsigned long action,
			     void *data);
	int priority;
};

enum { NOTIFY_DONE };

enum { CAP_NET_ADMIN, CAP_SYS_ADMIN, CAP_SYS_BOOT };

/* All tasks share one set of capabilities. */
struct cred {
	unsigned long cap_effective;
};

extern const struct cred *creds;

#define capable(cap)		test_bit(cap, &creds->cap_effective)
#define fatal_signal_pending(task) (task_pending_signal() == SIGNAL_FATAL)

/* Random numbers */

typedef struct {
	u64 key[2];
} siphash_key_t;

#define get_random_u64()	((u64)task_random())
#define get_random_u32()	((u32)(task_random() >> 32))
void get_random_bytes(void *to, size_t size);
#define get_random_once(to, size) \
	do { static bool _once; if (!READ_ONCE(_once)) get_random_bytes(to, size); \
	     WRITE_ONCE(_once, true); } while (0)
u64 siphash(const void *data, size_t size, const siphash_key_t *key);
#define jhash(data, size, seed)	((u32)siphash(data, size, &(siphash_key_t){ { seed } }))
#define siphash_4u64(a, b, c, d, key) \
	siphash((const u64[]){ a, b, c, d }, 4 * sizeof(u64), key)

/* Network namespaces */

struct net {
	int id;
	bool is_node_init_net;	/* acts as init_net of a simulated node */
	void *generic;		/* for net_generic() */
};

typedef struct {
	struct net *net;
} possible_net_t;

extern struct net init_net;

#define net_eq(a, b)		((a) == (b) || ((b) == &init_net && (a)->is_node_init_net))
#define read_pnet(p)		READ_ONCE((p)->net)
#define write_pnet(p, to)	WRITE_ONCE((p)->net, to)
#define net_generic(n, id)	((void)(id), (n)->generic)
#define get_net(n)		(n)
#define maybe_get_net(n)	(n)
#define put_net(n)		((void)(n))

struct sock {
	struct net *net;
	bool dead;
	atomic_t refs;
};

enum { SOCK_DEAD };

#define sock_net(sk)		((sk)->net)
#define sock_flag(sk, flag)	READ_ONCE((sk)->dead)
#define sock_hold(sk)		atomic_inc(&(sk)->refs)
#define sock_put(sk)		((void)atomic_dec_and_test(&(sk)->refs))

/* There is no sysfs. */

struct kobject { };

/* Define the include guard of compat.h: the shim needs no kernel version compatibility. */
#define _VCS_COMPAT_H

/* Tracepoints do nothing. */

#define TRACE_EVENT(name, proto, args, ...) \
	static inline void trace_##name(proto) { }
#define TP_PROTO(...)		__VA_ARGS__
#define TP_ARGS(...)

#endif /* _MODEL_KERNEL_H */
