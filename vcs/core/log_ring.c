// SPDX-License-Identifier: GPL-2.0-only
/*
 * The decision log as a ring: the newest entries, numbered from 1 without a gap,
 * so that a reader sees what it has missed. It belongs to the name of a cluster:
 * after another join, by hand or in a loop, one still finds why the node was evicted.
 *
 * It has parts, and each keeps its newest VCS_LOG_ENTRIES. So what is tried again and
 * again, or refused again and again, makes nobody forget why a node was fenced.
 *
 * Locking: log.lock, a spinlock taken with interrupts off; innermost.
 */
#include <linux/slab.h>

#include "cluster.h"

/* An entry repeats another one if that is no older, and among so many. */
#define AGAIN_NS	(10ULL * 60 * NSEC_PER_SEC)
#define AGAIN_ENTRIES	64

int vcs_log_setup(struct vcs_cluster *cluster)
{
	struct vcs_log_ring *ring = kvzalloc(sizeof(*ring), GFP_KERNEL);

	if (!ring)
		return -ENOMEM;
	kref_init(&ring->ref);
	spin_lock_init(&ring->lock);
	ring->next = 1;
	cluster->log = ring;
	return 0;
}

static void ring_free(struct kref *ref)
{
	kvfree(container_of(ref, struct vcs_log_ring, ref));
}

void vcs_log_destroy(struct vcs_cluster *cluster)
{
	if (cluster->log)
		kref_put(&cluster->log->ref, ring_free);
	cluster->log = NULL;
}

void vcs_log_continue(struct vcs_cluster *cluster,
		      const struct vcs_cluster *before)
{
	struct vcs_log_ring *ring = before->log;

	kref_get(&ring->ref);
	vcs_log_destroy(cluster);
	cluster->log = ring;
	spin_lock_irq(&ring->lock);
	cluster->notify.log_sent = ring->next - 1;
	spin_unlock_irq(&ring->lock);
}

enum vcs_log_part vcs_log_part_of(enum vcs_log_code code)
{
	switch (code) {
	case VCS_LOG_VIEW:
	case VCS_LOG_MEMBER_JOINED:
	case VCS_LOG_MEMBER_LEFT:
	case VCS_LOG_MEMBER_FAILED:
	case VCS_LOG_FENCE_REQUEST:
	case VCS_LOG_FENCE_COMPLETE:
	case VCS_LOG_EVICTED:
	case VCS_LOG_LEAVE:
		return VCS_LOG_PART_FACTS;
	case VCS_LOG_FENCE_CLAIM:
	case VCS_LOG_FENCE_ATTEMPT:
	case VCS_LOG_FENCE_SUCCESS:
	case VCS_LOG_FENCE_RESULT:
		return VCS_LOG_PART_FENCING;
	case VCS_LOG_JOIN:
	case VCS_LOG_STATE:
		return VCS_LOG_PART_JOINS;
	case VCS_LOG_REFUSED:
		return VCS_LOG_PART_REFUSED;
	default:
		return VCS_LOG_PART_REST;
	}
}

static struct vcs_log_entry *entry_at(struct vcs_log_ring *ring, int part,
				      u64 nr)
{
	return &ring->entries[part * VCS_LOG_ENTRIES + nr % VCS_LOG_ENTRIES];
}

static bool is_again(const struct vcs_log_entry *before,
		     const struct vcs_log_entry *entry)
{
	return before->code == entry->code && before->nodeid == entry->nodeid &&
	       before->incarnation == entry->incarnation &&
	       entry->time_ns - before->time_ns < AGAIN_NS &&
	       !strcmp(before->text, entry->text);
}

/* How often, without a pause; only of what is tried or refused in a loop. */
static u32 said_before_locked(struct vcs_log_ring *ring, enum vcs_log_part part,
			      const struct vcs_log_entry *entry)
{
	const struct vcs_log_entry *before;
	u64 nr = ring->nr[part], back;

	if (part != VCS_LOG_PART_FENCING && part != VCS_LOG_PART_REFUSED)
		return 0;
	for (back = 1; back <= min_t(u64, nr, AGAIN_ENTRIES); back++) {
		before = entry_at(ring, part, nr - back);
		if (is_again(before, entry))
			return before->times;
	}
	return 0;
}

void vcs_log_add(struct vcs_cluster *cluster, struct vcs_log_entry *entry)
{
	struct vcs_log_ring *ring = cluster->log;
	enum vcs_log_part part = vcs_log_part_of(entry->code);
	unsigned long flags;

	spin_lock_irqsave(&ring->lock, flags);
	entry->seq = ring->next++;
	entry->times = 1 + said_before_locked(ring, part, entry);
	*entry_at(ring, part, ring->nr[part]++) = *entry;
	spin_unlock_irqrestore(&ring->lock, flags);
}

/* The first one of a part that is not older than @seq; NULL there is none. */
static const struct vcs_log_entry *find_locked(struct vcs_log_ring *ring,
					       int part, u64 seq)
{
	u64 end = ring->nr[part], high = end, middle;
	u64 low = end > VCS_LOG_ENTRIES ? end - VCS_LOG_ENTRIES : 0;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (entry_at(ring, part, middle)->seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low < end ? entry_at(ring, part, low) : NULL;
}

bool vcs_log_read(struct vcs_cluster *cluster, u64 seq,
		  struct vcs_log_entry *entry)
{
	const struct vcs_log_entry *first = NULL, *found;
	struct vcs_log_ring *ring = cluster->log;
	unsigned long flags;
	int part;

	spin_lock_irqsave(&ring->lock, flags);
	for (part = 0; part < VCS_LOG_PARTS; part++) {
		found = find_locked(ring, part, seq);
		if (found && (!first || found->seq < first->seq))
			first = found;
	}
	if (first)
		*entry = *first;
	spin_unlock_irqrestore(&ring->lock, flags);
	return first;
}
