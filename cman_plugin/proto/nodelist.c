// SPDX-License-Identifier: GPL-2.0-only
/* Validation, digest and encoding of the nodelist, and vote counting. */
#include "../../include/vcs_fnv.h"
#include "nodelist.h"

/* In an encoded node, one byte holds both the node's state and the flags for optional fields. */
#define STATE_MASK		0x07
#define IS_OUTDATED		0x08
/* The flag that indicates an address for @link, which must be 1, 2 or 3. */
#define HAS_LINK(link)		(0x08 << (link))
#define HAS_REMOVAL_NOTICE	0x80
/* The next byte holds the old state, and above it the witness state. */
#define WITNESS_SHIFT		3

static const u8 ipv4_mapped_prefix[12] = { [10] = 0xff, [11] = 0xff };

bool cman_nodelist_add(struct cman_nodelist *nodes, u32 nodeid, u32 votes)
{
	u32 i = nodes->nr;

	if (i == CMAN_NODES_MAX)
		return false;
	for (; i && nodes->node[i - 1].nodeid > nodeid; i--)
		nodes->node[i] = nodes->node[i - 1];
	nodes->node[i] = (struct cman_node){ .nodeid = nodeid, .votes = votes };
	nodes->nr++;
	return true;
}

static const char *validate_votes_and_state(u32 votes, u8 state)
{
	if (votes > CMAN_VOTES_MAX)
		return "votes: at most 1000 per node";
	if (state > CMAN_NODE_TOMBSTONE || (state != CMAN_NODE_ACTIVE && votes))
		return "votes: must be 0 for a removed node";
	return NULL;
}

static const char *validate_nodelist_entry(const struct cman_nodelist *nodes, u32 i)
{
	const struct cman_node *node = &nodes->node[i];

	if (!node->nodeid)
		return "nodes: node ID 0 is invalid";
	if (cman_node_index(nodes, node->nodeid) != i ||
	    (!nodes->version && i && node->nodeid < node[-1].nodeid))
		return "nodes: duplicate or unsorted node IDs";
	if (!cman_is_joint_config(nodes) && (node->old_votes || node->old_state))
		return "nodes: previous votes and states may be set only in a joint configuration";
	if (node->witness > CMAN_WITNESS_PROVEN)
		return "nodes: unknown witness state";
	return validate_votes_and_state(node->votes, node->state) ?:
	       validate_votes_and_state(node->old_votes, node->old_state);
}

/*
 * Return NULL if @nodes is valid for two_node, otherwise an error message. The old votes of a joint
 * nodelist are ignored.
 */
const char *cman_validate_two_node(const struct cman_nodelist *nodes)
{
	u32 nr = 0, ones = 0, i;

	cman_for_each(i, cman_indexes_below(nodes->nr)) {
		nr += nodes->node[i].state != CMAN_NODE_TOMBSTONE;
		ones += nodes->node[i].votes == 1;
	}
	return nr == 2 && ones == 2 ? NULL :
				      "two_node: requires exactly two nodes with one vote each";
}

const char *cman_nodelist_check(const struct cman_nodelist *nodes)
{
	const char *err;
	u32 i;

	if (!nodes->nr || nodes->nr > CMAN_NODES_MAX)
		return "nodes: 1 to 64 nodes are required";
	cman_for_each(i, cman_indexes_below(nodes->nr)) {
		err = validate_nodelist_entry(nodes, i);
		if (err)
			return err;
	}
	if (nodes->fence_delay_ms > (nodes->two_node ? CMAN_DELAY_MAX_MS : 0))
		return "fence_delay: requires two_node and must not exceed 60 s";
	if (nodes->failure_timeout_ms > VCS_FAILURE_TIMEOUT_MAX_MS)
		return "failure_timeout: must not exceed 60 s";
	if (nodes->two_node)
		return cman_validate_two_node(nodes);
	return cman_sum_votes(nodes, cman_configured_nodes(nodes)) ?
		       NULL :
		       "votes: at least one node must have a vote";
}

/*
 * Return the address of link @i % VCS_LINKS_MAX of node index @i / VCS_LINKS_MAX, or NULL if the
 * link is unused or the node was deleted.
 */
static const struct cman_endpoint *nth_link_addr(const struct cman_nodelist *nodes, u32 i)
{
	const struct cman_node *node = &nodes->node[i / VCS_LINKS_MAX];
	const struct cman_endpoint *addr = &node->addr[i % VCS_LINKS_MAX];

	return node->state != CMAN_NODE_TOMBSTONE && addr->port ? addr : NULL;
}

bool cman_nodelist_has_duplicate_addr(const struct cman_nodelist *nodes)
{
	u32 i, j;

	for (i = 0; i < nodes->nr * VCS_LINKS_MAX; i++)
		for (j = 0; nth_link_addr(nodes, i) && j < i; j++)
			if (nth_link_addr(nodes, j) &&
			    !memcmp(nth_link_addr(nodes, i), nth_link_addr(nodes, j),
				    sizeof(struct cman_endpoint)))
				return true;
	return false;
}

/* Add @value to an FNV digest. The digest only detects misconfiguration and is not secure. */
static u64 digest_add_u64(u64 digest, u64 value)
{
	u8 bytes[sizeof(value)];
	size_t i;

	for (i = 0; i < sizeof(bytes); i++)
		bytes[i] = value >> 8 * i;
	return fnv1a_64(digest, bytes, sizeof(bytes));
}

static u64 digest_add_bytes(u64 digest, const void *data, size_t len)
{
	const u8 *byte = data;

	for (digest = digest_add_u64(digest, len); len; len--)
		digest = digest_add_u64(digest, *byte++);
	return digest;
}

static u64 digest_add_addresses(u64 digest, const struct cman_node *node)
{
	u32 link;

	for (link = 0; link < VCS_LINKS_MAX; link++) {
		const struct cman_endpoint *addr = &node->addr[link];

		if (link && !addr->port)
			continue;
		digest = digest_add_u64(digest, link << 24 | node->state << 16 | addr->port);
		digest = digest_add_u64(digest, get_unaligned_le64(addr->ip));
		digest = digest_add_u64(digest, get_unaligned_le64(addr->ip + 8));
	}
	return digest;
}

static u64 digest_with_version(const struct cman_nodelist *nodes, u64 version, u64 seed)
{
	u64 digest = digest_add_u64(FNV64_BASIS, nodes->nr);
	const struct cman_node *node;

	for (node = nodes->node; node < nodes->node + nodes->nr; node++) {
		digest = digest_add_u64(digest_add_u64(digest, node->nodeid), node->votes);
		/*
		 * Do not hash the addresses in nodelist version 0, where they can differ from host
		 * to host.
		 */
		if (version)
			digest = digest_add_addresses(digest, node);
		if (node->witness)
			digest = digest_add_u64(digest, node->witness);
	}
	if (version) {
		digest = digest_add_u64(digest, version << 1 | nodes->two_node);
		digest = digest_add_bytes(digest, nodes->keys, nodes->nr_keys * VCS_KEY_LEN);
		digest = digest_add_bytes(digest, nodes->user_data, nodes->user_data_len);
	}
	return digest_add_u64(digest, seed + nodes->fence_delay_ms +
				      ((u64)nodes->failure_timeout_ms << 32));
}

u64 cman_nodelist_digest(const struct cman_nodelist *nodes, u64 seed)
{
	return digest_with_version(nodes, nodes->version, seed);
}

/* A digest omits the old votes and states, so the two nodelists differ only in their versions. */
u64 cman_final_nodelist_digest(const struct cman_nodelist *joint)
{
	return digest_with_version(joint, joint->version + 1, joint->origin);
}

/*
 * Encode the addresses of links 1 to 3. IPv4 addresses take four bytes, so that the nodelist of a
 * large cluster fits into a view.
 */
static void encode_secondary_link_addrs(struct cman_writer *w, const struct cman_node *node)
{
	u32 link, skip;

	for (link = 1; link < VCS_LINKS_MAX; link++) {
		const struct cman_endpoint *addr = &node->addr[link];
		bool is_ipv4 = !memcmp(addr->ip, ipv4_mapped_prefix, sizeof(ipv4_mapped_prefix));

		if (!addr->port)
			continue;
		skip = is_ipv4 ? sizeof(ipv4_mapped_prefix) : 0;
		cman_put_varint(w, is_ipv4);
		cman_put_bytes(w, addr->ip + skip, sizeof(addr->ip) - skip);
	}
}

static void decode_secondary_link_addrs(struct cman_reader *r, struct cman_node *node, u8 flags)
{
	u32 link, skip;

	for (link = 1; link < VCS_LINKS_MAX; link++) {
		struct cman_endpoint *addr = &node->addr[link];

		if (!(flags & HAS_LINK(link)))
			continue;
		skip = cman_get_varint(r, 1) ? sizeof(ipv4_mapped_prefix) : 0;
		memcpy(addr->ip, ipv4_mapped_prefix, skip);
		cman_get_bytes(r, addr->ip + skip, sizeof(addr->ip) - skip);
		addr->port = node->addr[0].port;
		r->error |= !addr->port;
	}
}

static u8 node_encoding_flags(const struct cman_node *node)
{
	u8 flags = node->notice.version ? HAS_REMOVAL_NOTICE : 0;
	u32 link;

	for (link = 1; link < VCS_LINKS_MAX; link++)
		if (node->addr[link].port)
			flags |= HAS_LINK(link);
	return node->outdated ? flags | IS_OUTDATED : flags;
}

cman_set cman_nodelist_witnesses(const struct cman_nodelist *nodes, enum cman_witness_state state)
{
	cman_set set = 0;
	u32 i;

	for (i = 0; i < nodes->nr; i++)
		if (nodes->node[i].witness >= state)
			set |= cman_bit(i);
	return set;
}

cman_set cman_nodes_with_outdated_nodelist(const struct cman_nodelist *nodes)
{
	cman_set set = 0;
	u32 i;

	for (i = 0; i < nodes->nr; i++)
		if (nodes->node[i].outdated)
			set |= cman_bit(i);
	return set;
}

u64 cman_version_before_forced_quorum(const struct cman_nodelist *nodes)
{
	return cman_nodes_with_outdated_nodelist(nodes) ? nodes->base_version : nodes->version;
}

static void encode_votes_before_forced_quorum(struct cman_writer *w,
					      const struct cman_nodelist *nodes)
{
	u32 i;

	cman_put_varint(w, nodes->base_version);
	for (i = 0; i < nodes->nr; i++)
		cman_put_varint(w, nodes->node[i].base_votes);
}

static void decode_votes_before_forced_quorum(struct cman_reader *r, struct cman_nodelist *nodes)
{
	u32 i;

	nodes->base_version = cman_get_varint(r, nodes->version);
	for (i = 0; i < nodes->nr; i++)
		nodes->node[i].base_votes = cman_get_varint(r, CMAN_VOTES_MAX);
}

void cman_nodelist_encode(struct cman_writer *w, const struct cman_nodelist *nodes)
{
	const struct cman_node *node;

	cman_put_varint(w, nodes->version);
	cman_put_u64(w, nodes->origin);
	cman_put_varint(w, nodes->fence_delay_ms << 1 | nodes->two_node);
	cman_put_varint(w, nodes->failure_timeout_ms << 1 | nodes->forced);
	cman_put_varint(w, nodes->nr);
	for (node = nodes->node; node < nodes->node + nodes->nr; node++) {
		cman_put_varint(w, node->nodeid);
		cman_put_varint(w, node->votes);
		cman_put_varint(w, node->old_votes);
		cman_put_u8(w, node->state | node_encoding_flags(node));
		cman_put_u8(w, node->old_state | node->witness << WITNESS_SHIFT);
		cman_put_bytes(w, node->addr[0].ip, sizeof(node->addr[0].ip));
		cman_put_u16(w, node->addr[0].port);
		encode_secondary_link_addrs(w, node);
		if (!node->notice.version)
			continue;
		cman_put_varint(w, node->notice.version);
		cman_put_u64(w, node->notice.proof);
	}
	if (cman_nodes_with_outdated_nodelist(nodes))
		encode_votes_before_forced_quorum(w, nodes);
	cman_put_varint(w, nodes->nr_keys);
	cman_put_bytes(w, nodes->keys, nodes->nr_keys * VCS_KEY_LEN);
	cman_put_varint(w, nodes->user_data_len);
	cman_put_bytes(w, nodes->user_data, nodes->user_data_len);
}

bool cman_nodelist_decode(struct cman_reader *r, struct cman_nodelist *nodes)
{
	struct cman_node *node;
	u32 packed;
	u8 flags;

	memset(nodes, 0, sizeof(*nodes));
	nodes->version = cman_get_varint(r, U64_MAX >> 2);
	nodes->origin = cman_get_u64(r);
	packed = cman_get_varint(r, U32_MAX);
	nodes->two_node = packed & 1;
	nodes->fence_delay_ms = packed >> 1;
	packed = cman_get_varint(r, U32_MAX);
	nodes->forced = packed & 1;
	nodes->failure_timeout_ms = packed >> 1;
	nodes->nr = cman_get_varint(r, CMAN_NODES_MAX);
	for (node = nodes->node; node < nodes->node + nodes->nr; node++) {
		node->nodeid = cman_get_varint(r, U32_MAX);
		node->votes = cman_get_varint(r, U32_MAX);
		node->old_votes = cman_get_varint(r, U32_MAX);
		flags = cman_get_u8(r);
		node->state = flags & STATE_MASK;
		node->outdated = flags & IS_OUTDATED;
		packed = cman_get_u8(r);
		node->old_state = packed & STATE_MASK;
		node->witness = packed >> WITNESS_SHIFT;
		cman_get_bytes(r, node->addr[0].ip, sizeof(node->addr[0].ip));
		node->addr[0].port = cman_get_u16(r);
		decode_secondary_link_addrs(r, node, flags);
		if (!(flags & HAS_REMOVAL_NOTICE))
			continue;
		node->notice.version = cman_get_varint(r, nodes->version);
		node->notice.proof = cman_get_u64(r);
		r->error |= !node->notice.version;
	}
	if (cman_nodes_with_outdated_nodelist(nodes))
		decode_votes_before_forced_quorum(r, nodes);
	nodes->nr_keys = cman_get_varint(r, ARRAY_SIZE(nodes->keys));
	cman_get_bytes(r, nodes->keys, nodes->nr_keys * VCS_KEY_LEN);
	nodes->user_data_len = cman_get_varint(r, VCS_USER_DATA_MAX);
	cman_get_bytes(r, nodes->user_data, nodes->user_data_len);
	return !r->error && nodes->version && !cman_nodelist_check(nodes);
}

u32 cman_node_index(const struct cman_nodelist *nodes, u32 nodeid)
{
	u32 i;

	cman_for_each(i, cman_indexes_below(nodes->nr))
		if (nodes->node[i].nodeid == nodeid)
			return i;
	return CMAN_NO_INDEX;
}

cman_set cman_configured_nodes(const struct cman_nodelist *nodes)
{
	cman_set all = 0;
	u32 i;

	cman_for_each(i, cman_indexes_below(nodes->nr))
		if (nodes->node[i].state != CMAN_NODE_TOMBSTONE ||
		    (cman_is_joint_config(nodes) &&
		     nodes->node[i].old_state != CMAN_NODE_TOMBSTONE))
			all |= cman_bit(i);
	return all;
}

bool cman_nodeid_is_deleted(const struct cman_nodelist *nodes, u32 nodeid)
{
	u32 index = cman_node_index(nodes, nodeid);

	return index != CMAN_NO_INDEX && !(cman_configured_nodes(nodes) & cman_bit(index));
}

cman_set cman_nodes_eligible_to_join(const struct cman_nodelist *nodes)
{
	bool joint = cman_is_joint_config(nodes);
	cman_set eligible = 0;
	u32 i;

	cman_for_each(i, cman_indexes_below(nodes->nr))
		if ((joint ? nodes->node[i].old_state : nodes->node[i].state) == CMAN_NODE_ACTIVE)
			eligible |= cman_bit(i);
	return eligible;
}

bool cman_nodelist_preserves_indexes(const struct cman_nodelist *next,
				     const struct cman_nodelist *nodes)
{
	u32 i;

	if (next->nr < nodes->nr)
		return false;
	cman_for_each(i, cman_indexes_below(nodes->nr))
		if (next->node[i].nodeid != nodes->node[i].nodeid)
			return false;
	return true;
}

u32 cman_index_of_lowest_nodeid(const struct cman_nodelist *nodes, cman_set set)
{
	u32 lowest = cman_set_first(set), i;

	cman_for_each(i, set)
		if (nodes->node[i].nodeid < nodes->node[lowest].nodeid)
			lowest = i;
	return lowest;
}

u32 cman_sum_votes(const struct cman_nodelist *nodes, cman_set set)
{
	u32 votes = 0, i;

	cman_for_each(i, set)
		votes += nodes->node[i].votes;
	return votes;
}

enum vote_kind { CURRENT_VOTES, OLD_VOTES, BASE_VOTES };

static u32 node_votes(const struct cman_nodelist *nodes, u32 index, enum vote_kind kind)
{
	const struct cman_node *node = &nodes->node[index];

	if (kind == CURRENT_VOTES)
		return node->votes;
	return kind == OLD_VOTES ? node->old_votes : node->base_votes;
}

/* Return the set that contains only the tie-breaker node, or the empty set if there is none. */
static cman_set find_tie_breaker(const struct cman_nodelist *nodes, enum vote_kind kind)
{
	cman_set voters = 0;
	u32 total = 0, i;

	cman_for_each(i, cman_indexes_below(nodes->nr)) {
		total += node_votes(nodes, i, kind);
		if (node_votes(nodes, i, kind))
			voters |= cman_bit(i);
	}
	/* With only two votes, the tie-breaker node would be a single point of failure. */
	return total > 2 && total % 2 == 0 ?
	       cman_bit(cman_index_of_lowest_nodeid(nodes, voters)) : 0;
}

u32 cman_tie_breaker(const struct cman_nodelist *nodes)
{
	cman_set node = find_tie_breaker(nodes, CURRENT_VOTES);

	return node ? nodes->node[cman_set_first(node)].nodeid : 0;
}

static bool has_vote_majority(const struct cman_nodelist *nodes, cman_set set, bool tie_breaker,
			      enum vote_kind kind)
{
	u32 inside = 0, outside = 0, i;

	cman_for_each(i, cman_indexes_below(nodes->nr)) {
		if (set & cman_bit(i))
			inside += node_votes(nodes, i, kind);
		else
			outside += node_votes(nodes, i, kind);
	}
	if (inside == outside)
		return tie_breaker && (set & find_tie_breaker(nodes, kind));
	return inside > outside;
}

bool cman_has_majority(const struct cman_nodelist *nodes, cman_set set, bool tie_breaker)
{
	if (cman_is_joint_config(nodes) && !has_vote_majority(nodes, set, tie_breaker, OLD_VOTES))
		return false;
	return has_vote_majority(nodes, set, tie_breaker, CURRENT_VOTES);
}

/*
 * When in doubt, assume that @set had a majority. So apply the tie-breaker rule, which the nodes in
 * @set might have enabled even if this node has not. Also return true if the earlier nodelist was
 * joint (has an odd version), because those nodes might be using either its old or its new votes,
 * or if the earlier votes are unknown.
 */
bool cman_had_majority_before_forced_quorum(const struct cman_nodelist *nodes, cman_set set)
{
	bool votes_are_known = has_vote_majority(nodes, cman_indexes_below(nodes->nr), false,
						 BASE_VOTES);

	return (nodes->base_version & 1) || !votes_are_known ||
	       has_vote_majority(nodes, set, true, BASE_VOTES);
}
