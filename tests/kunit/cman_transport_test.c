// SPDX-License-Identifier: GPL-2.0-only
/* Tests the UDP transport: its sockets, and the buffer pool that it uses under memory pressure. */
#include <linux/completion.h>
#include <linux/inet.h>
#include <linux/slab.h>
#include <net/net_namespace.h>

#include "cman_plugin/transport.h"
#include "suite.h"

#define TEST_PORT 45440

struct transport_test {
	struct cman_transport transport;
	struct cman_join_opts join;
	bool started;
	struct completion received;
	__be32 source;		/* source address of the received packet */
};

static int transport_init(struct kunit *test)
{
	struct transport_test *w = test_alloc(test, sizeof(*w));
	int err;

	test->priv = w;
	w->join.port = TEST_PORT;
	err = cman_transport_init();
	w->started = !err;
	return err;
}

static void transport_exit(struct kunit *test)
{
	struct transport_test *w = test->priv;

	if (!w || !w->started)
		return;
	cman_transport_close(&w->transport);
	cman_transport_exit();
}

static void open_transport(struct kunit *test, u32 nr_peers)
{
	struct transport_test *w = test->priv;
	u32 i;

	for (i = 0; i < nr_peers; i++)
		w->join.peers[i].addr[0].sa.sa_family = AF_INET;
	w->join.nr_peers = nr_peers;
	KUNIT_ASSERT_EQ(test, cman_transport_open(&w->transport, &init_net, &w->join), 0);
}

/* Returns the number of buffers that the pool provided. */
static u32 drain_pool(struct cman_transport *transport, bool heartbeat)
{
	struct sk_buff *skb;
	u32 nr = 0;

	while ((skb = cman_transport_pool_get(transport, heartbeat))) {
		kfree_skb(skb);
		nr++;
	}
	return nr;
}

/* Buffers for heartbeats to 63 peers remain after other packets have drained the pool. */
static void pool_reserves_buffers_for_heartbeats_test(struct kunit *test)
{
	struct transport_test *w = test->priv;
	u32 nr;

	open_transport(test, CMAN_NODES_MAX);
	nr = drain_pool(&w->transport, false);
	KUNIT_EXPECT_GE(test, nr, CMAN_NODES_MAX);
	nr = drain_pool(&w->transport, true);
	KUNIT_EXPECT_GE(test, nr, 2 * CMAN_NODES_MAX);
	cman_transport_refill_pool(&w->transport);
	KUNIT_EXPECT_FALSE(test, cman_transport_pool_needs_refill(&w->transport));
}

/* The pool needs a refill when it has supplied more buffers than one heartbeat round uses. */
static void pool_needs_refill_after_one_heartbeat_round_test(struct kunit *test)
{
	struct transport_test *w = test->priv;
	u32 i;

	open_transport(test, 5);
	KUNIT_EXPECT_FALSE(test, cman_transport_pool_needs_refill(&w->transport));
	for (i = 0; i < 5; i++)
		kfree_skb(cman_transport_pool_get(&w->transport, true));
	KUNIT_EXPECT_FALSE(test, cman_transport_pool_needs_refill(&w->transport));
	kfree_skb(cman_transport_pool_get(&w->transport, true));
	KUNIT_EXPECT_TRUE(test, cman_transport_pool_needs_refill(&w->transport));
}

static void open_fails_if_port_is_in_use_test(struct kunit *test)
{
	struct transport_test *w = test->priv;
	struct cman_transport other = { };

	open_transport(test, 1);
	KUNIT_EXPECT_EQ(test, cman_transport_open(&other, &init_net, &w->join), -EADDRINUSE);
	cman_transport_close(&other);
}

/* Context: softirq. */
static void record_source_address(struct cman_transport *transport,
				  const union cman_addr *from, const union cman_addr *to,
				  u8 *data, size_t len)
{
	struct transport_test *w = container_of(transport, struct transport_test, transport);

	w->source = from->in.sin_addr.s_addr;
	complete(&w->received);
}

static __be32 send_and_get_source_address(struct kunit *test, const char *own_addr)
{
	struct transport_test *w = test->priv;
	union cman_addr to = { .in = {
		.sin_family = AF_INET,
		.sin_port = htons(TEST_PORT),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	} };
	struct cman_path path = { };
	struct sk_buff *skb;

	memset(&w->transport, 0, sizeof(w->transport));
	init_completion(&w->received);
	w->join.nodeid = 1;
	w->join.peers[0].nodeid = 1;
	w->join.peers[0].addr[0].in.sin_addr.s_addr = in_aton(own_addr);
	w->transport.receive = record_source_address;
	open_transport(test, 1);
	cman_path_set_dest(&path, &to, GFP_KERNEL);
	local_bh_disable();
	skb = cman_transport_alloc_skb(&w->transport, 1, false);
	skb_put_zero(skb, 1);
	KUNIT_EXPECT_EQ(test, cman_transport_send(&w->transport, &path, skb), 0);
	local_bh_enable();
	KUNIT_EXPECT_GT(test, wait_for_completion_timeout(&w->received, HZ), 0);
	cman_path_clear(&path);
	cman_transport_close(&w->transport);
	return w->source;
}

/* Packets are sent from this node's address in the nodelist, if the host has that address. */
static void packets_are_sent_from_nodelist_address_test(struct kunit *test)
{
	KUNIT_EXPECT_EQ(test, send_and_get_source_address(test, "127.0.0.9"), in_aton("127.0.0.9"));
	KUNIT_EXPECT_EQ(test, send_and_get_source_address(test, "192.0.2.1"), in_aton("127.0.0.1"));
}

static struct kunit_case cman_transport_cases[] = {
	KUNIT_CASE(pool_reserves_buffers_for_heartbeats_test),
	KUNIT_CASE(pool_needs_refill_after_one_heartbeat_round_test),
	KUNIT_CASE(open_fails_if_port_is_in_use_test),
	KUNIT_CASE(packets_are_sent_from_nodelist_address_test),
	{ }
};

VCS_TEST_SUITE(cman_transport, cman_transport_cases,
	       .init = transport_init, .exit = transport_exit);
