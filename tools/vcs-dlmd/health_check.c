// SPDX-License-Identifier: GPL-2.0-only
/*
 * Finds the faults that stall this node's filesystems, and decides when a fault has lasted long
 * enough for an eviction.
 *
 * Locking: none. After health_check_init(), only the health thread calls these functions.
 */
#include "lib/clock.h"
#include "comms.h"
#include "disk_check.h"
#include "errors.h"
#include "evict.h"
#include "failover.h"
#include "fs_health.h"
#include "health_check.h"
#include "lock_deadlock.h"

static const char *cluster;
static bool (*is_listed)(uint64_t incarnation);
static enum stall (*local_stall)(void);

void health_check_init(const char *name, bool (*listed)(uint64_t incarnation),
		       enum stall (*stall)(void))
{
	cluster = name;
	is_listed = listed;
	local_stall = stall;
}

/*
 * Return true once 90% of @timeout_ms has elapsed. The remaining 10% allows for the time needed to
 * detect the fault and fence the faulty node.
 */
static bool timeout_is_nearly_expired(uint64_t elapsed_ms, uint32_t timeout_ms)
{
	return elapsed_ms >= timeout_ms - timeout_ms / 10;
}

static bool any_link_is_broken(const struct health_members *group)
{
	for (size_t i = 0; i < group->nr; i++)
		if (group->links[i].fault || group->reports[i].broken)
			return true;
	return false;
}

static void probe_all_links(struct health_members *group, struct reference_nodes *ref_nodes)
{
	bool was_broken = false;

	for (size_t i = 0; i < group->nr; i++)
		was_broken |= !!group->links[i].fault;
	evict_find_reference_nodes(group->links, group->nr, ref_nodes);
	/* If a link is already broken, an eviction may follow, so probe thoroughly. */
	links_probe(group->links, group->nr, group->local, ref_nodes, was_broken);
}

/* Update the links with the results of probe_all_links(), and record the faults in @own. */
static void record_link_faults(struct health_members *group,
			       const struct reference_nodes *ref_nodes, struct health_report *own)
{
	struct link *links = group->links;
	bool loss_delays_dlm = false;
	uint32_t timeout_ms;
	uint64_t members;

	for (size_t i = 0; i < group->nr; i++)
		loss_delays_dlm |= group->reports[i].delayed_by_loss;
	links_update_fault_state(links, group->nr, group->local, loss_delays_dlm);

	members = evict_find_cluster_members(links, group->nr);
	timeout_ms = evict_timeout_ms();
	for (size_t i = 0; i < group->nr; i++) {
		/* Restart the link's eviction timeout while the peer is not a cluster member. */
		if (!(members & BIT(i)))
			links[i].since_ms = links[i].last_ms;
		if (!links[i].fault)
			continue;
		own->broken |= BIT(i);
		own->delayed_by_loss |= links[i].delayed_by_loss;
		if (timeout_is_nearly_expired(link_fault_duration_ms(&links[i]), timeout_ms))
			own->expired |= BIT(i);
	}
	if (any_link_is_broken(group)) {
		own->lossy = links_find_lossy(links, group->nr, group->local);
		own->suspects = links_find_suspect_nodes(links, group->nr, group->local, ref_nodes);
	}
}

bool health_check_links(struct health_members *group, struct health_report *own,
			bool (*dispatch_events)(void))
{
	struct link *links = group->links;
	struct reference_nodes ref_nodes;
	uint64_t stalled;

	for (size_t i = 0; i < group->nr; i++) {
		links[i].is_needed = is_listed(links[i].incarnation);
		links[i].addr_is_stale = comms_addr_is_stale(links[i].nodeid, links[i].incarnation);
	}
	stalled = links_find_stalled(links, group->nr) & ~BIT(group->local);
	for (size_t i = 0; i < group->nr; i++)
		if (links[i].is_needed && (stalled & BIT(i)))
			failover_mark_peer_stalled(links[i].nodeid);
	if (stalled || any_link_is_broken(group)) {
		probe_all_links(group, &ref_nodes);
		if (!dispatch_events())
			return false;
		record_link_faults(group, &ref_nodes, own);
	}
	for (size_t i = 0; i < group->nr; i++)
		if ((group->reports[i].broken & BIT(group->local)) && !links[i].fault)
			failover_note_peer_report(links[i].nodeid);
	return true;
}

void health_check_stalls(const struct health_members *group, struct health_report *own)
{
	static enum stall previous;
	static uint64_t since_ms;
	enum stall stall = local_stall(), health = fs_health_sample(cluster);
	uint64_t now = now_ms();

	/*
	 * Read the kernel log even during another kind of stall. Otherwise, the DLM's deadlock
	 * message could be overwritten before the daemon has seen it.
	 */
	if (lock_deadlock_was_logged() && health == STALL_NONE)
		health = STALL_DLM_DEADLOCK;
	/*
	 * Check for hung disk marker writes too: disk statistics omit writes that multipath has
	 * queued.
	 */
	if (disk_check_write_is_hung())
		health = STALL_DISK;
	/* A replay that looks deadlocked may just be waiting for a broken link. */
	if (stall == STALL_DEADLOCK && any_link_is_broken(group))
		stall = STALL_NONE;
	if (stall != previous) {
		previous = stall;
		since_ms = now;
		if (stall == STALL_DEADLOCK)
			log_kmsg_error("fsfreeze has deadlocked a journal replay on this node");
	}
	if (stall > STALL_FROZEN || now - since_ms >= BRIEF_STALL_MS)
		own->stall = stall;
	if (health > own->stall)
		own->stall = health;
	own->stall_expired = stall == STALL_DEADLOCK &&
			     timeout_is_nearly_expired(now - since_ms + STALL_WINDOW_MS,
						       evict_timeout_ms());
}
