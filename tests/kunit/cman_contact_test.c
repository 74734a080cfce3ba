// SPDX-License-Identifier: GPL-2.0-only
/* A stranger plays recorded packets as fast as the network takes them: the node answers few. */
#include <linux/delay.h>
#include <linux/in.h>
#include <linux/mm.h>

#include "cman_plugin/proto/members.h"
#include "cman_plugin/engine.h"
#include "cman_plugin/send.h"
#include "cman_plugin/addr.h"
#include "suite.h"

#define MANY	10000
#define HERE	0x0a000001
#define PEER	0x0a000002
#define OTHERS	0x0a010000

/* The questions and answers that the node has sent: how many to whom, and the last one. */
static struct {
	u32 to_peer, to_others;
	struct cman_link link;
} said;

void cman_tx_link_locked(struct cman_engine *engine, const union cman_addr *addr,
			 const struct cman_link *link)
{
	if (addr->in.sin_addr.s_addr == htonl(PEER))
		said.to_peer++;
	else
		said.to_others++;
	said.link = *link;
}

void cman_tx_resend_hello_locked(struct cman_engine *engine, cman_set nodes)
{
}

u32 cman_index(const struct cman_nodelist *nodes, u32 nodeid)
{
	return 0;
}

u64 cman_member_incarnation(const struct cman_sm *sm, u32 nodeid)
{
	return 0;
}

static union cman_addr address(u32 ip)
{
	return (union cman_addr){
		.in = { .sin_family = AF_INET, .sin_port = htons(5440),
			.sin_addr.s_addr = htonl(ip) },
	};
}

static int contact_init(struct kunit *test)
{
	struct cman_engine *engine = kvzalloc(sizeof(*engine), GFP_KERNEL);

	if (!engine)
		return -ENOMEM;
	test->priv = engine;
	engine->config.nodeid = 1;
	engine->incarnation = 77;
	engine->remotes[0].conf_addr = address(PEER);
	memset(&said, 0, sizeof(said));
	return 0;
}

static void contact_exit(struct kunit *test)
{
	kvfree(test->priv);
}

/* A packet of node 2, which is not known to be there, comes from this address. */
static void hear(struct cman_engine *engine, u64 incarnation, u32 ip)
{
	union cman_addr from = address(ip);
	struct cman_packet packet = {
		.from = &from,
		.outer = { .nodeid = 2, .incarnation = incarnation },
	};

	cman_remote_probe_locked(engine, &packet);
}

/* The node itself is asked all the same, wherever the others seem to come from. */
static void recordings_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < MANY; i++)
		hear(engine, 5, OTHERS + i);
	KUNIT_EXPECT_LT(test, said.to_peer, MANY / 2);
	KUNIT_EXPECT_LT(test, said.to_others, MANY / 2);
	hear(engine, 6, PEER);
	KUNIT_EXPECT_EQ(test, said.link.incarnation, 6);
	/* With the next heartbeat. */
	said.link.incarnation = 0;
	usleep_range(10000, 20000);
	hear(engine, 6, PEER);
	KUNIT_EXPECT_EQ(test, said.link.incarnation, 6);
}

static enum cman_drop receive_link(struct cman_engine *engine, const struct cman_link *link,
				   u64 incarnation)
{
	union cman_addr from = address(PEER), to = address(HERE);
	u8 data[CMAN_LINK_LEN];
	struct cman_packet packet = {
		.from = &from, .to = &to, .data = data, .len = sizeof(data),
		.outer = { .nodeid = 2, .incarnation = incarnation, .seq = 1 },
	};

	cman_link_encode(link, data);
	return cman_remote_recv_link_locked(engine, &packet);
}

static enum cman_drop be_asked(struct cman_engine *engine, u64 mac)
{
	struct cman_link link = { .type = CMAN_LINK_PROBE, .incarnation = 77, .mac = mac };

	return receive_link(engine, &link, 5);
}

static void recorded_question_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	u32 i;

	for (i = 0; i < MANY; i++)
		be_asked(engine, 1);
	KUNIT_EXPECT_LT(test, said.to_peer, MANY / 2);
	KUNIT_EXPECT_EQ(test, be_asked(engine, 2), CMAN_DROP_NONE);
	KUNIT_EXPECT_EQ(test, said.link.type, CMAN_LINK_PROBE_REPLY);
}

/* A question for another incarnation or another address was replayed or forwarded. */
static void misdirected_question_test(struct kunit *test)
{
	struct cman_link link = { .type = CMAN_LINK_PROBE, .incarnation = 76 };
	union cman_addr elsewhere = address(OTHERS);

	KUNIT_EXPECT_EQ(test, receive_link(test->priv, &link, 5), CMAN_DROP_STALE);
	link.incarnation = 77;
	cman_addr_to_wire(&link.addr, &elsewhere);
	KUNIT_EXPECT_EQ(test, receive_link(test->priv, &link, 5), CMAN_DROP_STATE);
}

/* Only a prompt answer to this node's own question proves that a peer is alive. */
static void replayed_answer_test(struct kunit *test)
{
	struct cman_engine *engine = test->priv;
	struct cman_link answer;

	engine->config.heartbeat_ms = 1000;
	engine->config.dead_threshold = 10;
	hear(engine, 5, PEER);
	answer = said.link;
	answer.type = CMAN_LINK_PROBE_REPLY;
	KUNIT_EXPECT_EQ(test, receive_link(engine, &answer, 6), CMAN_DROP_STALE);
	answer.mac++;
	KUNIT_EXPECT_EQ(test, receive_link(engine, &answer, 5), CMAN_DROP_STALE);
	answer.mac--;
	KUNIT_EXPECT_EQ(test, receive_link(engine, &answer, 5), CMAN_DROP_NONE);
	engine->config.heartbeat_ms = 1;
	usleep_range(10000, 20000);
	KUNIT_EXPECT_EQ(test, receive_link(engine, &answer, 5), CMAN_DROP_STALE);
}

static struct kunit_case cman_contact_cases[] = {
	KUNIT_CASE(recordings_test),
	KUNIT_CASE(recorded_question_test),
	KUNIT_CASE(misdirected_question_test),
	KUNIT_CASE(replayed_answer_test),
	{ }
};

VCS_TEST_SUITE(cman_contact, cman_contact_cases, .init = contact_init, .exit = contact_exit);
