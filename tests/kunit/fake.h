/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Test doubles for the suites of the core: a provider without a network, listeners that record
 * their callbacks, and a fence method. These doubles support one cluster at a time.
 */
#ifndef _VCS_TEST_FAKE_H
#define _VCS_TEST_FAKE_H

#include <linux/completion.h>
#include <linux/list.h>
#include <linux/spinlock.h>
#include <linux/stringify.h>
#include <linux/wait.h>
#include <linux/workqueue.h>
#include <linux/vcs_fence.h>
#include <linux/vcs_provider.h>

#include "vcs/listener/group.h"

struct kunit;
struct vcs_msg;

#define FAKE_CLUSTER	"kunit"
#define FAKE_PROVIDER	"kunit-fake"
#define FAKE_MEMBERS	8
/* The recovery sequence number of the @nr-th recovery in a generation. */
#define FAKE_SEQ(generation, nr)	((u64)(generation) << 32 | (nr))

/* The provider. It delivers agreed messages back to the local node in submission order. */
struct fake {
	struct vcs_cluster *cluster;	/* set from join() until leave() */
	struct vcs_uuid uuid;
	u64 generation;			/* generation of the last published view */
	struct vcs_member members[FAKE_MEMBERS];
	u32 nr_members;
	struct vcs_departed departed[FAKE_MEMBERS];
	u32 nr_departed;
	u64 last_incarnation;
	u32 expected_votes;		/* if 0, one vote is a quorum */
	u32 tie_breaker;

	int join_error;
	unsigned int join_ms;		/* duration of join() */
	struct completion *hold_join;	/* blocks join(); provider calls are allowed meanwhile */
	bool deliver_twice;
	int submit_error;
	bool hold_msgs;			/* queue submitted messages, do not deliver them */
	struct completion *hold_leave;	/* blocks leave() */
	unsigned int joins, leaves;
	enum vcs_leave_how how;
	char options[64];
	u8 key[VCS_KEY_LEN];
	bool has_key;
	unsigned int shows;
	struct completion *hold_show;	/* blocks show() */
	struct completion in_show;
	bool show_after_leave;
	unsigned int cancels;		/* calls of fake_method.cancel() */
	enum vcs_fence_result fence_result;	/* result of the last vcs_provider_fence() */
	/*
	 * A completion for the hold_* fields to point to. Unlike a completion on the stack, this
	 * field stays valid after a failed assertion has ended the test case.
	 */
	struct completion unblock;

	spinlock_t lock;		/* protects msgs */
	struct list_head msgs;
	struct work_struct deliver;
};

extern struct fake fake;

int fake_provider_register(void);
int fake_provider_register_with(u32 features);
/* This also ends the cluster and its listeners if a failed assertion skipped fake_end_cluster(). */
void fake_provider_unregister(void);
/* Wrappers for use as the init and exit functions of a suite. */
int fake_init(struct kunit *test);
void fake_exit(struct kunit *test);
/* These functions edit the next view, which fake_publish_view() then publishes. */
void fake_add_node(u32 nodeid);
void fake_add_prev_fenced(u32 nodeid);
void fake_remove_node(u32 nodeid, enum vcs_leave_reason reason);
/* Gives @nodeid a stateful listener and removes the node as failed, so that it must be fenced. */
void fake_fail_node(u32 nodeid);
int fake_publish_view(void);
/* Publishes the next view without waiting for memory. After -ENOMEM, the next call retries it. */
int fake_try_publish(const char **reason);
int fake_set_quorate(bool quorate);
/* Publishes the next view and reports it as quorate. */
void fake_publish_quorate(struct kunit *test);
/* Add @nodeid, or remove it as failed, and then call fake_publish_quorate(). */
void fake_add_and_publish(struct kunit *test, u32 nodeid);
void fake_fail_and_publish(struct kunit *test, u32 nodeid);
void fake_release_msgs(void);
int fake_nr_queued_msgs(void);
/* Decodes the first queued message of @type into @msg. Returns false if there is none. */
bool fake_find_queued_msg(u8 type, struct vcs_msg *msg);
/* Returns true if the provider's leave() is called within @ms. */
bool fake_left_within(unsigned int ms);

/*
 * Waits until the provider's join() has run. Waiting for VCS_CLUSTER_JOINING is not enough, because
 * the cluster enters that state earlier.
 */
void fake_await_join(struct kunit *test);
/*
 * Both functions start a join and return the cluster with a reference held. fake_join_as_member()
 * also publishes a view that contains node 1.
 */
struct vcs_cluster *fake_join_as_member(struct kunit *test, const char *options);
struct vcs_cluster *fake_begin_join(struct kunit *test, const char *options);
/* Forces a leave, waits until the local teardown is complete, and drops the reference. */
void fake_end_cluster(struct kunit *test, struct vcs_cluster *cluster);
/*
 * Simulates receiving a state transfer. Call only if @cluster has no listeners and its outgoing
 * state transfer is still queued in fake.msgs. Ends @cluster, joins the same view as a new member,
 * and delivers the queued messages as if node 2 had sent them. Returns the new cluster.
 */
struct vcs_cluster *fake_rejoin_with_state(struct kunit *test, struct vcs_cluster *cluster,
					   const char *options);
/* Waits until the last stateful listener has unregistered. */
void fake_await_no_stateful_listeners(struct kunit *test, struct vcs_cluster *cluster);
void fake_await_state(struct kunit *test, struct vcs_cluster *cluster,
		      enum vcs_cluster_state state);

/*
 * Makes @percent of the allocations fail in tasks that have make_it_fail set. Requires
 * CONFIG_FAILSLAB.
 */
void fake_set_failslab(struct kunit *test, unsigned int percent);

/* Waits until the newest entry of the cluster log has the given code and text. */
void fake_expect_log(struct kunit *test, struct vcs_cluster *cluster,
		     enum vcs_log_code code, const char *text);

/* Waits until all pending events have been sent. */
void fake_await_events(struct vcs_cluster *cluster);

/* The callbacks that one or more spies received, in order. */
struct spy_trace {
	spinlock_t lock;		/* protects text */
	char text[320];
};

/*
 * A listener that appends each callback to @trace: "stop;", "finish 3.1;", "2:text;" (a message
 * from node 2), "view 3;" or "view 3 inquorate;" (cluster_changed() in generation 3), "evicted;"
 * (ended() with -ECONNABORTED), "ended -5;", or "start 3.1* +2 -4 !5;" (recovery 1 of generation
 * 3; * marks the first start; node 2 joined, 4 left, 5 failed). In a shared trace, each entry is
 * prefixed with the listener's name.
 */
struct spy {
	struct vcs_listener listener;
	struct vcs_listener_ops ops;
	bool defer_stop, defer_start;	/* if set, the test must complete the callback */
	bool hold_messages;		/* if set, the test must release each message */
	int start_error;		/* passed to vcs_listener_done() */
	bool unregister_in_stop, unregister_in_ended;
	struct completion *hold_start;	/* blocks start() */
	struct completion in_start;
	u64 seq;			/* recovery of the last start() */
	const struct vcs_change *change;	/* valid until the last start() completes */
	struct spy_trace *trace, own_trace;
};

/* The trace of ended() with -@code, such as SPY_ENDED(EIO). */
#define SPY_ENDED(code)	"ended -" __stringify(code) ";"

/* The cluster_changed() callback. spy_init() installs it only for observers. */
void spy_cluster_changed(struct vcs_listener *listener, bool quorate);
void spy_init(struct spy *spy, const char *name, enum vcs_level level);
/* Makes @spy append to the trace of @with. */
void spy_share_trace(struct spy *spy, struct spy *with);
void spy_register(struct kunit *test, struct vcs_cluster *cluster,
		  struct spy *spy);
/* Initializes @spy and registers it with @cluster. */
void spy_join(struct kunit *test, struct vcs_cluster *cluster, struct spy *spy,
	      const char *name, enum vcs_level level);
/* Completes the start of recovery @seq successfully. */
int spy_complete_start(struct spy *spy, u64 seq);
/* Expects the trace to become exactly @text and to stay so, then clears it. */
void spy_expect(struct kunit *test, struct spy *spy, const char *text);

/* Expects listener @name to be in @phase and waiting for @what, which is "" for nothing. */
void fake_expect_waiting(struct kunit *test, const char *name, enum vcs_phase phase,
			 const char *what);

/*
 * Inject the messages of a listener on another node. The messages are delivered immediately. The
 * host name of node N is "nodeN".
 */
void fake_peer_join(u32 nodeid, const char *name, enum vcs_level level);
void fake_peer_leave(u32 nodeid, const char *name);
/* Injects a peer's report that it has reached @step of the current recovery. */
void fake_peer_report_step(u32 nodeid, const char *name, enum vcs_slot_step step);
/* Injects a peer's group message, as part of the current recovery if @in_recovery. */
void fake_peer_send(u32 nodeid, const char *name, bool in_recovery,
		    const char *text);
/* Injects a peer's report that it has read @messages group messages. */
void fake_peer_report_read(u32 nodeid, const char *name, u64 messages);

/* The fence method "kunit". The test completes its requests with vcs_fence_done(). */
extern struct vcs_fence_method fake_method;
struct vcs_fence_request *fake_method_await_request(struct kunit *test);
/* Waits until the fence state lists this node as able to fence. */
void fake_method_await_capable(struct kunit *test, struct vcs_cluster *cluster);
/* True if the fence list has an entry for @incarnation that is not yet marked as powered off. */
bool fake_fence_is_pending(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation);
/* Waits until the fence list shows that the given incarnation is powered off. */
void fake_await_fenced(struct kunit *test, struct vcs_cluster *cluster, u32 nodeid,
		       u64 incarnation);

#endif /* _VCS_TEST_FAKE_H */
