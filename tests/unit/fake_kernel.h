/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A fake kernel behind the netlink sockets of libvcs. It captures the requests, and returns the
 * packets that the test has queued. Queries to the genetlink controller are handled automatically.
 * A test that links this file must wrap send() and recvfrom().
 */
#ifndef TESTS_FAKE_KERNEL_H
#define TESTS_FAKE_KERNEL_H

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FAKE_FAMILY	77
#define FAKE_GROUP	16	/* a multicast group that exists in every kernel */
#define FAKE_COOKIE	0x1122334455667788ULL

/* Discards the queued packets, the counters and the responder. */
void fake_reset(void);
/* Sets the ID of the netlink family; 0 unregisters the family. */
void fake_set_family(int id);

/* The last packet that the code under test has sent, and the number of packets sent. */
const struct nlmsghdr *fake_sent(void);
int fake_sent_cmd(void);
struct nlattr *fake_sent_attr(int type);
unsigned int fake_nr_sent(void);
/* The number of family lookups by name. In a real kernel, such a lookup autoloads the module. */
unsigned int fake_nr_loads(void);

/* Sets a function that is called after each request to queue the reply. @fn may be NULL. */
void fake_set_responder(void (*fn)(void));

/*
 * Each fake_push*() call queues one packet for recvfrom(). A reply's sequence number is filled in
 * when the reply is received, from the most recent request.
 */
struct nl_msg *fake_msg(int cmd, bool is_reply);
void fake_push(struct nl_msg *msg);		/* frees @msg */
void fake_push_from(struct nl_msg *msg, uint32_t portid);
void fake_push_error(int err, const char *text, int offset);
/* @last selects the request: 1 is the most recent request, 2 the one before it. */
void fake_push_error_of(unsigned int last, int err, const char *text,
			int offset);
void fake_push_done(void);
void fake_push_errno(int err);			/* makes recvfrom() fail */

/*
 * For use in a responder. Accepts a listener's registration, and then sends the listener an ENDED
 * callback with @error. Returns false and queues no reply if the last request is not a listener
 * command.
 */
bool fake_reply_with_rejection(int error);

#endif
