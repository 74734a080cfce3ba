// SPDX-License-Identifier: GPL-2.0-only
/*
 * Exclusive locks with names, for the programs of all nodes of a cluster: a lock manager that
 * stands on messages alone.
 *
 *	exec 3<>/dev/klock
 *	echo lock disk >&3	# returns when this shell has the lock
 *	echo unlock disk >&3	# or close it
 *
 * Every member keeps the same queue of all that is held or waited for. The first with a name has
 * the lock of that name. Messages alone change the queue, and all members get them in one order.
 *
 * A round begins with an empty queue. Each member tells what its own programs hold and wait for; so
 * nothing of a node that has gone is left, and one that joins knows all when the round finishes.
 * Only then are locks granted again. What was held before stays held meanwhile.
 *
 * Nothing stops a program that believes to have a lock when its node is evicted: join with
 * on_eviction=reboot.
 */
#include <linux/fs.h>
#include <linux/list.h>
#include <linux/miscdevice.h>
#include <linux/module.h>
#include <linux/mutex.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/string.h>
#include <linux/uaccess.h>
#include <linux/vcs.h>
#include <linux/wait.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>

#define NAME_SIZE	32

enum klock_op {
	KLOCK_OP_WAIT,		/* to the end of the queue */
	KLOCK_OP_HOLD,		/* since before this round: to its head */
	KLOCK_OP_DROP,		/* out of it */
};

struct klock_msg {
	__le64 recovery_seq;	/* void after the next one has begun */
	__le32 op;
	__le32 id;		/* of the sender's want */
	char name[NAME_SIZE];
};

/* What an open file of this node holds or waits for. */
struct klock_request {
	struct list_head node;
	struct file *file;	/* NULL: given back, and the others have to be told */
	u32 id;
	u32 nr_waiters;		/* in klock_lock(); they keep it from being freed */
	bool sent;		/* to all members, in this round */
	bool held;
	char name[NAME_SIZE];
};

struct klock_entry {
	struct list_head node;
	u32 nodeid;
	u32 id;
	char name[NAME_SIZE];
};

enum klock_phase {
	KLOCK_STOPPED,
	KLOCK_SYNCING,		/* what this node has, in the round */
	KLOCK_SYNCED,
	KLOCK_RUNNING,		/* knows all, and may grant */
};

/* All below. The callbacks take it: no allocation under it may wait for I/O. */
static DEFINE_MUTEX(klock_mutex);
static LIST_HEAD(requests);
static LIST_HEAD(queue);
static enum klock_phase phase;
static bool shut_down;		/* evicted, or being unloaded */
static u64 recovery_seq;	/* that the queue belongs to */
static u32 local_nodeid;
static u32 last_id;

static DECLARE_WAIT_QUEUE_HEAD(grant_wait);
static struct workqueue_struct *wq;
static struct vcs_listener listener;

static void request_free(struct klock_request *req)
{
	list_del(&req->node);
	kfree(req);
}

static int request_send(struct klock_request *req)
{
	struct klock_msg msg = {
		.recovery_seq = cpu_to_le64(recovery_seq),
		.id = cpu_to_le32(req->id),
		.op = cpu_to_le32(!req->file ? KLOCK_OP_DROP :
				  req->held ? KLOCK_OP_HOLD : KLOCK_OP_WAIT),
	};

	strscpy(msg.name, req->name, sizeof(msg.name));
	return vcs_listener_send(&listener, phase == KLOCK_SYNCING ? recovery_seq : 0, &msg,
				 sizeof(msg));
}

/* What the others do not know yet. */
static void klock_send_requests(struct work_struct *work)
{
	unsigned int noio = memalloc_noio_save();
	struct klock_request *req, *next;

	mutex_lock(&klock_mutex);
	if (shut_down || phase == KLOCK_STOPPED)
		goto out;
	list_for_each_entry_safe(req, next, &requests, node) {
		if (req->file && req->sent)
			continue;
		/* Too many are on their way; or another round comes, and begins anew. */
		if (request_send(req)) {
			queue_delayed_work(wq, to_delayed_work(work), 1);
			goto out;
		}
		req->sent = true;
		if (!req->file)
			request_free(req);
	}
	if (phase == KLOCK_SYNCING) {
		phase = KLOCK_SYNCED;
		vcs_listener_done(&listener, recovery_seq);
	}
out:
	mutex_unlock(&klock_mutex);
	memalloc_noio_restore(noio);
}

static DECLARE_DELAYED_WORK(send_work, klock_send_requests);

static void request_drop_locked(struct klock_request *req)
{
	lockdep_assert_held(&klock_mutex);
	req->file = NULL;
	if (req->sent)
		queue_delayed_work(wq, &send_work, 0);
	else
		request_free(req);
}

/* Is the first in the queue one of this node's? */
static void klock_grant_locked(const char *name)
{
	struct klock_entry *entry, *first = NULL;
	struct klock_request *req;

	lockdep_assert_held(&klock_mutex);
	list_for_each_entry(entry, &queue, node) {
		if (strcmp(entry->name, name))
			continue;
		first = entry;
		break;
	}
	if (!first || first->nodeid != local_nodeid)
		return;
	list_for_each_entry(req, &requests, node)
		if (req->id == first->id && req->file)
			req->held = true;
	wake_up_all(&grant_wait);
}

static void queue_clear(void)
{
	struct klock_entry *entry, *next;

	list_for_each_entry_safe(entry, next, &queue, node)
		kfree(entry);
	INIT_LIST_HEAD(&queue);
}

static int klock_stop(struct vcs_listener *l)
{
	mutex_lock(&klock_mutex);
	phase = KLOCK_STOPPED;
	mutex_unlock(&klock_mutex);
	return 0;
}

static int klock_start(struct vcs_listener *l, const struct vcs_change *change)
{
	struct klock_request *req, *next;

	mutex_lock(&klock_mutex);
	phase = KLOCK_SYNCING;
	recovery_seq = change->recovery_seq;
	local_nodeid = change->local->nodeid;
	queue_clear();
	list_for_each_entry_safe(req, next, &requests, node) {
		req->sent = false;
		if (!req->file)
			request_free(req);
	}
	queue_delayed_work(wq, &send_work, 0);
	mutex_unlock(&klock_mutex);
	return -EINPROGRESS;
}

static void klock_finish(struct vcs_listener *l, u64 seq)
{
	struct klock_request *req;

	mutex_lock(&klock_mutex);
	phase = KLOCK_RUNNING;
	list_for_each_entry(req, &requests, node)
		klock_grant_locked(req->name);
	mutex_unlock(&klock_mutex);
}

static void queue_apply_locked(u32 nodeid, const struct klock_msg *msg)
{
	u32 op = le32_to_cpu(msg->op), id = le32_to_cpu(msg->id);
	struct klock_entry *entry, *next;

	lockdep_assert_held(&klock_mutex);
	if (op == KLOCK_OP_DROP) {
		list_for_each_entry_safe(entry, next, &queue, node) {
			if (entry->nodeid != nodeid || entry->id != id)
				continue;
			list_del(&entry->node);
			kfree(entry);
		}
		return;
	}
	/* Without it this node would not agree with the others any more. */
	entry = kmalloc(sizeof(*entry), GFP_NOIO | __GFP_NOFAIL);
	entry->nodeid = nodeid;
	entry->id = id;
	strscpy(entry->name, msg->name, sizeof(entry->name));
	if (op == KLOCK_OP_HOLD)
		list_add(&entry->node, &queue);
	else
		list_add_tail(&entry->node, &queue);
}

/* One of an earlier round was held back; its sender has told again what is still true. */
static int klock_message(struct vcs_listener *l, u32 nodeid, const void *data,
			 size_t len)
{
	const struct klock_msg *msg = data;

	if (len != sizeof(*msg) || msg->name[NAME_SIZE - 1])
		return 0;
	mutex_lock(&klock_mutex);
	if (le64_to_cpu(msg->recovery_seq) == recovery_seq) {
		queue_apply_locked(nodeid, msg);
		if (phase == KLOCK_RUNNING)
			klock_grant_locked(msg->name);
	}
	mutex_unlock(&klock_mutex);
	return 0;
}

static void klock_evicted(struct vcs_listener *l)
{
	mutex_lock(&klock_mutex);
	shut_down = true;
	mutex_unlock(&klock_mutex);
	wake_up_all(&grant_wait);
}

static const struct vcs_listener_ops ops = {
	.stop = klock_stop,
	.start = klock_start,
	.finish = klock_finish,
	.message = klock_message,
	.evicted = klock_evicted,
};

/* Not storage_fence_ok: locks guard anything, so a node that failed has to be off. */
static struct vcs_listener listener = {
	.name = "klock",
	.level = VCS_LEVEL_LOCK,
	.owner = THIS_MODULE,
	.ops = &ops,
};

static struct klock_request *request_find_locked(const struct file *file, const char *name)
{
	struct klock_request *req;

	lockdep_assert_held(&klock_mutex);
	list_for_each_entry(req, &requests, node)
		if (req->file == file && !strcmp(req->name, name))
			return req;
	return NULL;
}

static struct klock_request *request_add_locked(struct klock_request *req, struct file *file,
						const char *name)
{
	lockdep_assert_held(&klock_mutex);
	req->file = file;
	req->id = ++last_id;
	strscpy(req->name, name, sizeof(req->name));
	list_add_tail(&req->node, &requests);
	queue_delayed_work(wq, &send_work, 0);
	return req;
}

static int klock_lock(struct file *file, const char *name)
{
	struct klock_request *req, *new = kzalloc(sizeof(*new), GFP_KERNEL);
	int err;

	if (!new)
		return -ENOMEM;
	mutex_lock(&klock_mutex);
	req = request_find_locked(file, name);
	if (!req) {
		req = request_add_locked(new, file, name);
		new = NULL;
	}
	req->nr_waiters++;
	mutex_unlock(&klock_mutex);
	kfree(new);

	err = wait_event_interruptible(grant_wait, req->held || shut_down);
	mutex_lock(&klock_mutex);
	req->nr_waiters--;
	if (shut_down)
		err = -ENOTCONN;
	else if (req->held)
		err = 0;
	else if (!req->nr_waiters)
		request_drop_locked(req);
	mutex_unlock(&klock_mutex);
	return err;
}

static int klock_unlock(struct file *file, const char *name)
{
	struct klock_request *req;
	int err = 0;

	mutex_lock(&klock_mutex);
	req = request_find_locked(file, name);
	if (shut_down)
		err = -ENOTCONN;
	else if (!req || !req->held || req->nr_waiters)
		err = -ENOENT;
	else
		request_drop_locked(req);
	mutex_unlock(&klock_mutex);
	return err;
}

static ssize_t klock_write(struct file *file, const char __user *from,
			   size_t count, loff_t *pos)
{
	char line[NAME_SIZE + 16], *name, *verb;
	int err = -EINVAL;

	if (count >= sizeof(line))
		return -EINVAL;
	if (copy_from_user(line, from, count))
		return -EFAULT;
	line[count] = '\0';
	name = strim(line);
	verb = strsep(&name, " ");
	if (!name || !*name || strlen(name) >= NAME_SIZE)
		return -EINVAL;
	if (!strcmp(verb, "lock"))
		err = klock_lock(file, name);
	else if (!strcmp(verb, "unlock"))
		err = klock_unlock(file, name);
	return err ? err : count;
}

static int klock_release(struct inode *inode, struct file *file)
{
	struct klock_request *req, *next;

	mutex_lock(&klock_mutex);
	list_for_each_entry_safe(req, next, &requests, node)
		if (req->file == file)
			request_drop_locked(req);
	mutex_unlock(&klock_mutex);
	return 0;
}

static const struct file_operations fops = {
	.owner = THIS_MODULE,
	.write = klock_write,
	.release = klock_release,
	.llseek = noop_llseek,
};

static struct miscdevice device = {
	.minor = MISC_DYNAMIC_MINOR,
	.name = "klock",
	.fops = &fops,
};

static char *cluster;
module_param(cluster, charp, 0444);
MODULE_PARM_DESC(cluster, "name of the cluster; its join must have been asked for");

/* Nobody has the device open: what is left are words that the others have no use for. */
static void klock_cleanup(void)
{
	struct klock_request *req, *next;

	mutex_lock(&klock_mutex);
	shut_down = true;
	mutex_unlock(&klock_mutex);
	vcs_unregister_listener(&listener);
	cancel_delayed_work_sync(&send_work);
	destroy_workqueue(wq);
	queue_clear();
	list_for_each_entry_safe(req, next, &requests, node)
		kfree(req);
}

static int __init klock_init(void)
{
	struct vcs_cluster *vcs = NULL;
	int err = -ENOMEM;

	if (cluster)
		vcs = vcs_cluster_get(&init_net, cluster);
	if (!vcs)
		return -ENODEV;
	/* Others wait for what it does, also when memory is short. */
	wq = alloc_ordered_workqueue("klock", WQ_MEM_RECLAIM);
	if (wq)
		err = vcs_register_listener(vcs, &listener);
	vcs_cluster_put(vcs);
	if (err) {
		if (wq)
			destroy_workqueue(wq);
		return err;
	}
	err = misc_register(&device);
	if (err)
		klock_cleanup();
	return err;
}

static void __exit klock_exit(void)
{
	misc_deregister(&device);
	klock_cleanup();
}

module_init(klock_init);
module_exit(klock_exit);
MODULE_DESCRIPTION("Locks with names for the programs of a cluster");
MODULE_LICENSE("GPL");
