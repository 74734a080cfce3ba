// SPDX-License-Identifier: GPL-2.0-only
/*
 * The outbox: records wait here until the provider takes them; and the way of
 * a delivered record to its owner.
 *
 * The outbox promises nothing across views: what waits at a view change is
 * forgotten, and whoever wanted it sent looks at the new view and sends what is
 * still true. So a record that was lost with its view needs no other care.
 *
 * Locking: the queue under cluster.lock; one work item submits, without it, so
 * records leave in order. outbox.lock (spinlock) only keeps the work from being
 * queued after the shutdown.
 */
#include <linux/mempool.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "record.h"
#include "codec.h"
#include "sync.h"
#include "core/subsys.h"
#include "core/workqueue.h"
#include "core/trace.h"

#define OUTBOX_MAX	256
/* Of listeners' messages: they must not be in the way of a recovery. */
#define MESSAGES_MAX	128
/* So many can be queued without memory: enough for a recovery. */
#define RESERVE		16
#define RETRY_MS	100

struct vcs_outbox {
	struct vcs_cluster *cluster;
	struct delayed_work work;
	spinlock_t lock;		/* stopped */
	bool stopped;
	mempool_t *pool;		/* of struct outgoing */

	/* cluster.lock */
	struct list_head queue;
	u32 nr;
	u64 views;			/* seen so far */
	u8 reads[VCS_MEMBERS_MAX];	/* newest format, by place in the view; 0: not known */
	bool starved;			/* somebody was turned away */
};

struct outgoing {
	struct list_head node;
	size_t len;
	u8 data[VCS_MSG_MAX];
};

static void queue_sender(struct vcs_outbox *outbox, unsigned int delay_ms)
{
	unsigned long flags;

	spin_lock_irqsave(&outbox->lock, flags);
	/* What is due earlier stays so. */
	if (!outbox->stopped && delay_ms)
		queue_delayed_work(vcs_wq, &outbox->work,
				   msecs_to_jiffies(delay_ms));
	else if (!outbox->stopped)
		mod_delayed_work(vcs_wq, &outbox->work, 0);
	spin_unlock_irqrestore(&outbox->lock, flags);
}

static void forget_locked(struct vcs_outbox *outbox)
{
	struct outgoing *item, *next;

	list_for_each_entry_safe(item, next, &outbox->queue, node) {
		list_del(&item->node);
		mempool_free(item, outbox->pool);
	}
	outbox->nr = 0;
}

/* The next record to submit, off the queue; NULL if there is none. */
static struct outgoing *take(struct vcs_outbox *outbox,
			     const struct vcs_provider **provider, u64 *views)
{
	struct vcs_cluster *cluster = outbox->cluster;
	struct outgoing *item = NULL;

	mutex_lock(&cluster->lock);
	if (cluster->provider && !cluster->upcalls_closed)
		item = list_first_entry_or_null(&outbox->queue,
						struct outgoing, node);
	if (item) {
		list_del(&item->node);
		outbox->nr--;
	} else if (outbox->starved) {
		outbox->starved = false;
		vcs_changed_locked(cluster);
	}
	*provider = cluster->provider;
	*views = outbox->views;
	mutex_unlock(&cluster->lock);
	return item;
}

/* Back to the head of the queue, unless its view has passed meanwhile. */
static void put_back(struct vcs_outbox *outbox, struct outgoing *item,
		     u64 views)
{
	mutex_lock(&outbox->cluster->lock);
	if (views == outbox->views) {
		list_add(&item->node, &outbox->queue);
		outbox->nr++;
		item = NULL;
	}
	mutex_unlock(&outbox->cluster->lock);
	mempool_free(item, outbox->pool);
}

static void submit_queue(struct vcs_outbox *outbox)
{
	struct vcs_cluster *cluster = outbox->cluster;
	const struct vcs_provider *provider;
	struct outgoing *item;
	u64 views;
	int err;

	while ((item = take(outbox, &provider, &views))) {
		err = provider->ops->submit(cluster, item->data, item->len);
		trace_vcs_msg(cluster->name, 0,
			      vcs_record_kind_str(item->data[0]),
			      item->data[1], item->len, err);
		if (err && err != -EMSGSIZE) {
			put_back(outbox, item, views);
			queue_sender(outbox, RETRY_MS);
			return;
		}
		if (err)
			vcs_log(cluster, VCS_LOG_REFUSED, 0, 0,
				"the provider cannot carry a record of %zu bytes",
				item->len);
		mempool_free(item, outbox->pool);
		cond_resched();
	}
}

static void outbox_work(struct work_struct *work)
{
	struct vcs_outbox *outbox = container_of(to_delayed_work(work),
						 struct vcs_outbox, work);
	unsigned int noio = memalloc_noio_save();

	submit_queue(outbox);
	memalloc_noio_restore(noio);
}

static void destroy(struct vcs_cluster *cluster)
{
	forget_locked(cluster->outbox);
	mempool_destroy(cluster->outbox->pool);
	kfree(cluster->outbox);
	cluster->outbox = NULL;
}

static const struct vcs_subsys outbox_part = {
	.destroy = destroy,
};

int vcs_outbox_setup(struct vcs_cluster *cluster)
{
	struct vcs_outbox *outbox = kzalloc(sizeof(*outbox), GFP_KERNEL);

	if (!outbox)
		return -ENOMEM;
	outbox->pool = mempool_create_kmalloc_pool(RESERVE,
						   sizeof(struct outgoing));
	if (!outbox->pool) {
		kfree(outbox);
		return -ENOMEM;
	}
	outbox->cluster = cluster;
	INIT_LIST_HEAD(&outbox->queue);
	spin_lock_init(&outbox->lock);
	INIT_DELAYED_WORK(&outbox->work, outbox_work);
	cluster->outbox = outbox;
	vcs_subsys_add(cluster, &outbox_part);
	return 0;
}

void vcs_outbox_shutdown(struct vcs_cluster *cluster)
{
	struct vcs_outbox *outbox = cluster->outbox;

	spin_lock_irq(&outbox->lock);
	outbox->stopped = true;
	spin_unlock_irq(&outbox->lock);
	cancel_delayed_work_sync(&outbox->work);
}

static int turn_away(struct vcs_outbox *outbox, int err)
{
	outbox->starved = true;
	queue_sender(outbox, RETRY_MS);
	return err;
}

/* The newest format that all members read. One that has said nothing yet may be old. */
static u8 format_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	u8 format = VCS_FORMAT_LAST;
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		format = min(format, cluster->outbox->reads[i]);
	return max_t(u8, format, VCS_FORMAT_FIRST);
}

int vcs_outbox_send_locked(struct vcs_cluster *cluster,
			   const struct vcs_record *record)
{
	u32 max = record->kind == VCS_RECORD_GROUP_MESSAGE ? MESSAGES_MAX :
							     OUTBOX_MAX;
	struct vcs_outbox *outbox = cluster->outbox;
	struct outgoing *item;
	int len;

	lockdep_assert_held(&cluster->lock);
	/* A view may come before the provider's join has returned. */
	if (!cluster->provider || cluster->upcalls_closed ||
	    !vcs_view_locked(cluster))
		return -ENOTCONN;
	if (!vcs_has_agreed_msgs(cluster))
		return -EOPNOTSUPP;
	if (outbox->nr >= max)
		return turn_away(outbox, -EAGAIN);
	/* Whoever could free some may wait for this record. */
	item = mempool_alloc(outbox->pool, GFP_NOWAIT | __GFP_NOWARN);
	if (!item)
		return turn_away(outbox, -ENOMEM);
	len = vcs_record_encode(record, format_locked(cluster), item->data,
				sizeof(item->data));
	if (len < 0) {
		mempool_free(item, outbox->pool);
		return len;
	}
	item->len = len;
	list_add_tail(&item->node, &outbox->queue);
	outbox->nr++;
	queue_sender(outbox, 0);
	return 0;
}

void vcs_outbox_view_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	cluster->outbox->views++;
	memset(cluster->outbox->reads, 0, sizeof(cluster->outbox->reads));
	forget_locked(cluster->outbox);
}

void vcs_outbox_kick(struct vcs_cluster *cluster)
{
	queue_sender(cluster->outbox, 0);
}

int vcs_record_deliver_locked(struct vcs_cluster *cluster, u32 from,
			      const void *data, size_t len)
{
	const struct vcs_view *view = vcs_view_locked(cluster);
	const struct vcs_member *sender = vcs_view_member(view, from);
	struct vcs_record record;
	int err;

	lockdep_assert_held(&cluster->lock);
	err = vcs_record_decode(&record, data, len);
	trace_vcs_msg(cluster->name, from, vcs_record_kind_str(record.kind),
		      record.format, len, err);
	if (err) {
		vcs_log(cluster, VCS_LOG_REFUSED, from, 0,
			"a record of %zu bytes from node %u makes no sense",
			len, from);
		return err;
	}
	if (sender)
		cluster->outbox->reads[sender - view->members] = record.reads;
	/*
	 * The provider may have carried it here from an earlier view. Where one member cannot read
	 * it, it is void on all; who sent it looks at the new view, and says it again.
	 */
	if (record.format > format_locked(cluster))
		return 0;
	return vcs_sync_record_locked(cluster, from, &record);
}
