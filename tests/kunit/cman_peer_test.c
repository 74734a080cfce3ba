// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests peer verification: probes and their replies, in particular under a flood of replayed
 * packets.
 */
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

/* Records the probes and replies that were sent: counts by destination, and the last packet. */
static struct {
	u32 to_peer, to_others, on_all_links;
	struct cman_ctl ctl;
} tx;

void cman_tx_queue_ctl_to_node_locked(struct cman_engine *engine, u32 index,
				      const struct cman_ctl *ctl)
{
	tx.to_peer++;
	tx.on_all_links++;
	tx.ctl = *ctl;
}

void cman_tx_queue_ctl_to_addr_locked(struct cman_engine *engine, const union cman_addr *addr,
				      const struct cman_ctl *ctl)
{
	if (addr->in.sin_addr.s_addr == htonl(PEER_IP))
		tx.to_peer++;
	else
		tx.to_others++;
	tx.ctl = *ctl;
}

void cman_tx_requeue_hello_locked(struct cman_engine *engine, cman_set nodes)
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
	engine->sm = test_alloc(test, sizeof(*engine->sm));
	engine->sm->self = 1;
	engine->config.nodeid = 1;
	engine->incarnation = 77;
	engine->remotes[0].links[0].addr = ipv4_addr(PEER_IP);
	memset(&tx, 0, sizeof(tx));
	return 0;
}

static void peer_test_exit(struct kunit *test)
{
	kvfree(test->priv);
}

/* Receive a packet from @ip that claims to be from an unverified incarnation of node 2. */
static void receive_unverified_packet(struct cman_engine *engine, u64 incarnation, u32 ip)
{
	union cman_addr from = ipv4_addr(ip);
	struct cman_packet packet = {
		.from = &from,
		.outer = { .nodeid = 2, .incarnation = incarnation },
	};

	cman_remote_queue_probes_locked(engine, &packet);
}

/* A flood from other addresses must not keep the real peer from being probed. */
static void probes_are_rate_limited_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < FLOOD_COUNT; i++)
		receive_unverified_packet(engine, 5, OTHER_IP + i);
	KUNIT_EXPECT_LT(test, tx.to_peer, FLOOD_COUNT / 2);
	KUNIT_EXPECT_LT(test, tx.to_others, FLOOD_COUNT / 2);
	receive_unverified_packet(engine, 6, PEER_IP);
	KUNIT_EXPECT_EQ(test, tx.ctl.incarnation, 6);
	/* The peer's next heartbeat causes another probe. */
	tx.ctl.incarnation = 0;
	usleep_range(10000, 20000);
	receive_unverified_packet(engine, 6, PEER_IP);
	KUNIT_EXPECT_EQ(test, tx.ctl.incarnation, 6);
}

static enum cman_drop receive_control_packet(struct cman_engine *engine, const struct cman_ctl *ctl,
					     u64 incarnation)
{
	union cman_addr from = ipv4_addr(PEER_IP), to = ipv4_addr(LOCAL_IP);
	u8 data[CMAN_CTL_LEN];
	struct cman_packet packet = {
		.from = &from, .to = &to, .data = data, .len = sizeof(data),
		.outer = { .nodeid = 2, .incarnation = incarnation, .seq = 1 },
	};

	cman_control_msg_encode(ctl, data);
	return cman_remote_recv_probe_locked(engine, &packet);
}

static enum cman_drop receive_probe(struct cman_engine *engine, u64 mac)
{
	struct cman_ctl ctl = { .type = CMAN_CTL_PROBE, .incarnation = 77, .mac = mac };

	return receive_control_packet(engine, &ctl, 5);
}

static void probe_replies_are_rate_limited_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < FLOOD_COUNT; i++)
		receive_probe(engine, 1);
	KUNIT_EXPECT_LT(test, tx.to_peer, FLOOD_COUNT / 2);
	KUNIT_EXPECT_EQ(test, receive_probe(engine, 2), CMAN_DROP_NONE);
	KUNIT_EXPECT_EQ(test, tx.ctl.type, CMAN_CTL_PROBE_REPLY);
}

/* A probe for another incarnation or address is dropped: such a probe was replayed or forwarded. */
static void misdirected_probe_is_dropped_test(struct kunit *test)
{
	struct cman_ctl ctl = { .type = CMAN_CTL_PROBE, .incarnation = 76 };
	union cman_addr elsewhere = ipv4_addr(OTHER_IP);

	KUNIT_EXPECT_EQ(test, receive_control_packet(test->priv, &ctl, 5), CMAN_DROP_STALE);
	ctl.incarnation = 77;
	cman_addr_to_wire(&ctl.addr, &elsewhere);
	KUNIT_EXPECT_EQ(test, receive_control_packet(test->priv, &ctl, 5), CMAN_DROP_STATE);
}

/*
 * A probe that names this node's address on link 1 must be dropped. The sender's nodelist lacks
 * link 1, so after a reply the sender would use that address for link 0.
 */
static void probe_for_link1_address_is_dropped_test(struct kunit *test)
{
	struct cman_ctl ctl = { .type = CMAN_CTL_PROBE, .incarnation = 77 };
	union cman_addr local = ipv4_addr(LOCAL_IP);
	struct cman_engine *engine = test->priv;

	cman_addr_to_wire(&ctl.addr, &local);
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &ctl, 5), CMAN_DROP_NONE);
	engine->remotes[engine->sm->self].links[1].addr = local;
	ctl.mac++;
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &ctl, 5), CMAN_DROP_STATE);
	/* Link 1 has been removed from the nodelist, but the host still has its address. */
	engine->remotes[engine->sm->self].links[1] = (struct cman_link){ .prev_addr = local };
	ctl.mac++;
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &ctl, 5), CMAN_DROP_STATE);
}

/* Probes and replies use all links, because the incoming link may work in one direction only. */
static void probes_use_all_links_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;

	engine->remotes[0].links[1].addr = ipv4_addr(OTHER_IP);
	receive_unverified_packet(engine, 5, OTHER_IP);
	KUNIT_EXPECT_EQ(test, tx.on_all_links, 1);
	receive_probe(engine, 1);
	KUNIT_EXPECT_EQ(test, tx.on_all_links, 2);
	KUNIT_EXPECT_EQ(test, tx.to_others, 0);
}

/*
 * A member still uses its old address on link 0, and replies to a probe over link 1. That reply
 * must not replace the verified address of link 0.
 */
static void reply_over_link1_keeps_link0_address_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_remote *remote = &engine->remotes[0];
	union cman_addr old = ipv4_addr(OTHER_IP);
	struct cman_ctl reply;

	engine->detection_ms = 10000;
	remote->links[0].addr = ipv4_addr(OTHER_IP + 1);
	remote->links[1].addr = ipv4_addr(PEER_IP);
	remote->replay.senders[0].incarnation = 5;
	remote->verified[0].addr = old;
	receive_unverified_packet(engine, 5, PEER_IP);
	reply = tx.ctl;
	reply.type = CMAN_CTL_PROBE_REPLY;
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &reply, 5), CMAN_DROP_NONE);
	KUNIT_EXPECT_TRUE(test, cman_addr_equal(&remote->verified[0].addr, &old));
}

static void only_listed_or_verified_source_is_known_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	union cman_addr from = ipv4_addr(PEER_IP);
	struct cman_packet packet = { .from = &from, .outer.incarnation = 5 };

	KUNIT_EXPECT_TRUE(test, cman_remote_source_is_known_locked(engine, &packet));
	from = ipv4_addr(OTHER_IP);
	KUNIT_EXPECT_FALSE(test, cman_remote_source_is_known_locked(engine, &packet));
	engine->remotes[0].replay.senders[0].incarnation = 5;
	engine->remotes[0].verified[0].addr = from;
	KUNIT_EXPECT_TRUE(test, cman_remote_source_is_known_locked(engine, &packet));
	packet.outer.incarnation = 6;
	KUNIT_EXPECT_FALSE(test, cman_remote_source_is_known_locked(engine, &packet));
}

static void duplicate_packet_triggers_probe_if_link_is_down_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	union cman_addr from = ipv4_addr(OTHER_IP);
	struct cman_packet packet = { .from = &from, .outer = { .nodeid = 2, .incarnation = 5 } };

	cman_remote_recv_duplicate_locked(engine, &packet);
	KUNIT_EXPECT_EQ(test, tx.to_others, 0);
	engine->remotes[0].links[0].health.state = VCS_LINK_DOWN;
	cman_remote_recv_duplicate_locked(engine, &packet);
	KUNIT_EXPECT_EQ(test, tx.to_others, 1);
}

/* Only a timely reply to this node's own probe proves that a peer is alive. */
static void replayed_probe_reply_is_dropped_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_ctl reply;

	engine->detection_ms = 10000;
	receive_unverified_packet(engine, 5, PEER_IP);
	reply = tx.ctl;
	reply.type = CMAN_CTL_PROBE_REPLY;
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &reply, 6), CMAN_DROP_STALE);
	reply.mac++;
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &reply, 5), CMAN_DROP_STALE);
	reply.mac--;
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &reply, 5), CMAN_DROP_NONE);
	engine->detection_ms = 10;
	usleep_range(10000, 20000);
	KUNIT_EXPECT_EQ(test, receive_control_packet(engine, &reply, 5), CMAN_DROP_STALE);
}

static struct kunit_case cman_peer_cases[] = {
	KUNIT_CASE(probes_are_rate_limited_test),
	KUNIT_CASE(probe_replies_are_rate_limited_test),
	KUNIT_CASE(misdirected_probe_is_dropped_test),
	KUNIT_CASE(probe_for_link1_address_is_dropped_test),
	KUNIT_CASE(probes_use_all_links_test),
	KUNIT_CASE(reply_over_link1_keeps_link0_address_test),
	KUNIT_CASE(only_listed_or_verified_source_is_known_test),
	KUNIT_CASE(duplicate_packet_triggers_probe_if_link_is_down_test),
	KUNIT_CASE(replayed_probe_reply_is_dropped_test),
	{ }
};

VCS_TEST_SUITE(cman_peer, cman_peer_cases, .init = peer_test_init, .exit = peer_test_exit);
