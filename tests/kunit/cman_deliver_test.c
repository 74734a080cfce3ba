// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the calls from cman to the core, and the handling of their results. The core is a stub that
 * records its calls. The work item runs in the test's own thread.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "cman_plugin/deliver.h"
#include "cman_plugin/links.h"
#include "suite.h"

/* The state of the stub. Tests run one at a time in one thread, so it needs no lock. */
static struct core {
	int view_errors[4];		/* results of successive vcs_publish_view() calls */
	u32 views;
	struct sockaddr_in addr;	/* address of the first member */
	u32 quorate_calls;
	u64 quorate_generation;		/* from the last vcs_set_quorate() call */
	u8 quorate_uuid;		/* first byte of the UUID */
	bool quorate;
	int quorate_error;
	int request_error;		/* result of fence and admission requests */
	int granted, refused;		/* fence and admission results passed to the engine */
	char lost[VCS_REASON_MAX + 1];	/* reason passed to vcs_provider_lost() */
	char failed[VCS_REASON_MAX + 1];	/* reason passed to vcs_join_failed() */
	int failed_error;
	u32 lines;			/* number of cluster log entries */
	char line[VCS_TEXT_MAX + 1];	/* the last entry */
} core;

int vcs_publish_view(struct vcs_cluster *cluster,
		     const struct vcs_view_update *update, const char **reason)
{
	u32 call = min_t(u32, core.views++, ARRAY_SIZE(core.view_errors) - 1);

	memcpy(&core.addr, &update->members[0].addr, sizeof(core.addr));
	*reason = "test reason";
	return core.view_errors[call];
}

int vcs_set_quorate(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    bool quorate, const char *reason)
{
	core.quorate_calls++;
	core.quorate_generation = generation;
	core.quorate_uuid = uuid->id[0];
	core.quorate = quorate;
	return core.quorate_error;
}

int vcs_deliver_msg(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    u32 from, const void *data, size_t len)
{
	return 0;
}

int vcs_provider_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		       u64 cookie, u32 delay_ms)
{
	return core.request_error;
}

const union cman_addr *cman_member_addr_locked(struct cman_engine *engine,
					       u32 nodeid, u64 incarnation)
{
	static union cman_addr addr;

	addr.in.sin_family = AF_INET;
	addr.in.sin_port = htons(5440);
	addr.in.sin_addr.s_addr = nodeid;
	return &addr;
}

bool cman_mismatch_format_recent(struct cman_engine *engine, u32 nodeid, char *text, size_t len)
{
	return false;
}

int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool prev_fenced)
{
	return core.request_error;
}

void vcs_join_failed(struct vcs_cluster *cluster, int error, const char *reason)
{
	core.failed_error = error;
	strscpy(core.failed, reason, sizeof(core.failed));
}

void vcs_provider_lost(struct vcs_cluster *cluster, u64 grace_ms, const char *reason)
{
	strscpy(core.lost, reason, sizeof(core.lost));
}

void vcs_report_suspect(struct vcs_cluster *cluster, u32 nodeid, bool suspect, const char *text)
{
}

void vcs_report_evicted(struct vcs_cluster *cluster, enum vcs_leave_reason reason, const char *text)
{
}

u32 cman_links_export_nodes_locked(struct cman_engine *engine)
{
	return 0;
}

int vcs_report_nodes(struct vcs_cluster *cluster, const struct vcs_node *nodes, u32 nr)
{
	return 0;
}

void vcs_submit_ready(struct vcs_cluster *cluster)
{
}

void vcs_log(struct vcs_cluster *cluster, enum vcs_log_code code, u32 nodeid,
	     u64 incarnation, const char *fmt, ...)
{
	va_list args;

	core.lines++;
	va_start(args, fmt);
	vscnprintf(core.line, sizeof(core.line), fmt, args);
	va_end(args);
}

/* Stubs for the rest of the engine. */

void cman_engine_handle_fence_result(struct cman_engine *engine, u64 cookie, bool success)
{
	core.granted += success;
	core.refused += !success;
}

void cman_engine_handle_join_permission(struct cman_engine *engine, u64 cookie, bool granted)
{
	core.granted += granted;
	core.refused += !granted;
}

static struct cman_sm sm;

static int deliver_init(struct kunit *test)
{
	struct cman_engine *engine = kvzalloc(sizeof(*engine), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, engine);
	test->priv = engine;
	engine->sm = &sm;
	spin_lock_init(&engine->lock);
	init_completion(&engine->left);
	INIT_WORK(&engine->deliver_work, cman_deliver_workfn);
	engine->running = true;
	memset(&core, 0, sizeof(core));
	return kfifo_alloc(&engine->queue, CMAN_QUEUE_SIZE, GFP_KERNEL);
}

static void deliver_exit(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	if (!engine)
		return;
	kfifo_free(&engine->queue);
	kvfree(engine);
}

static void queue_action(struct cman_engine *engine, const struct cman_action *action)
{
	kfifo_in(&engine->queue, (const u8 *)action, sizeof(*action));
}

/* The first byte of the view's UUID is set to @generation. */
static void queue_view(struct cman_engine *engine, u64 generation)
{
	struct cman_action action = { .type = CMAN_ACT_VIEW };
	struct cman_view *view = &engine->payload.view;

	memset(view, 0, sizeof(*view));
	view->generation = generation;
	view->uuid.id[0] = generation;
	view->nr_members = 1;
	view->members[0].nodeid = 7;
	queue_action(engine, &action);
	kfifo_in(&engine->queue, (const u8 *)view, sizeof(*view));
}

static void run_deliver_work(struct cman_engine *engine)
{
	cman_deliver_workfn(&engine->deliver_work);
}

static void view_has_member_address_without_port_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	queue_view(engine, 1);
	cman_deliver_workfn(&engine->deliver_work);
	KUNIT_EXPECT_EQ(test, core.addr.sin_family, AF_INET);
	KUNIT_EXPECT_EQ(test, core.addr.sin_addr.s_addr, 7);
	KUNIT_EXPECT_EQ(test, core.addr.sin_port, 0);
}

/* If the core rejects the first view, the join must fail; otherwise it would never complete. */
static void rejected_first_view_fails_join_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[0] = -EPROTO;
	queue_view(engine, 1);
	queue_view(engine, 2);
	run_deliver_work(engine);
	KUNIT_EXPECT_EQ(test, core.views, 1);
	KUNIT_EXPECT_FALSE(test, engine->running);
	KUNIT_EXPECT_EQ(test, core.failed_error, -EPROTO);
	KUNIT_EXPECT_STREQ(test, core.failed, "the core rejected a view: test reason");
	KUNIT_EXPECT_STREQ(test, core.lost, "");
	KUNIT_EXPECT_TRUE(test, completion_done(&engine->left));
}

static void rejected_later_view_reports_provider_lost_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[1] = -EPROTO;
	queue_view(engine, 1);
	queue_view(engine, 2);
	queue_view(engine, 3);
	run_deliver_work(engine);
	KUNIT_EXPECT_EQ(test, core.views, 2);
	KUNIT_EXPECT_FALSE(test, engine->running);
	KUNIT_EXPECT_STREQ(test, core.lost, "the core rejected a view: test reason");
	KUNIT_EXPECT_STREQ(test, core.failed, "");
	KUNIT_EXPECT_TRUE(test, completion_done(&engine->left));
}

static void queue_quorate_action(struct cman_engine *engine, u64 generation)
{
	struct cman_action action = {
		.type = CMAN_ACT_QUORATE,
		.quorate = { .quorate = true, .generation = generation },
	};

	queue_action(engine, &action);
}

/*
 * If the core rejects any view after the first, cman reports loss of quorum. The peers will remove
 * this node, so local consumers must stop.
 */
static void rejected_view_clears_quorum_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[1] = -EPROTO;
	queue_view(engine, 1);
	queue_quorate_action(engine, 1);
	run_deliver_work(engine);
	KUNIT_EXPECT_TRUE(test, core.quorate);
	queue_view(engine, 2);
	run_deliver_work(engine);
	KUNIT_EXPECT_EQ(test, core.quorate_calls, 2);
	KUNIT_EXPECT_EQ(test, core.quorate_generation, 1);
	KUNIT_EXPECT_EQ(test, core.quorate_uuid, 1);
	KUNIT_EXPECT_FALSE(test, core.quorate);
}

static void rejected_quorum_change_reports_provider_lost_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	queue_view(engine, 1);
	run_deliver_work(engine);
	core.quorate_error = -ESTALE;
	queue_quorate_action(engine, 2);
	run_deliver_work(engine);
	KUNIT_EXPECT_EQ(test, core.quorate_generation, 1);
	KUNIT_EXPECT_FALSE(test, core.quorate);
	KUNIT_EXPECT_STREQ(test, core.lost, "the core rejected a quorum change");
}

/* -ESHUTDOWN is not an error, because the core is already leaving. */
static void view_rejected_during_shutdown_is_not_an_error_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[0] = -ESHUTDOWN;
	queue_view(engine, 1);
	run_deliver_work(engine);
	KUNIT_EXPECT_TRUE(test, engine->running);
	KUNIT_EXPECT_STREQ(test, core.failed, "");
	KUNIT_EXPECT_STREQ(test, core.lost, "");
}

static void queue_overflow_fails_join_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	engine->running = false;
	engine->broken = true;
	run_deliver_work(engine);
	run_deliver_work(engine);
	KUNIT_EXPECT_EQ(test, core.failed_error, -EOVERFLOW);
	KUNIT_EXPECT_EQ(test, core.lines, 1);
}

static struct cman_action make_log_action(enum cman_log_code code, u32 nodeid, u64 a, u64 b)
{
	return (struct cman_action){
		.type = CMAN_ACT_LOG,
		.log = { .code = code, .nodeid = nodeid, .a = a, .b = b },
	};
}

/* Two log entries that alternate are rate-limited just like a single repeated entry. */
static void alternating_log_entries_are_rate_limited_test(struct kunit *test)
{
	struct cman_action blocked = make_log_action(CMAN_LOG_JOIN_BLOCKED, 3, 0, 0);
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < 100; i++) {
		struct cman_action attempt = make_log_action(CMAN_LOG_PREPARE, 1, 7, i);

		queue_action(engine, &blocked);
		queue_action(engine, &attempt);
		run_deliver_work(engine);
		if (!i)
			KUNIT_EXPECT_EQ(test, core.lines, 2);
	}
	/* Each entry is logged at its 1st, 2nd, 4th, ... 64th occurrence. */
	KUNIT_EXPECT_EQ(test, core.lines, 14);
	KUNIT_EXPECT_STREQ(test, core.line,
			   "starting as coordinator of generation 7, ballot 0 of {node 63} (64 times)");
}

static void distinct_log_entries_are_not_rate_limited_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < 20; i++) {
		struct cman_action line = make_log_action(CMAN_LOG_PROPOSE_VIEW, 1, 7, i);

		queue_action(engine, &line);
	}
	run_deliver_work(engine);
	KUNIT_EXPECT_EQ(test, core.lines, 20);
}

static void log_repeat_count_expires_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_action line = make_log_action(CMAN_LOG_JOIN_BLOCKED, 3, 0, 0);
	u64 now = 5;

	KUNIT_EXPECT_EQ(test, cman_count_log_occurrence(&engine->repeats, &line, now), 1);
	now += CMAN_REPEAT_FORGET_MS - 1;
	KUNIT_EXPECT_EQ(test, cman_count_log_occurrence(&engine->repeats, &line, now), 2);
	now += CMAN_REPEAT_FORGET_MS;
	KUNIT_EXPECT_EQ(test, cman_count_log_occurrence(&engine->repeats, &line, now), 1);
}

/* When the table of repeat counts is full, its least recently used entry is replaced. */
static void full_repeat_table_replaces_lru_entry_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_action line;
	u32 i;

	for (i = 0; i <= CMAN_REPEATS_MAX; i++) {
		line = make_log_action(CMAN_LOG_JOIN_BLOCKED, i + 1, 0, 0);
		cman_count_log_occurrence(&engine->repeats, &line, i + 1);
	}
	KUNIT_EXPECT_EQ(test, cman_count_log_occurrence(&engine->repeats, &line, 1000), 2);
	line = make_log_action(CMAN_LOG_JOIN_BLOCKED, 2, 0, 0);
	KUNIT_EXPECT_EQ(test, cman_count_log_occurrence(&engine->repeats, &line, 1000), 2);
	line = make_log_action(CMAN_LOG_JOIN_BLOCKED, 1, 0, 0);
	KUNIT_EXPECT_EQ(test, cman_count_log_occurrence(&engine->repeats, &line, 1000), 1);
}

/* Ballots and empty sets are formatted for human readers. */
static void log_formats_ballots_and_empty_sets_test(struct kunit *test)
{
	static const struct {
		struct cman_action action;
		const char *text;
	} lines[] = {
		{ { .type = CMAN_ACT_LOG,
		    .log = { .code = CMAN_LOG_RECOVERED, .a = 5, .b = 3ULL << 32 | 2 } },
		  "recovered the proposal for consensus slot 5, accepted under ballot 3 of {node 2}"
		},
		{ { .type = CMAN_ACT_LOG, .log = { .code = CMAN_LOG_QUORUM_LOST } },
		  "the remaining members have no majority; decisions now require the agreement of every remaining member"
		},
	};
	struct cman_engine *engine = test->priv;
	int i;

	for (i = 0; i < ARRAY_SIZE(lines); i++) {
		queue_action(engine, &lines[i].action);
		run_deliver_work(engine);
		KUNIT_EXPECT_STREQ(test, core.line, lines[i].text);
	}
}

/* A fence or admission request that the core rejects counts as failed (safety.rst, S3 and P6). */
static void rejected_fence_or_admit_request_fails_test(struct kunit *test)
{
	core.request_error = -EBUSY;
	queue_action(test->priv, &(struct cman_action){ .type = CMAN_ACT_FENCE });
	queue_action(test->priv, &(struct cman_action){ .type = CMAN_ACT_QUERY_ADMIT });
	run_deliver_work(test->priv);
	KUNIT_EXPECT_EQ(test, core.granted, 0);
	KUNIT_EXPECT_EQ(test, core.refused, 2);
}

static void quorum_loss_is_reported_test(struct kunit *test)
{
	queue_quorate_action(test->priv, 1);
	queue_action(test->priv, &(struct cman_action){ .type = CMAN_ACT_QUORATE });
	run_deliver_work(test->priv);
	KUNIT_EXPECT_EQ(test, core.quorate_calls, 2);
	KUNIT_EXPECT_FALSE(test, core.quorate);
}

static struct kunit_case cman_deliver_cases[] = {
	KUNIT_CASE(view_has_member_address_without_port_test),
	KUNIT_CASE(rejected_first_view_fails_join_test),
	KUNIT_CASE(rejected_later_view_reports_provider_lost_test),
	KUNIT_CASE(rejected_view_clears_quorum_test),
	KUNIT_CASE(rejected_quorum_change_reports_provider_lost_test),
	KUNIT_CASE(view_rejected_during_shutdown_is_not_an_error_test),
	KUNIT_CASE(queue_overflow_fails_join_test),
	KUNIT_CASE(alternating_log_entries_are_rate_limited_test),
	KUNIT_CASE(distinct_log_entries_are_not_rate_limited_test),
	KUNIT_CASE(log_repeat_count_expires_test),
	KUNIT_CASE(full_repeat_table_replaces_lru_entry_test),
	KUNIT_CASE(log_formats_ballots_and_empty_sets_test),
	KUNIT_CASE(rejected_fence_or_admit_request_fails_test),
	KUNIT_CASE(quorum_loss_is_reported_test),
	{ }
};

VCS_TEST_SUITE(cman_deliver, cman_deliver_cases, .init = deliver_init, .exit = deliver_exit);
