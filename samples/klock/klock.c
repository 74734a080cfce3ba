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

enum word {
	WORD_WAIT,		/* to the end of the queue */
	WORD_HOLD,		/* since before this round: to its head */
	WORD_DROP,		/* out of it */
};

struct klock_msg {
	__le64 round;		/* void after the next one has begun */
	__le32 word;
	__le32 id;		/* of the sender's want */
	char name[NAME_SIZE];
};

/* What an open file of this node holds or waits for. */
struct want {
	struct list_head node;
	struct file *file;	/* NULL: given back, and the others have to be told */
	u32 id;
	u32 waiting;		/* in lock(); they keep it from being freed */
	bool told;		/* to all members, in this round */
	bool held;
	char name[NAME_SIZE];
};

struct place {
	struct list_head node;
	u32 nodeid;
	u32 id;
	char name[NAME_SIZE];
};

enum phase {
	STOPPED,
	TELLING,		/* what this node has, in the round */
	TOLD,
	RUNNING,		/* knows all, and may grant */
};

/* All below. The callbacks take it: no allocation under it may wait for I/O. */
static DEFINE_MUTEX(mutex);
static LIST_HEAD(wants);
static LIST_HEAD(queue);
static enum phase phase;
static bool over;		/* evicted, or being unloaded */
static u64 round;		/* that the queue belongs to */
static u32 local;
static u32 last_id;

static DECLARE_WAIT_QUEUE_HEAD(granted);
static struct workqueue_struct *wq;
static struct vcs_listener listener;

static void forget(struct want *want)
{
	list_del(&want->node);
	kfree(want);
}

static int tell_one(struct want *want)
{
	struct klock_msg msg = {
		.round = cpu_to_le64(round),
		.id = cpu_to_le32(want->id),
		.word = cpu_to_le32(!want->file ? WORD_DROP :
				    want->held ? WORD_HOLD : WORD_WAIT),
	};

	strscpy(msg.name, want->name, sizeof(msg.name));
	return vcs_listener_send(&listener, phase == TELLING ? round : 0, &msg,
				 sizeof(msg));
}

/* What the others do not know yet. */
static void tell(struct work_struct *work)
{
	unsigned int noio = memalloc_noio_save();
	struct want *want, *next;

	mutex_lock(&mutex);
	if (over || phase == STOPPED)
		goto unlock;
	list_for_each_entry_safe(want, next, &wants, node) {
		if (want->file && want->told)
			continue;
		/* Too many are on their way; or another round comes, and begins anew. */
		if (tell_one(want)) {
			queue_delayed_work(wq, to_delayed_work(work), 1);
			goto unlock;
		}
		want->told = true;
		if (!want->file)
			forget(want);
	}
	if (phase == TELLING) {
		phase = TOLD;
		vcs_listener_done(&listener, round);
	}
unlock:
	mutex_unlock(&mutex);
	memalloc_noio_restore(noio);
}

static DECLARE_DELAYED_WORK(tell_work, tell);

static void drop_locked(struct want *want)
{
	lockdep_assert_held(&mutex);
	want->file = NULL;
	if (want->told)
		queue_delayed_work(wq, &tell_work, 0);
	else
		forget(want);
}

/* Is the first in the queue one of this node's? */
static void grant_locked(const char *name)
{
	struct place *place, *first = NULL;
	struct want *want;

	lockdep_assert_held(&mutex);
	list_for_each_entry(place, &queue, node) {
		if (strcmp(place->name, name))
			continue;
		first = place;
		break;
	}
	if (!first || first->nodeid != local)
		return;
	list_for_each_entry(want, &wants, node)
		if (want->id == first->id && want->file)
			want->held = true;
	wake_up_all(&granted);
}

static void empty_queue(void)
{
	struct place *place, *next;

	list_for_each_entry_safe(place, next, &queue, node)
		kfree(place);
	INIT_LIST_HEAD(&queue);
}

static int on_stop(struct vcs_listener *l)
{
	mutex_lock(&mutex);
	phase = STOPPED;
	mutex_unlock(&mutex);
	return 0;
}

static int on_start(struct vcs_listener *l, const struct vcs_change *change)
{
	struct want *want, *next;

	mutex_lock(&mutex);
	phase = TELLING;
	round = change->recovery_seq;
	local = change->local->nodeid;
	empty_queue();
	list_for_each_entry_safe(want, next, &wants, node) {
		want->told = false;
		if (!want->file)
			forget(want);
	}
	queue_delayed_work(wq, &tell_work, 0);
	mutex_unlock(&mutex);
	return -EINPROGRESS;
}

static void on_finish(struct vcs_listener *l, u64 finished)
{
	struct want *want;

	mutex_lock(&mutex);
	phase = RUNNING;
	list_for_each_entry(want, &wants, node)
		grant_locked(want->name);
	mutex_unlock(&mutex);
}

static void change_queue_locked(u32 nodeid, const struct klock_msg *msg)
{
	u32 word = le32_to_cpu(msg->word), id = le32_to_cpu(msg->id);
	struct place *place, *next;

	lockdep_assert_held(&mutex);
	if (word == WORD_DROP) {
		list_for_each_entry_safe(place, next, &queue, node) {
			if (place->nodeid != nodeid || place->id != id)
				continue;
			list_del(&place->node);
			kfree(place);
		}
		return;
	}
	/* Without it this node would not agree with the others any more. */
	place = kmalloc(sizeof(*place), GFP_NOIO | __GFP_NOFAIL);
	place->nodeid = nodeid;
	place->id = id;
	strscpy(place->name, msg->name, sizeof(place->name));
	if (word == WORD_HOLD)
		list_add(&place->node, &queue);
	else
		list_add_tail(&place->node, &queue);
}

/* One of an earlier round was held back; its sender has told again what is still true. */
static int on_message(struct vcs_listener *l, u32 nodeid, const void *data,
		      size_t len)
{
	const struct klock_msg *msg = data;

	if (len != sizeof(*msg) || msg->name[NAME_SIZE - 1])
		return 0;
	mutex_lock(&mutex);
	if (le64_to_cpu(msg->round) == round) {
		change_queue_locked(nodeid, msg);
		if (phase == RUNNING)
			grant_locked(msg->name);
	}
	mutex_unlock(&mutex);
	return 0;
}

static void on_evicted(struct vcs_listener *l)
{
	mutex_lock(&mutex);
	over = true;
	mutex_unlock(&mutex);
	wake_up_all(&granted);
}

static const struct vcs_listener_ops ops = {
	.stop = on_stop,
	.start = on_start,
	.finish = on_finish,
	.message = on_message,
	.evicted = on_evicted,
};

/* Not storage_fence_ok: locks guard anything, so a node that failed has to be off. */
static struct vcs_listener listener = {
	.name = "klock",
	.level = VCS_LEVEL_LOCK,
	.owner = THIS_MODULE,
	.ops = &ops,
};

static struct want *find_locked(const struct file *file, const char *name)
{
	struct want *want;

	lockdep_assert_held(&mutex);
	list_for_each_entry(want, &wants, node)
		if (want->file == file && !strcmp(want->name, name))
			return want;
	return NULL;
}

static struct want *add_locked(struct want *want, struct file *file,
			       const char *name)
{
	lockdep_assert_held(&mutex);
	want->file = file;
	want->id = ++last_id;
	strscpy(want->name, name, sizeof(want->name));
	list_add_tail(&want->node, &wants);
	queue_delayed_work(wq, &tell_work, 0);
	return want;
}

static int lock(struct file *file, const char *name)
{
	struct want *want, *new = kzalloc(sizeof(*new), GFP_KERNEL);
	int err;

	if (!new)
		return -ENOMEM;
	mutex_lock(&mutex);
	want = find_locked(file, name);
	if (!want) {
		want = add_locked(new, file, name);
		new = NULL;
	}
	want->waiting++;
	mutex_unlock(&mutex);
	kfree(new);

	err = wait_event_interruptible(granted, want->held || over);
	mutex_lock(&mutex);
	want->waiting--;
	if (over)
		err = -ENOTCONN;
	else if (want->held)
		err = 0;
	else if (!want->waiting)
		drop_locked(want);
	mutex_unlock(&mutex);
	return err;
}

static int unlock(struct file *file, const char *name)
{
	struct want *want;
	int err = 0;

	mutex_lock(&mutex);
	want = find_locked(file, name);
	if (over)
		err = -ENOTCONN;
	else if (!want || !want->held || want->waiting)
		err = -ENOENT;
	else
		drop_locked(want);
	mutex_unlock(&mutex);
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
		err = lock(file, name);
	else if (!strcmp(verb, "unlock"))
		err = unlock(file, name);
	return err ? err : count;
}

static int klock_release(struct inode *inode, struct file *file)
{
	struct want *want, *next;

	mutex_lock(&mutex);
	list_for_each_entry_safe(want, next, &wants, node)
		if (want->file == file)
			drop_locked(want);
	mutex_unlock(&mutex);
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
static void end(void)
{
	struct want *want, *next;

	mutex_lock(&mutex);
	over = true;
	mutex_unlock(&mutex);
	vcs_unregister_listener(&listener);
	cancel_delayed_work_sync(&tell_work);
	destroy_workqueue(wq);
	empty_queue();
	list_for_each_entry_safe(want, next, &wants, node)
		kfree(want);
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
		end();
	return err;
}

static void __exit klock_exit(void)
{
	misc_deregister(&device);
	end();
}

module_init(klock_init);
module_exit(klock_exit);
MODULE_DESCRIPTION("Locks with names for the programs of a cluster");
MODULE_LICENSE("GPL");
