/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Test fixture for the userbridge: one cluster on the real core, and two simulated daemons with
 * real netlink sockets. Commands are built and sent one at a time. Requests from the kernel are
 * recorded in struct daemon as they arrive.
 */
#ifndef _VCS_TEST_UB_WORLD_H
#define _VCS_TEST_UB_WORLD_H

#include <net/genetlink.h>
#include <uapi/linux/vcs_userbridge.h>

#include "tests/kunit/fake.h"
#include "vcs/core/cluster.h"

#define BRIDGED		"bridged"
#define NEXT_INCARNATION	0x2222
#define DAEMON_BUFFER	16384
#define MAX_WAIT_MS	5000

struct file;
struct socket;

/* The socket needs a file, because netlink checks permissions against the file's opener. */
struct daemon {
	struct file *file;
	struct socket *sock;
	u64 cookie;
	u64 seq;		/* sequence number of the last request */
	int last_cmd;		/* command of the last request */
	u8 data[VCS_USERBRIDGE_DATA_MAX];
	u32 len;		/* length of @data */
	bool suspended;
	u64 generation;		/* from the last CLAIM or GET reply */
	u32 nr_members, state_len;
	bool out_of_order;	/* a sequence number did not increase */
	u32 nr_requests, nr_dumped, overruns;
	u32 owner, pending;	/* these and @grace_left_ms are from the last GET reply */
	u64 grace_left_ms;
	u64 attrs[VCS_UB_A_MAX + 1];	/* first 8 bytes of each attribute; 1 for a flag */
	char extack[128];	/* text of the last extended ack */
};

extern struct vcs_cluster *bridged;
extern struct daemon one, two;
extern struct sk_buff *daemon_out;	/* the message under construction */

int world_init(struct kunit *test);
void world_exit(struct kunit *test);
void world_join(struct kunit *test, const char *options);
/* Form a quorate cluster of the local node alone. Daemon "one" owns the cluster. */
void world_become_member(struct kunit *test, u32 deadline_ms);
/* Submit an agreed message from the local node, for the daemon to deliver. */
int world_submit(u8 number);
u64 world_incarnation(void);

void daemon_open(struct kunit *test, struct daemon *d);
void daemon_open_at_port(struct kunit *test, struct daemon *d, u32 portid);
u32 daemon_port(struct kunit *test, struct daemon *d);
void daemon_close(struct daemon *d);

void daemon_begin_cmd(struct daemon *d, int cmd);
void daemon_put_u64(int attr, u64 value);
void daemon_put_view_id(u64 generation);
void daemon_put_member(u32 nodeid, u64 incarnation, u64 joined);
void daemon_begin_view(struct daemon *d, u64 generation);
/* Send the message under construction. Return the error code of the reply. */
int daemon_send(struct daemon *d);

/* These build and send a complete command, and return the error code of the reply. */
int daemon_claim(struct daemon *d, u32 deadline_ms);
/*
 * Send a view that contains the local node. Unless @node2_joined is 0, the view also contains node
 * 2, which joined in generation @node2_joined.
 */
int daemon_send_view(struct daemon *d, u64 generation, u64 node2_joined);
int daemon_send_quorate(struct daemon *d, int cmd, u64 generation, bool quorate);
int daemon_send_cmd(struct daemon *d, int cmd);
int daemon_send_get(struct daemon *d);
/* Return the number of bridged clusters. */
u32 daemon_count_clusters(struct daemon *d);
/* Deliver the message of the last SUBMIT. */
int daemon_deliver(struct daemon *d, u64 generation, u64 position);

/* Read everything from the socket, and record the last request. */
void daemon_drain(struct daemon *d);
void daemon_await_request(struct kunit *test, struct daemon *d, int cmd);
/* Retry CLAIM until the provider's join() has returned, then wait for the JOIN request. */
void daemon_await_claim(struct kunit *test, struct daemon *d, u32 deadline_ms);

#endif /* _VCS_TEST_UB_WORLD_H */
