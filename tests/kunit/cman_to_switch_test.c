// SPDX-License-Identifier: GPL-2.0-only
/*
 * What cman's work item tells the core, and what it does with the answers. The
 * core is a stand-in that writes down what it is told; the work item runs in
 * the test's own thread.
 */
#include <linux/mm.h>
#include <linux/slab.h>

#include "cman_plugin/engine.h"
#include "cman_plugin/upcall.h"
#include "suite.h"

/* The core. One test at a time, one thread: no lock. */
static struct core {
	int view_errors[4];		/* what publishing answers, in turn */
	u32 views;
	struct sockaddr_in addr;	/* of the first member */
	u32 quorate_calls;
	u64 quorate_generation;		/* of the last */
	u8 quorate_lifetime;		/* the first byte of its lifetime */
	bool quorate;
	int quorate_error;
	int request_error;		/* returned for a fence or an admission */
	int granted, refused;		/* replies to the state machine */
	char lost[VCS_REASON_MAX + 1];	/* vcs_provider_lost() said */
	char failed[VCS_REASON_MAX + 1];	/* vcs_join_failed() said */
	int failed_error;
	u32 lines;			/* of the decision log */
	char line[VCS_TEXT_MAX + 1];	/* the last */
} core;

int vcs_publish_view(struct vcs_cluster *cluster,
		     const struct vcs_view_update *update, const char **why)
{
	u32 turn = min_t(u32, core.views++, ARRAY_SIZE(core.view_errors) - 1);

	memcpy(&core.addr, &update->members[0].addr, sizeof(core.addr));
	*why = "told so";
	return core.view_errors[turn];
}

int vcs_set_quorate(struct vcs_cluster *cluster,
		    const struct vcs_uuid *lifetime, u64 generation,
		    bool quorate, const char *reason)
{
	core.quorate_calls++;
	core.quorate_generation = generation;
	core.quorate_lifetime = lifetime->id[0];
	core.quorate = quorate;
	return core.quorate_error;
}

int vcs_deliver_msg(struct vcs_cluster *cluster,
		    const struct vcs_uuid *lifetime, u64 generation,
		    u32 from, const void *data, size_t len)
{
	return 0;
}

int vcs_provider_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		       u64 cookie, u32 delay_ms)
{
	return core.request_error;
}

const union cman_addr *cman_remote_addr_locked(struct cman_engine *engine,
					       u32 nodeid, u64 incarnation)
{
	static union cman_addr addr;

	addr.in.sin_family = AF_INET;
	addr.in.sin_port = htons(5440);
	addr.in.sin_addr.s_addr = nodeid;
	return &addr;
}

bool cman_mismatch_text(struct cman_engine *engine, u32 nodeid, char *text,
			size_t len)
{
	return false;
}

int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool settled)
{
	return core.request_error;
}

void vcs_join_failed(struct vcs_cluster *cluster, int error, const char *reason)
{
	core.failed_error = error;
	strscpy(core.failed, reason, sizeof(core.failed));
}

void vcs_provider_lost(struct vcs_cluster *cluster, u64 grace_ms,
		       const char *reason)
{
	strscpy(core.lost, reason, sizeof(core.lost));
}

void vcs_report_suspect(struct vcs_cluster *cluster, u32 nodeid, bool suspect,
			const char *why)
{
}

void vcs_report_evicted(struct vcs_cluster *cluster,
			enum vcs_leave_reason reason, const char *why)
{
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

/* The rest of the engine. */

void cman_engine_fenced(struct cman_engine *engine, u64 cookie, bool success)
{
	core.granted += success;
	core.refused += !success;
}

void cman_engine_admit(struct cman_engine *engine, u64 cookie, bool yes)
{
	core.granted += yes;
	core.refused += !yes;
}

static struct cman_sm sm;

static int upcall_init(struct kunit *test)
{
	struct cman_engine *engine = kvzalloc(sizeof(*engine), GFP_KERNEL);

	KUNIT_ASSERT_NOT_NULL(test, engine);
	test->priv = engine;
	engine->sm = &sm;
	spin_lock_init(&engine->lock);
	init_completion(&engine->left);
	INIT_WORK(&engine->upcalls, cman_upcalls_run);
	engine->running = true;
	memset(&core, 0, sizeof(core));
	return kfifo_alloc(&engine->queue, CMAN_QUEUE_SIZE, GFP_KERNEL);
}

static void upcall_exit(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	if (!engine)
		return;
	kfifo_free(&engine->queue);
	kvfree(engine);
}

static void put(struct cman_engine *engine, const struct cman_action *action)
{
	kfifo_in(&engine->queue, (const u8 *)action, sizeof(*action));
}

/* Each in a lifetime of its own, whose first byte is the generation's. */
static void put_view(struct cman_engine *engine, u64 generation)
{
	struct cman_action action = { .type = CMAN_ACT_VIEW };
	struct cman_view *view = &engine->payload.view;

	memset(view, 0, sizeof(*view));
	view->generation = generation;
	view->uuid.id[0] = generation;
	view->nr_members = 1;
	view->members[0].nodeid = 7;
	put(engine, &action);
	kfifo_in(&engine->queue, (const u8 *)view, sizeof(*view));
}

static void run(struct cman_engine *engine)
{
	cman_upcalls_run(&engine->upcalls);
}

static void address_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	put_view(engine, 1);
	cman_upcalls_run(&engine->upcalls);
	KUNIT_EXPECT_EQ(test, core.addr.sin_family, AF_INET);
	KUNIT_EXPECT_EQ(test, core.addr.sin_addr.s_addr, 7);
	KUNIT_EXPECT_EQ(test, core.addr.sin_port, 0);
}

/* Without this a join whose first view is refused never ends. */
static void refused_first_view_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[0] = -EPROTO;
	put_view(engine, 1);
	put_view(engine, 2);
	run(engine);
	KUNIT_EXPECT_EQ(test, core.views, 1);
	KUNIT_EXPECT_FALSE(test, engine->running);
	KUNIT_EXPECT_EQ(test, core.failed_error, -EPROTO);
	KUNIT_EXPECT_STREQ(test, core.failed,
			   "the core rejected a view: told so");
	KUNIT_EXPECT_STREQ(test, core.lost, "");
	KUNIT_EXPECT_TRUE(test, completion_done(&engine->left));
}

static void refused_later_view_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[1] = -EPROTO;
	put_view(engine, 1);
	put_view(engine, 2);
	put_view(engine, 3);
	run(engine);
	KUNIT_EXPECT_EQ(test, core.views, 2);
	KUNIT_EXPECT_FALSE(test, engine->running);
	KUNIT_EXPECT_STREQ(test, core.lost, "the core rejected a view: told so");
	KUNIT_EXPECT_STREQ(test, core.failed, "");
	KUNIT_EXPECT_TRUE(test, completion_done(&engine->left));
}

static void put_quorate(struct cman_engine *engine, u64 generation)
{
	struct cman_action action = {
		.type = CMAN_ACT_QUORATE,
		.quorate = { .quorate = true, .generation = generation },
	};

	put(engine, &action);
}

/* Nobody here may go on as if the others did not act on the silence. */
static void stops_who_needs_quorum_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[1] = -EPROTO;
	put_view(engine, 1);
	put_quorate(engine, 1);
	run(engine);
	KUNIT_EXPECT_TRUE(test, core.quorate);
	put_view(engine, 2);
	run(engine);
	KUNIT_EXPECT_EQ(test, core.quorate_calls, 2);
	KUNIT_EXPECT_EQ(test, core.quorate_generation, 1);
	KUNIT_EXPECT_EQ(test, core.quorate_lifetime, 1);
	KUNIT_EXPECT_FALSE(test, core.quorate);
}

static void refused_quorum_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	put_view(engine, 1);
	run(engine);
	core.quorate_error = -ESTALE;
	put_quorate(engine, 2);
	run(engine);
	KUNIT_EXPECT_EQ(test, core.quorate_generation, 1);
	KUNIT_EXPECT_FALSE(test, core.quorate);
	KUNIT_EXPECT_STREQ(test, core.lost, "the core rejected a quorum change");
}

/* The core closed the door before: it is leaving already. */
static void late_view_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	core.view_errors[0] = -ESHUTDOWN;
	put_view(engine, 1);
	run(engine);
	KUNIT_EXPECT_TRUE(test, engine->running);
	KUNIT_EXPECT_STREQ(test, core.failed, "");
	KUNIT_EXPECT_STREQ(test, core.lost, "");
}

static void broken_before_joined_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	engine->running = false;
	engine->broken = true;
	run(engine);
	run(engine);
	KUNIT_EXPECT_EQ(test, core.failed_error, -EOVERFLOW);
	KUNIT_EXPECT_EQ(test, core.lines, 1);
}

static struct cman_action log_line(enum cman_log_code code, u32 nodeid, u64 a,
				   u64 b)
{
	return (struct cman_action){
		.type = CMAN_ACT_LOG,
		.log = { .code = code, .nodeid = nodeid, .a = a, .b = b },
	};
}

/* Lines that come in turn repeat as well as one that comes alone. */
static void alternating_lines_test(struct kunit *test)
{
	struct cman_action held = log_line(CMAN_LOG_JOIN_BLOCKED, 3, 0, 0);
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < 100; i++) {
		struct cman_action attempt = log_line(CMAN_LOG_PREPARE, 1, 7, i);

		put(engine, &held);
		put(engine, &attempt);
		run(engine);
		if (!i)
			KUNIT_EXPECT_EQ(test, core.lines, 2);
	}
	/* 1, 2, 4, ... 64, twice */
	KUNIT_EXPECT_EQ(test, core.lines, 14);
	KUNIT_EXPECT_STREQ(test, core.line,
			   "starting as coordinator of generation 7, ballot 0 of node 63 (64 times)");
}

static void different_lines_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < 20; i++) {
		struct cman_action line = log_line(CMAN_LOG_PROPOSE_VIEW, 1, 7, i);

		put(engine, &line);
	}
	run(engine);
	KUNIT_EXPECT_EQ(test, core.lines, 20);
}

static void forgotten_line_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_action line = log_line(CMAN_LOG_JOIN_BLOCKED, 3, 0, 0);
	u64 now = 5;

	KUNIT_EXPECT_EQ(test, cman_repeats_count(&engine->repeats, &line, now), 1);
	now += CMAN_REPEAT_FORGET_MS - 1;
	KUNIT_EXPECT_EQ(test, cman_repeats_count(&engine->repeats, &line, now), 2);
	now += CMAN_REPEAT_FORGET_MS;
	KUNIT_EXPECT_EQ(test, cman_repeats_count(&engine->repeats, &line, now), 1);
}

/* The one that was not heard for the longest time makes room. */
static void many_lines_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_action line;
	u32 i;

	for (i = 0; i <= CMAN_REPEATS_MAX; i++) {
		line = log_line(CMAN_LOG_JOIN_BLOCKED, i + 1, 0, 0);
		cman_repeats_count(&engine->repeats, &line, i + 1);
	}
	KUNIT_EXPECT_EQ(test, cman_repeats_count(&engine->repeats, &line, 1000), 2);
	line = log_line(CMAN_LOG_JOIN_BLOCKED, 2, 0, 0);
	KUNIT_EXPECT_EQ(test, cman_repeats_count(&engine->repeats, &line, 1000), 2);
	line = log_line(CMAN_LOG_JOIN_BLOCKED, 1, 0, 0);
	KUNIT_EXPECT_EQ(test, cman_repeats_count(&engine->repeats, &line, 1000), 1);
}

/* An administrator reads numbers as the field writes them, and what is waited for. */
static void words_test(struct kunit *test)
{
	static const struct {
		struct cman_action action;
		const char *text;
	} lines[] = {
		{ { .type = CMAN_ACT_LOG,
		    .log = { .code = CMAN_LOG_RECOVERED, .a = 5,
			     .b = 3ULL << 32 | 2 } },
		  "recovered the value for slot 5, accepted under ballot 3 of node 2" },
		{ { .type = CMAN_ACT_LOG,
		    .log = { .code = CMAN_LOG_QUORUM_LOST } },
		  "the remaining members have no majority; decisions now require all of them" },
	};
	struct cman_engine *engine = test->priv;
	int i;

	for (i = 0; i < ARRAY_SIZE(lines); i++) {
		put(engine, &lines[i].action);
		run(engine);
		KUNIT_EXPECT_STREQ(test, core.line, lines[i].text);
	}
}

/* S3, P6: a request that the switch rejects is neither a fence nor an admission. */
static void rejected_request_test(struct kunit *test)
{
	core.request_error = -EBUSY;
	put(test->priv, &(struct cman_action){ .type = CMAN_ACT_FENCE });
	put(test->priv, &(struct cman_action){ .type = CMAN_ACT_QUERY_ADMIT });
	run(test->priv);
	KUNIT_EXPECT_EQ(test, core.granted, 0);
	KUNIT_EXPECT_EQ(test, core.refused, 2);
}

static void quorum_loss_is_reported_test(struct kunit *test)
{
	put_quorate(test->priv, 1);
	put(test->priv, &(struct cman_action){ .type = CMAN_ACT_QUORATE });
	run(test->priv);
	KUNIT_EXPECT_EQ(test, core.quorate_calls, 2);
	KUNIT_EXPECT_FALSE(test, core.quorate);
}

static struct kunit_case cman_to_switch_cases[] = {
	KUNIT_CASE(address_test),
	KUNIT_CASE(refused_first_view_test),
	KUNIT_CASE(refused_later_view_test),
	KUNIT_CASE(stops_who_needs_quorum_test),
	KUNIT_CASE(refused_quorum_test),
	KUNIT_CASE(late_view_test),
	KUNIT_CASE(broken_before_joined_test),
	KUNIT_CASE(alternating_lines_test),
	KUNIT_CASE(different_lines_test),
	KUNIT_CASE(forgotten_line_test),
	KUNIT_CASE(many_lines_test),
	KUNIT_CASE(words_test),
	KUNIT_CASE(rejected_request_test),
	KUNIT_CASE(quorum_loss_is_reported_test),
	{ }
};

VCS_TEST_SUITE(cman_to_switch, cman_to_switch_cases, .init = upcall_init, .exit = upcall_exit);
