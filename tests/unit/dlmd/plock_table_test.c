// SPDX-License-Identifier: GPL-2.0-only
/* Tests the POSIX lock table against a model that tracks each byte. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "vcs-dlmd/plock.h"
#include "test.h"

#define OWNERS		4
#define BYTES		12
#define STEPS		200000
#define MAX_WAITERS	6
#define MANY		200000

/* For each owner and byte: 0 no lock, 1 shared, 2 exclusive. */
static unsigned char model[OWNERS][BYTES];
static struct dlm_plock_info last;
static int completions;
/* Requests that have not completed; optype 0 marks a free entry. */
static struct dlm_plock_info waiting[MAX_WAITERS];

/*
 * Owner IDs are kernel addresses, so they can coincide between nodes. In this test, both nodes use
 * the same two IDs.
 */
static uint64_t owner_index(const struct dlm_plock_info *info)
{
	return 2 * info->owner + info->nodeid - 1;
}

static void record_completion(const struct dlm_plock_info *info, int rv,
			      const struct dlm_plock_info *other, void *arg)
{
	uint64_t byte;

	assert_int_equal(rv == 1, !!other);
	last = *info;
	last.rv = rv;
	completions++;
	if (info->wait)
		waiting[info->pid].optype = 0;
	if (rv || info->optype == DLM_PLOCK_OP_GET ||
	    info->optype == PLOCK_CANCEL)
		return;
	for (byte = info->start; byte <= info->end && byte < BYTES; byte++)
		model[owner_index(info)][byte] = info->optype == DLM_PLOCK_OP_UNLOCK ?
						 0 : 1 + info->ex;
}

static bool model_allows_lock(const struct dlm_plock_info *request)
{
	uint64_t byte, owner;

	for (byte = request->start; byte <= request->end; byte++)
		for (owner = 0; owner < OWNERS; owner++)
			if (owner != owner_index(request) &&
			    model[owner][byte] + request->ex > 1 &&
			    model[owner][byte])
				return false;
	return true;
}

static struct dlm_plock_info random_request(void)
{
	struct dlm_plock_info request = {
		.optype = 1 + random() % 3,
		.ex = random() % 2,
		.nodeid = 1 + random() % 2,
		.owner = random() % (OWNERS / 2),
		.start = random() % BYTES,
	};

	request.end = request.start + random() % (BYTES - request.start);
	return request;
}

/* Turns a lock request into a blocking request, or into the cancellation of a waiting request. */
static void make_blocking_or_cancel(struct dlm_plock_info *request)
{
	int i = random() % MAX_WAITERS;

	if (waiting[i].optype) {
		*request = waiting[i];
		request->optype = PLOCK_CANCEL;
		request->wait = 0;
		waiting[i].optype = 0;
	} else if (request->optype == DLM_PLOCK_OP_LOCK) {
		request->wait = 1;
		request->pid = i;
		waiting[i] = *request;
	}
}

/* A lock is granted as soon as none of its bytes conflicts with another lock, and never before. */
static void granted_locks_match_the_model(void **state)
{
	struct plock_table plocks = { .complete = record_completion };
	int i, j;

	srandom(1);
	for (i = 0; i < STEPS; i++) {
		struct dlm_plock_info request = random_request();
		bool free;

		if (!(random() % 4))
			make_blocking_or_cancel(&request);
		free = model_allows_lock(&request);
		completions = 0;
		assert_true(plock_table_apply(&plocks, &request));
		for (j = 0; j < MAX_WAITERS; j++)
			assert_false(waiting[j].optype && model_allows_lock(&waiting[j]));
		if (completions != 1)
			continue;
		if (request.optype == DLM_PLOCK_OP_LOCK)
			assert_int_equal(last.rv, free ? 0 : -EAGAIN);
		else if (request.optype == DLM_PLOCK_OP_GET)
			assert_int_equal(last.rv, !free);
		else
			assert_int_equal(last.rv, 0);
	}
	plock_table_clear(&plocks);
	assert_null(plocks.files);
}

static void on_complete_expect_success(const struct dlm_plock_info *info, int rv,
				       const struct dlm_plock_info *other, void *arg)
{
	assert_int_equal(rv, 0);
}

static void apply_many_requests(struct plock_table *plocks, int optype, bool one_owner,
				bool one_file)
{
	uint64_t i;

	for (i = 0; i < MANY; i++) {
		struct dlm_plock_info request = {
			.optype = optype, .ex = one_owner, .nodeid = 1,
			.owner = one_owner ? 0 : i, .number = one_file ? 0 : i,
			.start = one_owner ? 2 * i : 0, .end = 2 * i,
		};

		assert_true(plock_table_apply(plocks, &request));
	}
}

/* With a linear search for each request, this test would take minutes. */
static void table_scales_to_many_locks(void **state)
{
	struct plock_table plocks = { .complete = on_complete_expect_success };
	clock_t start = clock();
	int i;

	for (i = 0; i < 4; i++) {
		apply_many_requests(&plocks, DLM_PLOCK_OP_LOCK, i & 1, i & 2);
		apply_many_requests(&plocks, DLM_PLOCK_OP_GET, i & 1, i & 2);
		apply_many_requests(&plocks, DLM_PLOCK_OP_UNLOCK, i & 1, i & 2);
		assert_null(plocks.files);
	}
	assert_true((clock() - start) / CLOCKS_PER_SEC < 30);
}

static void apply_request(struct plock_table *plocks, int optype, int ex, int nodeid,
			  uint64_t start, uint64_t end)
{
	struct dlm_plock_info request = {
		.optype = optype, .ex = ex, .wait = optype == DLM_PLOCK_OP_LOCK,
		.nodeid = nodeid, .owner = nodeid, .start = start, .end = end,
	};

	assert_true(plock_table_apply(plocks, &request));
}

static void waiting_request_is_cancelled_or_granted_on_unlock(void **state)
{
	struct plock_table plocks = { .complete = record_completion };

	apply_request(&plocks, DLM_PLOCK_OP_LOCK, 1, 1, 0, 9);
	completions = 0;
	apply_request(&plocks, DLM_PLOCK_OP_LOCK, 1, 2, 5, 6);
	apply_request(&plocks, DLM_PLOCK_OP_LOCK, 0, 3, 0, 2);
	assert_int_equal(completions, 0);
	/* One waiter is cancelled; the unlock then grants the other. */
	apply_request(&plocks, PLOCK_CANCEL, 1, 2, 5, 6);
	assert_int_equal(last.rv, 0);
	apply_request(&plocks, PLOCK_CANCEL, 1, 2, 5, 6);
	assert_int_equal(last.rv, -ENOENT);
	completions = 0;
	apply_request(&plocks, DLM_PLOCK_OP_UNLOCK, 0, 1, 0, 4);
	assert_int_equal(completions, 2);
	assert_int_equal(last.nodeid, 3);
	plock_table_clear(&plocks);
}

static void copy_lock(const struct dlm_plock_info *request, void *arg)
{
	assert_true(plock_table_apply(arg, request));
}

static void count_lock(const struct dlm_plock_info *request, void *arg)
{
	++*(int *)arg;
}

static void copied_table_has_the_same_locks(void **state)
{
	struct plock_table plocks = { .complete = record_completion };
	struct plock_table other = { .complete = record_completion };
	int before = 0, after = 0, i;

	for (i = 0; i < 1000; i++) {
		struct dlm_plock_info request = random_request();

		request.number = random() % 5;
		assert_true(plock_table_apply(&plocks, &request));
	}
	plock_table_walk(&plocks, count_lock, &before);
	plock_table_walk(&plocks, copy_lock, &other);
	plock_table_walk(&other, count_lock, &after);
	assert_int_not_equal(before, 0);
	assert_int_equal(before, after);
	plock_table_clear(&plocks);
	plock_table_clear(&other);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(granted_locks_match_the_model),
		cmocka_unit_test(table_scales_to_many_locks),
		cmocka_unit_test(waiting_request_is_cancelled_or_granted_on_unlock),
		cmocka_unit_test(copied_table_has_the_same_locks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
