// SPDX-License-Identifier: GPL-2.0-only
/*
 * A sample distributed lock manager built only on group messages. It offers named exclusive locks
 * to user space:
 *
 *	exec 3<>/dev/klock
 *	echo lock disk >&3	# returns when this shell holds the lock
 *	echo unlock disk >&3	# closing the file also unlocks
 *
 * Every member keeps a replica of one queue of lock requests, in which the first entry for a name
 * holds that lock. Only messages modify the queue, and all members receive them in the same order.
 *
 * Each recovery starts with an empty queue, and every member resends its local requests. This drops
 * the requests of departed nodes and gives new members the full state. During a recovery, held
 * locks stay held, but no new ones are granted.
 *
 * Nothing stops a lock holder from running after its node is evicted, so join the cluster with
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
	KLOCK_OP_WAIT,		/* append the request to the queue */
	KLOCK_OP_HOLD,		/* the sender already holds the lock: insert at the queue's head */
	KLOCK_OP_DROP,		/* remove the request from the queue */
};

struct klock_msg {
	__le64 recovery_seq;	/* recovery in which the message was sent */
	__le32 op;
	__le32 id;		/* request ID, unique for each sender */
	char name[NAME_SIZE];
};

/* A lock that a local open file holds or is waiting for. */
struct klock_request {
	struct list_head node;
	struct file *file;	/* NULL after unlock, until KLOCK_OP_DROP is sent */
	u32 id;
	u32 nr_waiters;		/* tasks waiting for this request in klock_lock() */
	bool sent;		/* sent to the group since the last start() */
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
	KLOCK_SYNCING,		/* resending the local requests after start() */
	KLOCK_SYNCED,
	KLOCK_RUNNING,		/* the queue is complete; locks may be granted */
};

/* Protects the state below. Listener callbacks take this mutex, so use GFP_NOIO under it. */
static DEFINE_MUTEX(klock_mutex);
static LIST_HEAD(requests);
static LIST_HEAD(queue);
static enum klock_phase phase;
static bool shut_down;		/* the node was evicted, or the module is unloading */
static u64 recovery_seq;	/* the recovery in which @queue was last rebuilt */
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

/* Send every request or release that the group has not seen yet. */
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
		/* Sending fails if too many messages are in flight, so retry later. */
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

/* Grant the lock if the first queue entry for @name is a local request. */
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

static void queue_apply_msg_locked(u32 nodeid, const struct klock_msg *msg)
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
	/* The allocation must not fail, because the queue must be identical on all nodes. */
	entry = kmalloc(sizeof(*entry), GFP_NOIO | __GFP_NOFAIL);
	entry->nodeid = nodeid;
	entry->id = id;
	strscpy(entry->name, msg->name, sizeof(entry->name));
	if (op == KLOCK_OP_HOLD)
		list_add(&entry->node, &queue);
	else
		list_add_tail(&entry->node, &queue);
}

/* Apply a message to the queue. Ignore it if it predates this recovery, which resent requests. */
static int klock_message(struct vcs_listener *l, u32 nodeid, const void *data, size_t len)
{
	const struct klock_msg *msg = data;

	if (len != sizeof(*msg) || msg->name[NAME_SIZE - 1])
		return 0;
	mutex_lock(&klock_mutex);
	if (le64_to_cpu(msg->recovery_seq) == recovery_seq) {
		queue_apply_msg_locked(nodeid, msg);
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

/* Leave storage_fence_ok unset: a lock can protect any resource, not only storage. */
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

static ssize_t klock_write(struct file *file, const char __user *from, size_t count, loff_t *pos)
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
MODULE_PARM_DESC(cluster, "name of the cluster; this node must be a member or joining");

/* Unregister the listener and free all requests. No file is open, so no lock is in use. */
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
	/* Other nodes wait for send_work, so it must make progress under memory pressure. */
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
MODULE_DESCRIPTION("Virtual Cluster Switch: sample distributed lock manager");
MODULE_LICENSE("GPL");
