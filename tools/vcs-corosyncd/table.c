// SPDX-License-Identifier: GPL-2.0-only
/* See table.h. Pure. */
#include <stdlib.h>
#include "../../include/vcs_fnv.h"
#include "../../cman_plugin/proto/sm.h"
#include "table.h"

#define FILE_MAGIC	0x31747376U	/* "vst1" */

#define FENCE_DELAY_MS	8000
#define FENCE_DELAY_MAX	60000
#define WAIT_FOR_LATE	60	/* s */
#define WAIT_FOR_LATE_MAX 3600

void table_add(struct corosync_facts *facts, u32 nodeid, u32 votes)
{
	if (!nodeid)
		facts->without_id = true;
	else if (!cman_nodelist_add(&facts->nodes, nodeid, votes))
		facts->too_many = true;
}

void table_derive(struct cman_config *config, u32 grace_ms)
{
	config->heartbeat_ms = TABLE_HEARTBEAT_MS;
	config->dead_threshold = TABLE_DEAD_AFTER;
	/* A daemon that speaks makes progress. */
	config->stall_ms = TABLE_HEARTBEAT_MS * TABLE_DEAD_AFTER;
	config->formation_wait_ms = TABLE_HEARTBEAT_MS * (TABLE_DEAD_AFTER + 5);
	config->hold_ms = TABLE_DEADLINE_MS + grace_ms + TABLE_MARGIN_MS;
	config->single_decision = true;
	config->discard_on_view_change = true;
	config->early_delivery = true;
	config->large_batches = true;
	/* Nodes that differ in the grace period may not wait for each other, either. */
	config->nodelist_digest = cman_nodelist_digest(&config->nodes, grace_ms);
}

bool table_check(const struct corosync_facts *facts, char *why)
{
	u32 votes = cman_votes(&facts->nodes, cman_configured_nodes(&facts->nodes));

	if (facts->broken)
		scnprintf(why, TABLE_WHY_MAX,
			  "corosync's last reload failed: correct corosync.conf, and reload");
	else if (facts->lowers)
		scnprintf(why, TABLE_WHY_MAX,
			  "corosync's %s lowers quorum by itself: take it out of corosync.conf",
			  facts->lowers);
	else if (facts->without_id)
		scnprintf(why, TABLE_WHY_MAX,
			  "a node in corosync's nodelist has no nodeid: give it one");
	else if (facts->too_many)
		scnprintf(why, TABLE_WHY_MAX,
			  "corosync's nodelist has more than %u nodes",
			  CMAN_NODES_MAX);
	else if (!facts->nodes.nr)
		scnprintf(why, TABLE_WHY_MAX,
			  "corosync has no nodelist: list all nodes in corosync.conf");
	else if (facts->expected_votes && facts->expected_votes != votes)
		scnprintf(why, TABLE_WHY_MAX,
			  "corosync's quorum.expected_votes is %u, the nodelist has %u votes: take it out",
			  facts->expected_votes, votes);
	else
		return true;
	return false;
}

/* "name=digits"; false if it is another word. */
static bool number(const char *word, size_t len, const char *name, u32 *value)
{
	size_t skip = strlen(name);
	char digits[12] = "", *end;
	unsigned long v;

	if (len <= skip || strncmp(word, name, skip) ||
	    len - skip >= sizeof(digits))
		return false;
	memcpy(digits, word + skip, len - skip);
	if (digits[0] < '0' || digits[0] > '9')
		return false;
	v = strtoul(digits, &end, 10);
	if (*end || v > ~0U)
		return false;
	*value = (u32)v;
	return true;
}

static bool take_word(struct cman_config *config, const char *word, size_t len,
		      char *why)
{
	u32 value;

	if (!len)
		return true;
	if (number(word, len, "nodeid=", &value)) {
		if (value == config->nodeid)
			return true;
		scnprintf(why, TABLE_WHY_MAX,
			  "nodeid=%u, but for corosync this is node %u: leave it out",
			  value, config->nodeid);
		return false;
	}
	if (number(word, len, "fence_delay=", &value) &&
	    value <= FENCE_DELAY_MAX) {
		config->fence_delay_ms = value;
		return true;
	}
	if (number(word, len, "join_wait=", &value) &&
	    value <= WAIT_FOR_LATE_MAX) {
		config->join_wait_ms = value * 1000;
		return true;
	}
	if (number(word, len, "reboot_fences=", &value) && value <= 1) {
		config->reboot_fences = value;
		return true;
	}
	scnprintf(why, TABLE_WHY_MAX,
		  "\"%.*s\" is not known: nodeid=, fence_delay=MS, join_wait=SECONDS, reboot_fences=0|1; the rest is corosync's",
		  (int)min_t(size_t, len, 24), word);
	return false;
}

bool table_config(struct cman_config *config,
		  const struct corosync_facts *facts, const char *options,
		  u32 grace_ms, char *why)
{
	const char *bad, *end;

	if (!table_check(facts, why))
		return false;
	memset(config, 0, sizeof(*config));
	config->nodeid = facts->nodeid;
	config->nodes = facts->nodes;
	config->two_node = facts->two_node;
	config->wait_for_all = facts->wait_for_all;
	config->fence_delay_ms = FENCE_DELAY_MS;
	config->join_wait_ms = WAIT_FOR_LATE * 1000;
	for (; *options; options = *end ? end + 1 : end) {
		end = options + strcspn(options, ",");
		if (!take_word(config, options, end - options, why))
			return false;
	}
	table_derive(config, grace_ms);
	config->hold_ms = max_t(u32, config->hold_ms,
				facts->ring_ms + TABLE_MARGIN_MS);
	bad = cman_config_check(config);
	if (bad)
		scnprintf(why, TABLE_WHY_MAX, "corosync.conf: %s", bad);
	return !bad;
}

u64 table_wish(const struct corosync_facts *facts)
{
	return cman_nodelist_digest(&facts->nodes, facts->two_node);
}

bool table_lacks_any(const struct cman_nodelist *nodes, const struct corosync_facts *facts)
{
	u32 i, index;

	cman_for_each(i, cman_set_below(facts->nodes.nr)) {
		index = cman_index(nodes, facts->nodes.node[i].nodeid);
		if (index == CMAN_NO_INDEX || nodes->node[index].state != CMAN_NODE_ACTIVE)
			return true;
	}
	return false;
}

bool table_next(struct cman_nodelist *next, const struct cman_nodelist *own,
		const struct corosync_facts *facts, cman_set may_go)
{
	u32 i, index;

	*next = *own;
	cman_for_each(i, cman_configured_nodes(own)) {
		next->node[i].state = may_go & cman_bit(i) ? CMAN_NODE_TOMBSTONE :
							     CMAN_NODE_REMOVED;
		next->node[i].votes = 0;
	}
	cman_for_each(i, cman_set_below(facts->nodes.nr)) {
		index = cman_index(next, facts->nodes.node[i].nodeid);
		if (index == CMAN_NO_INDEX && next->nr == CMAN_NODES_MAX)
			return false;
		if (index == CMAN_NO_INDEX)
			index = next->nr++;
		next->node[index] = facts->nodes.node[i];
	}
	/* Not before the third node is gone. */
	next->two_node = facts->two_node &&
			 cman_configured_nodes(next) == cman_eligible_nodes(next);
	return true;
}

void table_without_votes(struct cman_nodelist *next, const struct cman_nodelist *own)
{
	u32 i;

	cman_for_each(i, cman_set_below(next->nr)) {
		if (i < own->nr && own->node[i].state == CMAN_NODE_ACTIVE)
			next->node[i] = own->node[i];
		else
			next->node[i].votes = 0;
	}
	next->two_node = false;
}

bool table_differs(const struct cman_nodelist *next, const struct cman_config *config)
{
	const struct cman_nodelist *own = &config->nodes;
	u32 i;

	cman_for_each(i, cman_set_below(own->nr))
		if (next->node[i].state != own->node[i].state ||
		    next->node[i].votes != own->node[i].votes)
			return true;
	return next->nr != own->nr || next->two_node != config->two_node;
}

size_t table_encode(const struct cman_config *config, u8 *buf)
{
	struct cman_writer w = { .p = buf, .max = TABLE_FILE_MAX };

	cman_put_u32(&w, FILE_MAGIC);
	cman_put_u8(&w, config->two_node);
	cman_nodelist_encode(&w, &config->nodes);
	cman_put_u32(&w, fnv1a_32(FNV32_BASIS, buf, w.len));
	return w.len;
}

bool table_decode(struct cman_config *config, const u8 *buf, size_t len, u32 grace_ms)
{
	struct cman_reader r = { .p = buf, .len = len };
	u32 magic = cman_get_u32(&r), sum;

	config->two_node = cman_get_u8(&r);
	/* It says no to table 0, which is stored, too. */
	cman_nodelist_decode(&r, &config->nodes);
	sum = fnv1a_32(FNV32_BASIS, buf, len - r.len);
	if (magic != FILE_MAGIC || cman_get_u32(&r) != sum || r.error || r.len ||
	    cman_nodelist_check(&config->nodes))
		return false;
	config->nodelist_digest = cman_nodelist_digest(&config->nodes, grace_ms);
	return true;
}
