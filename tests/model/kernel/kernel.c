// SPDX-License-Identifier: GPL-2.0-only
/* Strings, memory, locks, RCU and completions of the kernel shim. */
#include <execinfo.h>
#include <unistd.h>

#include "kernel.h"

struct net init_net;
struct module vcs_module, test_module;
typeof(system_state) system_state = SYSTEM_RUNNING;

static const struct cred root = { .cap_effective = ~0UL };

const struct cred *creds = &root;

void shim_bug(const char *what, const char *file, int line)
{
	void *calls[32];

	fprintf(stderr, "%s:%d: %s\n", file, line, what);
	backtrace_symbols_fd(calls, backtrace(calls, 32), STDERR_FILENO);
	abort();
}

__attribute__((weak)) void emergency_restart(void)
{
	shim_bug("restart", __FILE__, __LINE__);
}

int kernel_snprintf(char *text, size_t size, const char *format, ...)
{
	va_list args;
	int len = 0;

	va_start(args, format);
	if (strcmp(format, "%*phN")) {
		len = vsnprintf(text, size, format, args);
	} else {
		int nr = va_arg(args, int);
		const u8 *bytes = va_arg(args, const u8 *);

		*text = '\0';
		while (nr--)
			len += scnprintf(text + len, size - len, "%02x", *bytes++);
	}
	va_end(args);
	return len;
}

int vscnprintf(char *text, size_t size, const char *format, va_list args)
{
	int len = vsnprintf(text, size, format, args);

	return len < (int)size ? len : (int)size - 1;
}

int scnprintf(char *text, size_t size, const char *format, ...)
{
	va_list args;
	int len;

	va_start(args, format);
	len = vscnprintf(text, size, format, args);
	va_end(args);
	return len;
}

ssize_t strscpy(char *to, const char *from, size_t size)
{
	size_t len = strnlen(from, size);

	if (len == size)
		len--;
	memcpy(to, from, len);
	to[len] = '\0';
	return from[len] ? -E2BIG : (ssize_t)len;
}

int match_string(const char * const *array, size_t nr, const char *string)
{
	size_t i;

	for (i = 0; i < nr && array[i]; i++)
		if (!strcmp(array[i], string))
			return i;
	return -EINVAL;
}

int kstrtouint(const char *text, unsigned int base, unsigned int *value)
{
	unsigned long long number;
	char *end;

	if (!isdigit((unsigned char)*text))
		return -EINVAL;
	number = strtoull(text, &end, base);
	if (*end)
		return -EINVAL;
	*value = number;
	return number > U32_MAX ? -ERANGE : 0;
}

int hex2bin(u8 *to, const char *text, size_t size)
{
	unsigned int byte;

	for (; size--; text += 2) {
		if (!isxdigit((unsigned char)text[0]) ||
		    !isxdigit((unsigned char)text[1]))
			return -EINVAL;
		sscanf(text, "%2x", &byte);
		*to++ = byte;
	}
	return 0;
}

size_t str_has_prefix(const char *text, const char *prefix)
{
	size_t len = strlen(prefix);

	return strncmp(text, prefix, len) ? 0 : len;
}

void *memchr_inv(const void *start, int c, size_t len)
{
	const u8 *p = start;

	for (; len; p++, len--)
		if (*p != (u8)c)
			return (void *)p;
	return NULL;
}

char *strim(char *text)
{
	size_t len = strlen(text);

	while (len && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	while (isspace((unsigned char)*text))
		text++;
	return text;
}

/* Fills the allocation with a poison value, unless __GFP_ZERO is set. */
void *kmalloc(size_t size, gfp_t gfp)
{
	return memset(malloc(size), gfp & __GFP_ZERO ? 0 : 0xa5, size);
}

mempool_t *mempool_create_kmalloc_pool(int nr, size_t size)
{
	mempool_t *pool = kmalloc(sizeof(*pool), GFP_KERNEL);

	(void)nr;
	pool->size = size;
	return pool;
}

void get_random_bytes(void *to, size_t size)
{
	u8 *p = to;

	while (size--)
		*p++ = task_random() >> 32;
}

/* This is FNV-1a, not SipHash: the models do not need a cryptographic hash. */
u64 siphash(const void *data, size_t size, const siphash_key_t *key)
{
	u64 hash = key->key[0] ^ key->key[1];
	const u8 *p = data;

	while (size--)
		hash = (hash ^ *p++) * 0x100000001b3;
	return hash;
}

bool mutex_held_by_current(const struct mutex *mutex)
{
	return READ_ONCE(mutex->owner) == task_current();
}

void mutex_lock(struct mutex *mutex)
{
	BUG_ON(mutex_held_by_current(mutex));
	task_maybe_preempt();
	while (READ_ONCE(mutex->owner))
		task_wait(mutex, 0);
	WRITE_ONCE(mutex->owner, task_current());
	task_tsan_acquire(mutex);
}

void mutex_unlock(struct mutex *mutex)
{
	BUG_ON(!mutex_held_by_current(mutex));
	task_tsan_release(mutex);
	WRITE_ONCE(mutex->owner, NULL);
	task_wake(mutex);
	task_maybe_preempt();
}

/* Number of RCU read-side critical sections in progress, over all tasks. */
static int readers;

void rcu_read_lock(void)
{
	__atomic_add_fetch(&readers, 1, __ATOMIC_RELAXED);
	task_tsan_acquire(&readers);
}

void rcu_read_unlock(void)
{
	task_tsan_release(&readers);
	if (!__atomic_sub_fetch(&readers, 1, __ATOMIC_RELAXED))
		task_wake(&readers);
	task_maybe_preempt();
}

void synchronize_rcu(void)
{
	task_tsan_release(&readers);
	while (READ_ONCE(readers))
		task_wait(&readers, 0);
	task_tsan_acquire(&readers);
}

static void rcu_free_task(void *p)
{
	synchronize_rcu();
	kfree(p);
}

void free_after_rcu(void *p)
{
	if (p)
		task_spawn_kernel("rcu", rcu_free_task, p);
}

void complete(struct completion *completion)
{
	task_tsan_release(completion);
	__atomic_add_fetch(&completion->done, 1, __ATOMIC_RELAXED);
	task_wake(completion);
	task_maybe_preempt();
}

void complete_all(struct completion *completion)
{
	task_tsan_release(completion);
	WRITE_ONCE(completion->done, INT_MAX);
	task_wake(completion);
	task_maybe_preempt();
}

long completion_wait(struct completion *completion, unsigned long timeout,
		     enum task_signal ends_wait)
{
	unsigned long end = jiffies + timeout;

	while (!READ_ONCE(completion->done)) {
		if (ends_wait && task_pending_signal() >= ends_wait)
			return -ERESTARTSYS;
		if (!time_before(jiffies, end) && timeout != LONG_MAX)
			return 0;
		task_wait(completion, timeout == LONG_MAX ? 0 :
			  (end - jiffies) * NSEC_PER_MSEC);
	}
	if (completion->done != INT_MAX)
		__atomic_sub_fetch(&completion->done, 1, __ATOMIC_RELAXED);
	task_tsan_acquire(completion);
	return timeout == LONG_MAX || end == jiffies ? 1 : end - jiffies;
}
