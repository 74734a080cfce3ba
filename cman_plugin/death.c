// SPDX-License-Identifier: GPL-2.0-only
/*
 * When the kernel panics, reboots or powers off, each member sends a death notice, so that the
 * others need not wait for the failure timeout. It then neither sends nor receives anything: a
 * heartbeat would keep it in the cluster, and the news of its eviction could turn a power-off into
 * a reboot or a panic.
 *
 * A reboot sends the notice like any other packet. A panic or an emergency restart cannot, and uses
 * the frames that send.c keeps ready. The hook for both is a kmsg dumper, which runs after the
 * panic notifiers and after the dumpers that were registered earlier, such as pstore.
 *
 * Locking: engines_lock serializes changes to the list of engines, which is read under RCU.
 */
#include <linux/kexec.h>
#include <linux/kmsg_dump.h>
#include <linux/panic_notifier.h>
#include <linux/random.h>
#include <linux/rculist.h>
#include <linux/reboot.h>

#include "compat.h"
#include "death.h"
#include "engine.h"
#include "frame.h"
#include "send.h"

bool cman_host_is_dying;

static DEFINE_MUTEX(engines_lock);
static LIST_HEAD(engines);

void cman_death_add_engine(struct cman_engine *engine)
{
	mutex_lock(&engines_lock);
	list_add_rcu(&engine->death.node, &engines);
	mutex_unlock(&engines_lock);
}

void cman_death_del_engine(struct cman_engine *engine)
{
	mutex_lock(&engines_lock);
	list_del_rcu(&engine->death.node);
	mutex_unlock(&engines_lock);
	synchronize_rcu();
}

/* A clone shares its incarnation with the original, which may be healthy (safety.rst, P14). */
static bool may_announce(const struct cman_engine *engine)
{
	return !READ_ONCE(engine->death.cloned);
}

static int death_vmfork_notify(struct notifier_block *nb, unsigned long action, void *data)
{
	struct cman_engine *engine;

	rcu_read_lock();
	list_for_each_entry_rcu(engine, &engines, death.node)
		WRITE_ONCE(engine->death.cloned, true);
	rcu_read_unlock();
	return NOTIFY_DONE;
}

static int death_reboot_notify(struct notifier_block *nb, unsigned long action, void *data)
{
	struct cman_engine *engine;

	WRITE_ONCE(cman_host_is_dying, true);
	rcu_read_lock();
	list_for_each_entry_rcu(engine, &engines, death.node)
		if (may_announce(engine))
			cman_tx_send_death_notice(engine);
	rcu_read_unlock();
	return NOTIFY_DONE;
}

/* panic() enables interrupts again, so the heartbeat timer could go on running. */
static int death_panic_notify(struct notifier_block *nb, unsigned long action, void *data)
{
	WRITE_ONCE(cman_host_is_dying, true);
	return NOTIFY_DONE;
}

static void death_kmsg_dump(struct kmsg_dumper *dumper, cman_dump_arg arg)
{
	enum kmsg_dump_reason reason = cman_dump_reason(arg);
	struct cman_engine *engine;
	struct sk_buff *skb, *next;
	unsigned long flags;

	/* The kernel survives an oops, unless a panic follows. */
	if (reason == KMSG_DUMP_OOPS)
		return;
	WRITE_ONCE(cman_host_is_dying, true);
	/*
	 * With crash_kexec_post_notifiers, the crash kernel has yet to start. Touch no driver
	 * before it does, and do not bring the fence forward.
	 */
	if (reason == KMSG_DUMP_PANIC && kexec_crash_loaded())
		return;
	/* An NMI can interrupt any critical section, and on PREEMPT_RT a driver may sleep. */
	if (in_nmi() || IS_ENABLED(CONFIG_PREEMPT_RT))
		return;

	local_irq_save(flags);
	list_for_each_entry_rcu(engine, &engines, death.node) {
		if (!may_announce(engine))
			continue;
		skb_list_walk_safe(xchg(&engine->death.frames, NULL), skb, next) {
			skb_mark_not_on_list(skb);
			cman_frame_send_atomic(engine->transport.net, skb);
		}
	}
	local_irq_restore(flags);
}

static struct notifier_block death_vmfork_notifier = {
	.notifier_call = death_vmfork_notify,
	.priority = 1,			/* before the core reboots the clone */
};

static struct notifier_block death_reboot_notifier = {
	.notifier_call = death_reboot_notify,
	.priority = INT_MAX - 1,	/* after the core has tried to leave cleanly */
};

static struct notifier_block death_panic_notifier = {
	.notifier_call = death_panic_notify,
	.priority = INT_MAX,
};

static struct kmsg_dumper death_dumper = {
	.dump = death_kmsg_dump,
	.max_reason = KMSG_DUMP_EMERG,
};

int cman_death_init(void)
{
	int err;

	err = register_random_vmfork_notifier(&death_vmfork_notifier);
	if (err)
		return err;
	err = register_reboot_notifier(&death_reboot_notifier);
	if (err) {
		unregister_random_vmfork_notifier(&death_vmfork_notifier);
		return err;
	}
	atomic_notifier_chain_register(&panic_notifier_list, &death_panic_notifier);
	/* This fails only without CONFIG_PRINTK. A panic is then detected by its silence. */
	kmsg_dump_register(&death_dumper);
	return 0;
}

void cman_death_exit(void)
{
	kmsg_dump_unregister(&death_dumper);
	atomic_notifier_chain_unregister(&panic_notifier_list, &death_panic_notifier);
	unregister_reboot_notifier(&death_reboot_notifier);
	unregister_random_vmfork_notifier(&death_vmfork_notifier);
}
