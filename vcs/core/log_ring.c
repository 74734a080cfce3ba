// SPDX-License-Identifier: GPL-2.0-only
/*
 * Storage for the cluster log. Entries are numbered consecutively from 1, so a reader can detect
 * which entries it has missed. A later join under the same cluster name continues the same log, so
 * the reason for an eviction is still available after the node has rejoined.
 *
 * Each category keeps its newest VCS_LOG_ENTRIES entries, so that repeated fence attempts or
 * rejections cannot overwrite the reason why a node was fenced.
 *
 * Locking: log.lock, an innermost spinlock that is taken with interrupts disabled.
 */
#include <linux/slab.h>

#include "cluster.h"

/* Limits on how far back, in time and in entries, to search for a duplicate of a new log entry. */
#define REPEAT_WINDOW_NS	(10ULL * 60 * NSEC_PER_SEC)
#define REPEAT_WINDOW_ENTRIES	64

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

void vcs_log_inherit_ring(struct vcs_cluster *cluster, const struct vcs_cluster *prev)
{
	struct vcs_log_ring *ring = prev->log;

	kref_get(&ring->ref);
	vcs_log_destroy(cluster);
	cluster->log = ring;
	spin_lock_irq(&ring->lock);
	cluster->notify.log_sent = ring->next - 1;
	spin_unlock_irq(&ring->lock);
}

enum vcs_log_category vcs_log_code_category(enum vcs_log_code code)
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
		return VCS_LOG_CAT_MEMBERSHIP;
	case VCS_LOG_FENCE_CLAIM:
	case VCS_LOG_FENCE_ATTEMPT:
	case VCS_LOG_FENCE_SUCCESS:
	case VCS_LOG_FENCE_FAILURE:
	case VCS_LOG_FENCE_RESULT:
		return VCS_LOG_CAT_FENCING;
	case VCS_LOG_JOIN:
	case VCS_LOG_STATE:
		return VCS_LOG_CAT_LIFECYCLE;
	case VCS_LOG_REFUSED:
		return VCS_LOG_CAT_REFUSED;
	default:
		return VCS_LOG_CAT_OTHER;
	}
}

static struct vcs_log_entry *log_ring_entry_at(struct vcs_log_ring *ring, int category, u64 nr)
{
	return &ring->entries[category * VCS_LOG_ENTRIES + nr % VCS_LOG_ENTRIES];
}

static bool log_entry_is_duplicate(const struct vcs_log_entry *prev,
				   const struct vcs_log_entry *entry)
{
	return prev->code == entry->code && prev->nodeid == entry->nodeid &&
	       prev->incarnation == entry->incarnation &&
	       entry->time_ns - prev->time_ns < REPEAT_WINDOW_NS &&
	       !strcmp(prev->text, entry->text);
}

/*
 * Returns how many times the text of @entry was logged recently. Only fence attempts and rejections
 * are counted, so the result is 0 for any other entry.
 */
static u32 ring_nr_duplicates_locked(struct vcs_log_ring *ring, enum vcs_log_category category,
				     const struct vcs_log_entry *entry)
{
	const struct vcs_log_entry *prev;
	u64 nr = ring->nr[category], back;

	if (category != VCS_LOG_CAT_FENCING && category != VCS_LOG_CAT_REFUSED)
		return 0;
	for (back = 1; back <= min_t(u64, nr, REPEAT_WINDOW_ENTRIES); back++) {
		prev = log_ring_entry_at(ring, category, nr - back);
		if (log_entry_is_duplicate(prev, entry))
			return prev->count;
	}
	return 0;
}

void vcs_log_add(struct vcs_cluster *cluster, struct vcs_log_entry *entry)
{
	struct vcs_log_ring *ring = cluster->log;
	enum vcs_log_category category = vcs_log_code_category(entry->code);
	unsigned long flags;

	spin_lock_irqsave(&ring->lock, flags);
	entry->seq = ring->next++;
	entry->count = 1 + ring_nr_duplicates_locked(ring, category, entry);
	*log_ring_entry_at(ring, category, ring->nr[category]++) = *entry;
	spin_unlock_irqrestore(&ring->lock, flags);
}

/* Returns the oldest entry in @category with seq >= @seq, or NULL. */
static const struct vcs_log_entry *ring_first_from_seq_locked(struct vcs_log_ring *ring,
							      int category, u64 seq)
{
	u64 end = ring->nr[category], high = end, middle;
	u64 low = end > VCS_LOG_ENTRIES ? end - VCS_LOG_ENTRIES : 0;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (log_ring_entry_at(ring, category, middle)->seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low < end ? log_ring_entry_at(ring, category, low) : NULL;
}

bool vcs_log_read(struct vcs_cluster *cluster, u64 seq, struct vcs_log_entry *entry)
{
	const struct vcs_log_entry *first = NULL, *found;
	struct vcs_log_ring *ring = cluster->log;
	unsigned long flags;
	int category;

	spin_lock_irqsave(&ring->lock, flags);
	for (category = 0; category < VCS_LOG_CATEGORIES; category++) {
		found = ring_first_from_seq_locked(ring, category, seq);
		if (found && (!first || found->seq < first->seq))
			first = found;
	}
	if (first)
		*entry = *first;
	spin_unlock_irqrestore(&ring->lock, flags);
	return first;
}
