/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A provider without a network and listeners that write down what they are
 * told: what the suites of the core stand on. One cluster at a time.
 */
#ifndef _VCS_TEST_FAKE_H
#define _VCS_TEST_FAKE_H

#include <linux/completion.h>
#include <linux/list.h>
#include <linux/spinlock.h>
#include <linux/wait.h>
#include <linux/workqueue.h>
#include <linux/vcs_provider.h>

#include "vcs/listener/group.h"

struct kunit;

#define FAKE_CLUSTER	"kunit"
#define FAKE_PROVIDER	"kunit-fake"
#define FAKE_MEMBERS	8
/* A round by its generation, and its number there. */
#define FAKE_ROUND(generation, nr)	((u64)(generation) << 32 | (nr))

/* The provider; records come back to the only node in the order of submit. */
struct fake {
	struct vcs_cluster *cluster;	/* from join to leave */
	struct vcs_uuid uuid;
	u64 generation;			/* of the last view published */
	struct vcs_member members[FAKE_MEMBERS];
	u32 nr_members;
	struct vcs_departed departed[FAKE_MEMBERS];
	u32 nr_departed;
	u64 last_incarnation;

	int join_error;
	unsigned int join_ms;		/* how long a join takes */
	struct completion *hold_join;	/* join() waits for it, upcalls may come */
	u32 sender;			/* of delivered records; 0: the first member */
	bool hold_records;		/* submitted ones wait */
	struct completion *hold_leave;	/* leave() waits for it */
	unsigned int joins, leaves;
	enum vcs_leave_how how;
	char options[64];
	u8 key[VCS_KEY_LEN];
	bool has_key;
	unsigned int shows;
	struct completion *hold_show;	/* show() waits for it */
	struct completion in_show;
	bool show_after_leave;
	unsigned int cancels;		/* of attempts of fake_method */
	enum vcs_fence_result fence_result;	/* of the last vcs_provider_fence() */
	/* For the hold_* pointers. Unlike the stack of a case, it outlives a failed assertion. */
	struct completion gate;

	spinlock_t lock;		/* records */
	struct list_head records;
	struct work_struct deliver;
};

extern struct fake fake;

int fake_provider_register(void);
int fake_provider_register_with(u32 features);
/* Also ends the cluster and its listeners, if a failed assertion has skipped fake_end(). */
void fake_provider_unregister(void);
/* The same as the init and exit functions of a suite. */
int fake_init(struct kunit *test);
void fake_exit(struct kunit *test);
/* Adds, takes away, publishes the next generation. */
void fake_add(u32 nodeid);
void fake_add_settled(u32 nodeid);
void fake_remove(u32 nodeid, enum vcs_leave_reason reason);
/* The same of a node that holds state, and so must be fenced. */
void fake_fail(u32 nodeid);
int fake_publish(void);
/* Does not wait for memory; after -ENOMEM the same view is the next again. */
int fake_publish_why(const char **why);
int fake_quorate(bool quorate);
/* Publishes and says quorate. */
void fake_step(struct kunit *test);
/* fake_step() with a view that adds this node, or that removes it as failed. */
void fake_step_add(struct kunit *test, u32 nodeid);
void fake_step_fail(struct kunit *test, u32 nodeid);
void fake_release_records(void);
/* Is the provider's leave called in this time? */
bool fake_left_within(unsigned int ms);

/* Until the provider's join was called; JOINING is seen before that. */
void fake_await_join(struct kunit *test);
/* A cluster that the fake runs, held; joined, with the local node 1 alone. */
struct vcs_cluster *fake_member(struct kunit *test, const char *options);
struct vcs_cluster *fake_joining(struct kunit *test, const char *options);
/* Leaves, by force, and waits for the end; puts the reference. */
void fake_end(struct kunit *test, struct vcs_cluster *cluster);
/* The last stateful listener has let go. */
void fake_await_drained(struct kunit *test, struct vcs_cluster *cluster);
void fake_await_state(struct kunit *test, struct vcs_cluster *cluster,
		      enum vcs_cluster_state state);

/*
 * From here on, so many percent of the allocations of tasks with make_it_fail
 * fail, where the kernel can do that (CONFIG_FAILSLAB).
 */
void fake_failslab(struct kunit *test, unsigned int percent);

/* Waits until the newest entry of the decision log says this. */
void fake_expect_log(struct kunit *test, struct vcs_cluster *cluster,
		     enum vcs_log_code code, const char *text);

/* Until every event of what has happened so far was sent. */
void fake_await_events(struct vcs_cluster *cluster);

/* What listeners were told, in the order of the calls. */
struct saying {
	spinlock_t lock;		/* text */
	char text[256];
};

/*
 * A listener. What it is told is appended to @said, as "stop;",
 * "start 3.1* +2 -4 !5;" (generation and number of the round, whether it is the first;
 * joined, left, failed), "finish 3.1;", "2:text;" (a message of node 2), "evicted;", "gone;",
 * "release;"; with its name before when it shares @said with others.
 */
struct seat {
	struct vcs_listener listener;
	struct vcs_listener_ops ops;
	int stop_answer, start_answer, message_answer;
	bool unregister_in_stop, unregister_in_evicted;
	struct completion *hold_start;	/* start() waits for it */
	struct completion in_start;
	struct saying *said, own;
};

void seat_init(struct seat *seat, const char *name, enum vcs_level level);
/* From here on @seat says what it is told to @with's log, under its name. */
void seat_share(struct seat *seat, struct seat *with);
void seat_register(struct kunit *test, struct vcs_cluster *cluster,
		   struct seat *seat);
/* seat_init() and seat_register(). */
void seat_join(struct kunit *test, struct vcs_cluster *cluster, struct seat *seat,
	       const char *name, enum vcs_level level);
/* Waits for these words, and that no more come; forgets them. */
void seat_expect(struct kunit *test, struct seat *seat, const char *words);

/* A listener of another node: it says what the test lets it say, and is agreed at once. */
void fake_peer_join(u32 nodeid, const char *name, enum vcs_level level);
void fake_peer_leave(u32 nodeid, const char *name);
/* It has come to this step of the round that is under way. */
void fake_peer_step(u32 nodeid, const char *name, enum vcs_slot_step step);
/* It sends a message, @in_round: of the round that is under way. */
void fake_peer_say(u32 nodeid, const char *name, bool in_round,
		   const char *text);
/* It has read so many messages. */
void fake_peer_read(u32 nodeid, const char *name, u64 messages);

/* A way to fence that answers when the test wants it: "kunit". */
extern struct vcs_fence_method fake_method;
struct vcs_fence_request *fake_method_await(struct kunit *test);
/* Until all members know that this node can fence. */
void fake_method_await_able(struct kunit *test, struct vcs_cluster *cluster);

#endif /* _VCS_TEST_FAKE_H */
