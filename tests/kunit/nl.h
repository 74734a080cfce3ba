/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A client of the "vcs" netlink family for KUnit suites: requests, dumps and multicast groups. The
 * last message stays readable until the next one is received.
 */
#ifndef _VCS_TEST_NL_H
#define _VCS_TEST_NL_H

#include <linux/skbuff.h>
#include <net/netlink.h>
#include <linux/vcs.h>

struct kunit;
struct file;
struct socket;

struct nl {
	struct file *file;	/* carries the credentials of the opener */
	struct socket *sock;
	u8 *buffer;
	struct sk_buff *out;	/* a request under construction */
	int family;
	u32 events, fence;	/* multicast group IDs */
	struct nlattr *attrs[VCS_A_MAX + 1];	/* attributes of the last message */
	int error;
	char extack[128];	/* text of the last extended ACK */
};

typedef void (*nl_fn)(struct nl *nl, void *data);

void nl_open(struct kunit *test, struct nl *nl);
void nl_close(struct nl *nl);
/* Joins or leaves a multicast group. */
void nl_subscribe(struct kunit *test, struct nl *nl, u32 group, bool enable);
/* Begins a request. @cluster is optional. */
void nl_begin(struct nl *nl, int cmd, int flags, const char *cluster);
/* Sends the request and calls @fn for each reply. Returns 0 or a negative errno. */
int nl_call(struct nl *nl, nl_fn fn, void *data);
/* Receives one multicast message. Returns its command, or a negative errno. */
int nl_recv_multicast(struct nl *nl);

#endif /* _VCS_TEST_NL_H */
