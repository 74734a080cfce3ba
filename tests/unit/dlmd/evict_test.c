// SPDX-License-Identifier: GPL-2.0-only
/* Tests which of three nodes is fenced when the DLM port is blocked. The core is simulated. */
#include <libvcs.h>
#include <stdlib.h>
#include "vcs-dlmd/evict.h"
#include "vcs-dlmd/errors.h"
#include "test.h"

#define NODES	3

struct vcs_message {
	uint32_t nodeid;	/* also used as the node's incarnation */
};

static uint32_t quorum, fenced, votes_of_first = 1;
static uint64_t lossy;

void fatal_error(const char *ls_name, const char *reason)
{
	fail_msg("unexpected fatal error: %s", reason);
	abort();
}

int vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	return 0;
}

const struct vcs_error *vcs_client_error(const struct vcs_client *client)
{
	return NULL;
}

void vcs_client_begin(struct vcs_client *client, enum vcs_cmd cmd)
{
}

void vcs_client_put_string(struct vcs_client *client, enum vcs_attr attr, const char *value)
{
}

/* Records node @value as fenced, because only fence requests contain a node ID. */
void vcs_client_put_u32(struct vcs_client *client, enum vcs_attr attr, uint32_t value)
{
	assert_int_equal(attr, VCS_A_NODEID);
	fenced |= 1 << value;
}

void vcs_client_put_u64(struct vcs_client *client, enum vcs_attr attr, uint64_t value)
{
	vcs_client_put_u32(client, attr == VCS_A_INCARNATION ? VCS_A_NODEID : attr, value);
}

int vcs_client_call(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	if (fn)
		fn(NULL, arg);
	return 0;
}

int vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	struct vcs_message node;

	for (node.nodeid = 1; node.nodeid <= NODES; node.nodeid++)
		fn(&node, arg);
	return 0;
}

uint32_t vcs_message_u32(const struct vcs_message *message, enum vcs_attr attr)
{
	if (attr == VCS_A_NODE_STATE)
		return VCS_NODE_MEMBER;
	if (attr == VCS_A_VOTES && message->nodeid == 1)
		return votes_of_first;
	return attr == VCS_A_QUORUM ? quorum : 1;
}

uint64_t vcs_message_u64(const struct vcs_message *message, enum vcs_attr attr)
{
	assert_int_equal(attr, VCS_A_INCARNATION);
	return message->nodeid;
}

struct sockaddr_storage vcs_message_address(const struct vcs_message *message, enum vcs_attr attr)
{
	return (struct sockaddr_storage){ 0 };
}

static const struct link nodes[NODES] = {
	{ .incarnation = 1, .nodeid = 1 },
	{ .incarnation = 2, .nodeid = 2 },
	{ .incarnation = 3, .nodeid = 3 },
};

/* Runs the eviction on every node. Returns the bitmap of the fenced node IDs. */
static uint32_t run_eviction_on_all_nodes(const uint64_t *broken, const uint64_t *expired)
{
	size_t local;

	fenced = 0;
	for (local = 0; local < NODES; local++)
		evict_partitioned_nodes(nodes, NODES, local, broken, expired, 0, lossy);
	return fenced;
}

static void test_node_is_evicted_only_if_quorum_remains(void **state)
{
	static const uint64_t third[NODES] = { 4, 4, 3 };

	quorum = 2;
	assert_int_equal(run_eviction_on_all_nodes(third, third), 1 << 3);
	quorum = 3;
	assert_int_equal(run_eviction_on_all_nodes(third, third), 0);
}

static void test_no_node_is_evicted_if_all_links_are_broken(void **state)
{
	static const uint64_t all[NODES] = { 6, 5, 3 }, first[NODES] = { 2 };

	quorum = 2;
	assert_int_equal(run_eviction_on_all_nodes(all, first), 0);
}

static void test_deadlocked_node_is_evicted_only_if_quorum_remains(void **state)
{
	fenced = 0;
	quorum = 3;
	evict_deadlocked_node(nodes, NODES, 0, 2);
	evict_deadlocked_node(nodes, 1, 0, 0);
	assert_int_equal(fenced, 0);
	quorum = 2;
	evict_deadlocked_node(nodes, NODES, 0, 2);
	assert_int_equal(fenced, 1 << 3);
}

static void test_peers_of_a_node_with_packet_loss_are_not_evicted(void **state)
{
	static const uint64_t first[NODES] = { 6, 1, 1 };

	votes_of_first = 3;
	quorum = 3;
	assert_int_equal(run_eviction_on_all_nodes(first, first), 1 << 2 | 1 << 3);
	lossy = 7;
	assert_int_equal(run_eviction_on_all_nodes(first, first), 0);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_node_is_evicted_only_if_quorum_remains),
		cmocka_unit_test(test_no_node_is_evicted_if_all_links_are_broken),
		cmocka_unit_test(test_deadlocked_node_is_evicted_only_if_quorum_remains),
		cmocka_unit_test(test_peers_of_a_node_with_packet_loss_are_not_evicted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
