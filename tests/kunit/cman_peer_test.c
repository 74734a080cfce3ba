// SPDX-License-Identifier: GPL-2.0-only
/* Peer verification: probes and their replies, in particular under a flood of replayed packets. */
#include <linux/delay.h>
#include <linux/in.h>
#include <linux/mm.h>

#include "cman_plugin/proto/members.h"
#include "cman_plugin/engine.h"
#include "cman_plugin/send.h"
#include "cman_plugin/addr.h"
#include "suite.h"

#define FLOOD_COUNT	10000
#define LOCAL_IP	0x0a000001
#define PEER_IP		0x0a000002
#define OTHER_IP	0x0a010000

/* The probes and replies that the node has sent: counts by destination, and the last packet. */
static struct {
	u32 to_peer, to_others;
	struct cman_link link;
} tx;

void cman_tx_link_locked(struct cman_engine *engine, const union cman_addr *addr,
			 const struct cman_link *link)
{
	if (addr->in.sin_addr.s_addr == htonl(PEER_IP))
		tx.to_peer++;
	else
		tx.to_others++;
	tx.link = *link;
}

void cman_tx_resend_hello_locked(struct cman_engine *engine, cman_set nodes)
{
}

u32 cman_node_index(const struct cman_nodelist *nodes, u32 nodeid)
{
	return 0;
}

u64 cman_member_incarnation(const struct cman_sm *sm, u32 nodeid)
{
	return 0;
}

static union cman_addr ipv4_addr(u32 ip)
{
	return (union cman_addr){
		.in = { .sin_family = AF_INET, .sin_port = htons(5440),
			.sin_addr.s_addr = htonl(ip) },
	};
}

static int peer_test_init(struct kunit *test)
{
	struct cman_engine *engine = kvzalloc(sizeof(*engine), GFP_KERNEL);

	if (!engine)
		return -ENOMEM;
	test->priv = engine;
	engine->config.nodeid = 1;
	engine->incarnation = 77;
	engine->remotes[0].conf_addr = ipv4_addr(PEER_IP);
	memset(&tx, 0, sizeof(tx));
	return 0;
}

static void peer_test_exit(struct kunit *test)
{
	kvfree(test->priv);
}

/* Receive a packet from @ip that claims to be from an unverified incarnation of node 2. */
static void receive_unverified(struct cman_engine *engine, u64 incarnation, u32 ip)
{
	union cman_addr from = ipv4_addr(ip);
	struct cman_packet packet = {
		.from = &from,
		.outer = { .nodeid = 2, .incarnation = incarnation },
	};

	cman_remote_probe_locked(engine, &packet);
}

/* A flood from other addresses must not keep the real peer from being probed. */
static void probes_are_rate_limited_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < FLOOD_COUNT; i++)
		receive_unverified(engine, 5, OTHER_IP + i);
	KUNIT_EXPECT_LT(test, tx.to_peer, FLOOD_COUNT / 2);
	KUNIT_EXPECT_LT(test, tx.to_others, FLOOD_COUNT / 2);
	receive_unverified(engine, 6, PEER_IP);
	KUNIT_EXPECT_EQ(test, tx.link.incarnation, 6);
	/* The peer's next heartbeat causes another probe. */
	tx.link.incarnation = 0;
	usleep_range(10000, 20000);
	receive_unverified(engine, 6, PEER_IP);
	KUNIT_EXPECT_EQ(test, tx.link.incarnation, 6);
}

static enum cman_drop receive_link(struct cman_engine *engine, const struct cman_link *link,
				   u64 incarnation)
{
	union cman_addr from = ipv4_addr(PEER_IP), to = ipv4_addr(LOCAL_IP);
	u8 data[CMAN_LINK_LEN];
	struct cman_packet packet = {
		.from = &from, .to = &to, .data = data, .len = sizeof(data),
		.outer = { .nodeid = 2, .incarnation = incarnation, .seq = 1 },
	};

	cman_link_encode(link, data);
	return cman_remote_recv_probe_locked(engine, &packet);
}

static enum cman_drop receive_probe(struct cman_engine *engine, u64 mac)
{
	struct cman_link link = { .type = CMAN_LINK_PROBE, .incarnation = 77, .mac = mac };

	return receive_link(engine, &link, 5);
}

static void replies_are_rate_limited_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < FLOOD_COUNT; i++)
		receive_probe(engine, 1);
	KUNIT_EXPECT_LT(test, tx.to_peer, FLOOD_COUNT / 2);
	KUNIT_EXPECT_EQ(test, receive_probe(engine, 2), CMAN_DROP_NONE);
	KUNIT_EXPECT_EQ(test, tx.link.type, CMAN_LINK_PROBE_REPLY);
}

/* A probe for another incarnation or another address was replayed or forwarded. */
static void misdirected_probe_test(struct kunit *test)
{
	struct cman_link link = { .type = CMAN_LINK_PROBE, .incarnation = 76 };
	union cman_addr elsewhere = ipv4_addr(OTHER_IP);

	KUNIT_EXPECT_EQ(test, receive_link(test->priv, &link, 5), CMAN_DROP_STALE);
	link.incarnation = 77;
	cman_addr_to_wire(&link.addr, &elsewhere);
	KUNIT_EXPECT_EQ(test, receive_link(test->priv, &link, 5), CMAN_DROP_STATE);
}

/* Only a timely reply to this node's own probe proves that a peer is alive. */
static void replayed_reply_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_link reply;

	engine->config.heartbeat_ms = 1000;
	engine->config.dead_threshold = 10;
	receive_unverified(engine, 5, PEER_IP);
	reply = tx.link;
	reply.type = CMAN_LINK_PROBE_REPLY;
	KUNIT_EXPECT_EQ(test, receive_link(engine, &reply, 6), CMAN_DROP_STALE);
	reply.mac++;
	KUNIT_EXPECT_EQ(test, receive_link(engine, &reply, 5), CMAN_DROP_STALE);
	reply.mac--;
	KUNIT_EXPECT_EQ(test, receive_link(engine, &reply, 5), CMAN_DROP_NONE);
	engine->config.heartbeat_ms = 1;
	usleep_range(10000, 20000);
	KUNIT_EXPECT_EQ(test, receive_link(engine, &reply, 5), CMAN_DROP_STALE);
}

static struct kunit_case cman_peer_cases[] = {
	KUNIT_CASE(probes_are_rate_limited_test),
	KUNIT_CASE(replies_are_rate_limited_test),
	KUNIT_CASE(misdirected_probe_test),
	KUNIT_CASE(replayed_reply_test),
	{ }
};

VCS_TEST_SUITE(cman_peer, cman_peer_cases, .init = peer_test_init, .exit = peer_test_exit);
