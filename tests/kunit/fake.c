// SPDX-License-Identifier: GPL-2.0-only
/* Test doubles for the core's suites: a provider, recording listeners and a fence method. */
#include <kunit/test.h>
#include <linux/delay.h>
#include <linux/module.h>
#include <linux/seq_file.h>
#include <linux/slab.h>
#include <linux/umh.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>
#include <linux/vcs.h>

#include "fake.h"
#include "vcs/core/cluster.h"
#include "vcs/membership/leave.h"
#include "vcs/fence/priv.h"
#include "vcs/listener/message.h"
#include "vcs/msg/codec.h"
#include "vcs/msg/msg.h"
#include "vcs/msg/order.h"

#define TIMEOUT_MS	5000
/* Time to let pending work run. The test kernel skips idle time, so this costs no real time. */
#define QUIESCE_MS	50

struct fake fake;

struct queued_msg {
	struct list_head list;
	u32 sender;			/* 0: the first member */
	size_t len;
	u8 data[];
};

static struct queued_msg *dequeue_msg(void)
{
	struct queued_msg *msg = NULL;

	spin_lock(&fake.lock);
	if (!fake.hold_msgs && !list_empty(&fake.msgs)) {
		msg = list_first_entry(&fake.msgs, struct queued_msg, list);
		list_del(&msg->list);
	}
	spin_unlock(&fake.lock);
	return msg;
}

static void deliver_msg(const struct queued_msg *msg)
{
	vcs_deliver_msg(fake.cluster, &fake.uuid, fake.generation,
			msg->sender ?: fake.members[0].nodeid, msg->data, msg->len);
}

static void deliver_work(struct work_struct *work)
{
	struct queued_msg *msg;

	while ((msg = dequeue_msg())) {
		deliver_msg(msg);
		if (fake.deliver_twice)
			deliver_msg(msg);
		kfree(msg);
	}
}

/* Makes the messages that are queued now appear to come from @nodeid. */
static void set_sender_of_queued_msgs(u32 nodeid)
{
	struct queued_msg *msg;

	spin_lock(&fake.lock);
	list_for_each_entry(msg, &fake.msgs, list)
		msg->sender = nodeid;
	spin_unlock(&fake.lock);
}

int fake_nr_queued_msgs(void)
{
	struct queued_msg *msg;
	int nr = 0;

	spin_lock(&fake.lock);
	list_for_each_entry(msg, &fake.msgs, list)
		nr++;
	spin_unlock(&fake.lock);
	return nr;
}

bool fake_find_queued_msg(u8 type, struct vcs_msg *msg)
{
	struct queued_msg *queued;
	bool found = false;

	spin_lock(&fake.lock);
	list_for_each_entry(queued, &fake.msgs, list)
		if (!found && queued->data[0] == type)
			found = !vcs_msg_decode(msg, queued->data,
						queued->len - sizeof(struct vcs_order_stamp));
	spin_unlock(&fake.lock);
	return found;
}

void fake_release_msgs(void)
{
	fake.hold_msgs = false;
	schedule_work(&fake.deliver);
}

static int fake_join(struct vcs_cluster *cluster,
		     const struct vcs_join_args *args)
{
	fake.joins++;
	msleep(fake.join_ms);
	strscpy(fake.options, args->options, sizeof(fake.options));
	fake.has_key = args->key;
	if (args->key)
		memcpy(fake.key, args->key, sizeof(fake.key));
	vcs_set_provider_data(cluster, &fake);
	if (fake.hold_join) {
		WRITE_ONCE(fake.cluster, cluster);
		wait_for_completion(fake.hold_join);
	}
	WRITE_ONCE(fake.cluster, fake.join_error ? NULL : cluster);
	return fake.join_error;
}

static void drop_msgs(void)
{
	struct queued_msg *msg;

	cancel_work_sync(&fake.deliver);
	fake.hold_msgs = false;
	while ((msg = dequeue_msg()))
		kfree(msg);
}

static void fake_leave(struct vcs_cluster *cluster, enum vcs_leave_how how)
{
	fake.leaves++;
	fake.how = how;
	if (fake.hold_leave)
		wait_for_completion(fake.hold_leave);
	drop_msgs();
	fake.cluster = NULL;
}

static int fake_submit(struct vcs_cluster *cluster, const void *data,
		       size_t len)
{
	struct queued_msg *msg = kzalloc(sizeof(*msg) + len, GFP_KERNEL);

	if (!msg || fake.submit_error) {
		kfree(msg);
		return fake.submit_error ?: -EAGAIN;
	}
	msg->len = len;
	memcpy(msg->data, data, len);
	spin_lock(&fake.lock);
	list_add_tail(&msg->list, &fake.msgs);
	spin_unlock(&fake.lock);
	schedule_work(&fake.deliver);
	return 0;
}

static void fake_show(struct vcs_cluster *cluster, struct seq_file *seq)
{
	fake.shows++;
	seq_printf(seq, "generation: %llu\n", fake.generation);
	complete(&fake.in_show);
	if (fake.hold_show)
		wait_for_completion(fake.hold_show);
	fake.show_after_leave = fake.leaves;
}

bool fake_left_within(unsigned int ms)
{
	for (; ms && !READ_ONCE(fake.leaves); ms--)
		usleep_range(900, 1100);
	return fake.leaves;
}

static void fake_fenced(struct vcs_cluster *cluster, u64 cookie, enum vcs_fence_result result)
{
	WRITE_ONCE(fake.fence_result, result);
}

static const struct vcs_provider_ops fake_ops = {
	.join = fake_join,
	.leave = fake_leave,
	.submit = fake_submit,
	.fenced = fake_fenced,
	.show = fake_show,
};

static struct vcs_provider fake_provider = {
	.name = FAKE_PROVIDER,
	.ops = &fake_ops,
};

int fake_provider_register_with(u32 features)
{
	memset(&fake, 0, sizeof(fake));
	spin_lock_init(&fake.lock);
	init_completion(&fake.in_show);
	init_completion(&fake.unblock);
	INIT_LIST_HEAD(&fake.msgs);
	INIT_WORK(&fake.deliver, deliver_work);
	fake_provider.features = features;
	/* Do not inherit the cluster log of an earlier test. */
	vcs_clear_ended_clusters(vcs_net(&init_net));
	return vcs_register_provider(&fake_provider);
}

int fake_provider_register(void)
{
	return fake_provider_register_with(VCS_FEATURE_AGREED_MSGS);
}

static bool wait_for_state(struct vcs_cluster *cluster, enum vcs_cluster_state state)
{
	int ms;

	for (ms = 0; ms < TIMEOUT_MS; ms++) {
		if (READ_ONCE(cluster->state) == state)
			return true;
		usleep_range(900, 1100);
	}
	return false;
}

static struct vcs_listener *find_test_listener(struct vcs_cluster *cluster)
{
	struct vcs_listener *listener = NULL;
	struct vcs_listener_state *st;

	mutex_lock(&cluster->lock);
	vcs_listeners_for_each(st, cluster)
		if (st->owner == THIS_MODULE && !st->unregistering)
			listener = st->listener;
	mutex_unlock(&cluster->lock);
	return listener;
}

/*
 * Clean up after a failed assertion, which ends a test case before it calls fake_end_cluster().
 * Otherwise, vcs_unregister_provider() would wait forever for the node to leave the test case's
 * cluster. The cluster reference that the case held is leaked.
 */
static void end_abandoned_cluster(void)
{
	struct vcs_cluster *cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	struct vcs_listener *listener;

	complete_all(&fake.unblock);
	if (!cluster)
		return;
	while ((listener = find_test_listener(cluster)))
		vcs_unregister_listener(listener);
	vcs_cluster_leave(cluster, true);
	wait_for_state(cluster, VCS_CLUSTER_LEFT);
	fake_await_events(cluster);
	vcs_cluster_put(cluster);
}

void fake_provider_unregister(void)
{
	end_abandoned_cluster();
	vcs_unregister_provider(&fake_provider);
	drop_msgs();
}

int fake_init(struct kunit *test)
{
	return fake_provider_register();
}

void fake_exit(struct kunit *test)
{
	fake_provider_unregister();
}

static void add_member(u32 nodeid, u64 incarnation, u32 flags)
{
	u32 i = fake.nr_members++;

	for (; i && fake.members[i - 1].nodeid > nodeid; i--)
		fake.members[i] = fake.members[i - 1];
	fake.members[i] = (struct vcs_member) {
		.incarnation = incarnation,
		.joined_generation = fake.generation + 1,
		.nodeid = nodeid,
		.votes = 1,
		.flags = flags,
	};
}

void fake_add_node(u32 nodeid)
{
	add_member(nodeid, nodeid == 1 ? vcs_cluster_incarnation(fake.cluster) :
			   ++fake.last_incarnation, 0);
}

void fake_add_prev_fenced(u32 nodeid)
{
	add_member(nodeid, ++fake.last_incarnation, VCS_MEMBER_PREV_FENCED);
}

void fake_remove_node(u32 nodeid, enum vcs_leave_reason reason)
{
	u32 i;

	for (i = 0; fake.members[i].nodeid != nodeid; i++)
		;
	fake.departed[fake.nr_departed++] = (struct vcs_departed) {
		.incarnation = fake.members[i].incarnation,
		.nodeid = nodeid,
		.reason = reason,
	};
	fake.nr_members--;
	memmove(&fake.members[i], &fake.members[i + 1],
		(fake.nr_members - i) * sizeof(fake.members[0]));
}

static void fill_next_view(struct vcs_view_update *update)
{
	*update = (struct vcs_view_update) {
		.uuid = fake.uuid,
		.generation = fake.generation + 1,
		.expected_votes = fake.expected_votes ?: FAKE_MEMBERS,
		.quorum = fake.expected_votes / 2 + 1,
		.tie_breaker = fake.tie_breaker,
		.members = fake.members,
		.departed = fake.departed,
		.nr_members = fake.nr_members,
		.nr_departed = fake.nr_departed,
	};
}

int fake_publish_view(void)
{
	struct vcs_view_update update;

	fill_next_view(&update);
	fake.generation++;
	fake.nr_departed = 0;
	return vcs_publish_view(fake.cluster, &update, NULL);
}

int fake_try_publish(const char **reason)
{
	struct vcs_view_update update;
	int err;

	fill_next_view(&update);
	err = vcs_try_publish_view(fake.cluster, &update, reason);
	if (err != -ENOMEM) {
		fake.generation++;
		fake.nr_departed = 0;
	}
	return err;
}

int fake_set_quorate(bool quorate)
{
	return vcs_set_quorate(fake.cluster, &fake.uuid, fake.generation,
			       quorate, "test");
}

void fake_publish_quorate(struct kunit *test)
{
	KUNIT_ASSERT_EQ(test, fake_publish_view(), 0);
	KUNIT_ASSERT_EQ(test, fake_set_quorate(true), 0);
}

void fake_await_state(struct kunit *test, struct vcs_cluster *cluster,
		      enum vcs_cluster_state state)
{
	if (!wait_for_state(cluster, state))
		KUNIT_FAIL(test, "cluster state is %d, expected %d", cluster->state, state);
}

void fake_await_no_stateful_listeners(struct kunit *test, struct vcs_cluster *cluster)
{
	int ms;

	for (ms = 0; ms < TIMEOUT_MS; ms++) {
		if (!vcs_has_stateful_listeners(cluster))
			return;
		usleep_range(900, 1100);
	}
	KUNIT_FAIL(test, "a stateful listener is still registered");
}

void fake_await_join(struct kunit *test)
{
	int ms;

	for (ms = 0; ms < TIMEOUT_MS && !READ_ONCE(fake.cluster); ms++)
		usleep_range(900, 1100);
	KUNIT_ASSERT_NOT_NULL(test, fake.cluster);
}

struct vcs_cluster *fake_begin_join(struct kunit *test, const char *options)
{
	struct vcs_cluster *cluster;

	KUNIT_ASSERT_EQ(test, 0, vcs_join_cluster(&init_net, FAKE_CLUSTER,
						  FAKE_PROVIDER, options,
						  NULL));
	cluster = vcs_cluster_get(&init_net, FAKE_CLUSTER);
	KUNIT_ASSERT_NOT_NULL(test, cluster);
	fake_await_join(test);
	return cluster;
}

struct vcs_cluster *fake_join_as_member(struct kunit *test, const char *options)
{
	struct vcs_cluster *cluster = fake_begin_join(test, options);

	fake_add_node(1);
	fake_publish_quorate(test);
	return cluster;
}

void fake_end_cluster(struct kunit *test, struct vcs_cluster *cluster)
{
	vcs_cluster_leave(cluster, true);
	fake_await_state(test, cluster, VCS_CLUSTER_LEFT);
	/* Flush the delayed events, so that the next test case does not receive them. */
	fake_await_events(cluster);
	vcs_cluster_put(cluster);
}

struct vcs_cluster *fake_rejoin_with_state(struct kunit *test, struct vcs_cluster *cluster,
					   const char *options)
{
	struct list_head msgs;

	list_replace_init(&fake.msgs, &msgs);
	fake_end_cluster(test, cluster);
	cluster = fake_begin_join(test, options);
	fake.members[0].incarnation = cluster->incarnation;
	fake.members[0].joined_generation = fake.generation--;
	list_replace_init(&msgs, &fake.msgs);
	set_sender_of_queued_msgs(2);
	fake_publish_quorate(test);
	fake_release_msgs();
	flush_work(&fake.deliver);
	return cluster;
}

/* Configures failslab through a shell, because only user space can write to debugfs. */
void fake_set_failslab(struct kunit *test, unsigned int percent)
{
	char script[256];
	char *argv[5] = { "/bin/busybox", "sh", "-ec", script, NULL };
	char *envp[2] = { "PATH=/bin", NULL };

	scnprintf(script, sizeof(script),
		  "cd /sys/kernel/debug/failslab; echo Y >task-filter; echo N >ignore-gfp-wait; echo 0 >verbose; echo -1 >times; echo %u >probability",
		  percent);
	KUNIT_ASSERT_EQ(test, 0, call_usermodehelper(argv[0], argv, envp,
						     UMH_WAIT_PROC));
}

static void copy_newest_log_entry(struct vcs_cluster *cluster,
				  struct vcs_log_entry *entry)
{
	struct vcs_log_ring *ring = cluster->log;
	int i;

	spin_lock_irq(&ring->lock);
	for (i = 0; i < VCS_LOG_CATEGORIES * VCS_LOG_ENTRIES; i++)
		if (ring->entries[i].seq == ring->next - 1)
			*entry = ring->entries[i];
	spin_unlock_irq(&ring->lock);
}

void fake_expect_log(struct kunit *test, struct vcs_cluster *cluster,
		     enum vcs_log_code code, const char *text)
{
	struct vcs_log_entry *entry;
	int ms;

	entry = kunit_kzalloc(test, sizeof(*entry), GFP_KERNEL);
	KUNIT_ASSERT_NOT_NULL(test, entry);
	for (ms = 0; ms < TIMEOUT_MS; ms++) {
		copy_newest_log_entry(cluster, entry);
		if (entry->code == code && !strcmp(entry->text, text))
			break;
		usleep_range(900, 1100);
	}
	KUNIT_EXPECT_EQ_MSG(test, entry->code, code, "%s", entry->text);
	KUNIT_EXPECT_STREQ(test, entry->text, text);
}

/* Flushes the work item that sends the deferred events. All other events are synchronous. */
void fake_await_events(struct vcs_cluster *cluster)
{
	flush_delayed_work(&cluster->notify.work);
}

static void spy_record(struct spy *spy, const char *text)
{
	struct spy_trace *trace = spy->trace;
	size_t len;

	spin_lock(&trace->lock);
	len = strlen(trace->text);
	scnprintf(trace->text + len, sizeof(trace->text) - len, "%s%s%s;",
		  trace == &spy->own_trace ? "" : spy->listener.name,
		  trace == &spy->own_trace ? "" : ".", text);
	spin_unlock(&trace->lock);
}

static struct spy *to_spy(struct vcs_listener *listener)
{
	return container_of(listener, struct spy, listener);
}

static void spy_stop(struct vcs_listener *listener)
{
	struct spy *spy = to_spy(listener);

	spy_record(spy, "stop");
	if (spy->unregister_in_stop)
		vcs_unregister_listener(listener);
	else if (!spy->defer_stop)
		vcs_listener_stopped(listener);
}

static void spy_start(struct vcs_listener *listener, const struct vcs_change *change)
{
	struct spy *spy = to_spy(listener);
	char text[128];
	int len;
	u32 i;

	spy->seq = change->id.seq;
	spy->change = change;
	len = scnprintf(text, sizeof(text), "start %llu.%u%s", spy->seq >> 32, (u32)spy->seq,
			change->first ? "*" : "");
	for (i = 0; i < change->nr_members; i++)
		if (change->members[i].joined)
			len += scnprintf(text + len, sizeof(text) - len, " +%u",
					 change->members[i].nodeid);
	for (i = 0; i < change->nr_left; i++)
		len += scnprintf(text + len, sizeof(text) - len, " -%u",
				 change->left[i].nodeid);
	for (i = 0; i < change->nr_failed; i++)
		len += scnprintf(text + len, sizeof(text) - len, " !%u",
				 change->failed[i].nodeid);
	spy_record(spy, text);
	complete(&spy->in_start);
	if (spy->hold_start)
		wait_for_completion(spy->hold_start);
	if (!spy->defer_start)
		vcs_listener_done(listener, change->id, spy->start_error);
}

static void spy_finish(struct vcs_listener *listener)
{
	struct spy *spy = to_spy(listener);
	char text[32];

	scnprintf(text, sizeof(text), "finish %llu.%u", spy->seq >> 32, (u32)spy->seq);
	spy_record(spy, text);
}

static void spy_message(struct vcs_listener *listener, u32 nodeid, const void *data, size_t len)
{
	struct spy *spy = to_spy(listener);
	char text[64];

	if (spy->hold_messages)
		vcs_listener_hold_message(listener);
	scnprintf(text, sizeof(text), "%u:%.*s", nodeid, (int)len,
		  (const char *)data);
	spy_record(spy, text);
}

void spy_cluster_changed(struct vcs_listener *listener, bool quorate)
{
	const struct vcs_view *view = vcs_view_get(listener);
	char text[48];

	scnprintf(text, sizeof(text), "view %llu%s", view->generation, quorate ? "" : " inquorate");
	vcs_view_put(view);
	spy_record(to_spy(listener), text);
}

static void spy_ended(struct vcs_listener *listener, int error)
{
	struct spy *spy = to_spy(listener);
	char text[32];

	scnprintf(text, sizeof(text), "ended %d", error);
	spy_record(spy, error == -ECONNABORTED ? "evicted" : text);
	if (spy->unregister_in_ended)
		vcs_unregister_listener(listener);
}

static const struct vcs_listener_ops spy_member_ops = {
	.stop = spy_stop,
	.start = spy_start,
	.finish = spy_finish,
	.message = spy_message,
	.ended = spy_ended,
};

static const struct vcs_listener_ops spy_observer_ops = {
	.cluster_changed = spy_cluster_changed,
	.ended = spy_ended,
};

void spy_init(struct spy *spy, const char *name, enum vcs_level level)
{
	memset(spy, 0, sizeof(*spy));
	spin_lock_init(&spy->own_trace.lock);
	spy->trace = &spy->own_trace;
	init_completion(&spy->in_start);
	spy->ops = level == VCS_LEVEL_OBSERVER ? spy_observer_ops : spy_member_ops;
	spy->listener = (struct vcs_listener) {
		.net = &init_net,
		.cluster = FAKE_CLUSTER,
		.name = name,
		.level = level,
		.owner = THIS_MODULE,
		.ops = &spy->ops,
	};
}

void spy_share_trace(struct spy *spy, struct spy *with)
{
	spy->trace = &with->own_trace;
}

void spy_register(struct kunit *test, struct vcs_cluster *cluster,
		  struct spy *spy)
{
	spy->listener.cluster = cluster->name;
	KUNIT_ASSERT_EQ(test, 0, vcs_register_listener(&spy->listener));
}

void spy_join(struct kunit *test, struct vcs_cluster *cluster, struct spy *spy,
	      const char *name, enum vcs_level level)
{
	spy_init(spy, name, level);
	spy_register(test, cluster, spy);
}

int spy_complete_start(struct spy *spy, u64 seq)
{
	return vcs_listener_done(&spy->listener, (struct vcs_recovery_id){ seq }, 0);
}

static bool trace_equals(struct spy_trace *trace, const char *text)
{
	bool equal;

	spin_lock(&trace->lock);
	equal = !strcmp(trace->text, text);
	spin_unlock(&trace->lock);
	return equal;
}

void spy_expect(struct kunit *test, struct spy *spy, const char *text)
{
	struct spy_trace *trace = spy->trace;
	int ms;

	for (ms = 0; ms < TIMEOUT_MS && !trace_equals(trace, text); ms++)
		usleep_range(900, 1100);
	msleep(QUIESCE_MS);
	KUNIT_EXPECT_STREQ(test, trace->text, text);
	spin_lock(&trace->lock);
	trace->text[0] = '\0';
	spin_unlock(&trace->lock);
}

void fake_expect_waiting(struct kunit *test, const char *name, enum vcs_phase phase,
			 const char *what)
{
	struct vcs_listener_info info = { .name = "" };
	u32 i;

	mutex_lock(&fake.cluster->lock);
	for (i = 0; !vcs_listener_get_info_locked(fake.cluster, i, &info); i++)
		if (!strcmp(info.name, name))
			break;
	mutex_unlock(&fake.cluster->lock);
	KUNIT_EXPECT_STREQ(test, info.name, name);
	KUNIT_EXPECT_EQ_MSG(test, info.phase, phase, "%s", name);
	KUNIT_EXPECT_STREQ_MSG(test, info.waiting_for, what, "%s", name);
}

/*
 * Delivers @msg as if from listener @name on @nodeid. Waits for the state transfer first, because
 * the core accepts no group messages until the transfer is complete. The first character of @name
 * serves as the listener's ID.
 */
static void peer_deliver(u32 nodeid, struct vcs_msg *msg, const char *name)
{
	int ms;

	msg->listener = *name;
	scnprintf(msg->hostname, sizeof(msg->hostname), "node%u", nodeid);
	mutex_lock(&fake.cluster->lock);
	for (ms = 0; ms < TIMEOUT_MS && !vcs_sync_is_done_locked(fake.cluster); ms++) {
		mutex_unlock(&fake.cluster->lock);
		usleep_range(900, 1100);
		mutex_lock(&fake.cluster->lock);
	}
	vcs_msg_dispatch_locked(fake.cluster, nodeid, msg);
	mutex_unlock(&fake.cluster->lock);
}

void fake_peer_join(u32 nodeid, const char *name, enum vcs_level level)
{
	u8 data[7 + 32] = { [0] = level, [2] = *name, [6] = strlen(name) };
	struct vcs_msg msg = {
		.type = VCS_MSG_GROUP_JOIN,
		.bytes = { .data = data, .len = 7 + strlen(name) },
	};

	memcpy(data + 7, name, strlen(name));
	peer_deliver(nodeid, &msg, name);
}

void fake_peer_leave(u32 nodeid, const char *name)
{
	u8 data[5] = { [0] = *name };
	struct vcs_msg msg = {
		.type = VCS_MSG_GROUP_LEAVE,
		.bytes = { .data = data, .len = sizeof(data) },
	};

	peer_deliver(nodeid, &msg, name);
}

static u64 group_recovery_seq(const char *name)
{
	struct vcs_group *group;
	u64 seq = 0;

	mutex_lock(&fake.cluster->lock);
	vcs_groups_for_each(group, fake.cluster->groups)
		if (!strcmp(group->name, name))
			seq = group->recovery_seq;
	mutex_unlock(&fake.cluster->lock);
	return seq;
}

void fake_peer_report_step(u32 nodeid, const char *name, enum vcs_slot_step step)
{
	u8 data[9] = { [8] = step };
	struct vcs_msg msg = {
		.type = VCS_MSG_GROUP_STEPS,
		.bytes = { .data = data, .len = sizeof(data) },
	};
	__le64 seq = cpu_to_le64(group_recovery_seq(name));

	memcpy(data, &seq, sizeof(seq));
	peer_deliver(nodeid, &msg, name);
}

void fake_peer_send(u32 nodeid, const char *name, bool in_recovery,
		    const char *text)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_GROUP_MESSAGE,
		.recovery_seq = in_recovery ? group_recovery_seq(name) : 0,
		.bytes = { .data = text, .len = strlen(text) },
	};

	peer_deliver(nodeid, &msg, name);
}

void fake_peer_report_read(u32 nodeid, const char *name, u64 messages)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_GROUP_READ,
		.messages = messages,
	};

	peer_deliver(nodeid, &msg, name);
}

void fake_fail_node(u32 nodeid)
{
	fake_peer_join(nodeid, "state", VCS_LEVEL_USER);
	fake_remove_node(nodeid, VCS_LEAVE_FAILED);
}

void fake_add_and_publish(struct kunit *test, u32 nodeid)
{
	fake_add_node(nodeid);
	fake_publish_quorate(test);
}

void fake_fail_and_publish(struct kunit *test, u32 nodeid)
{
	fake_fail_node(nodeid);
	fake_publish_quorate(test);
}

static struct vcs_fence_request *pending_request;

static int fake_method_begin(struct vcs_fence_request *request)
{
	WRITE_ONCE(pending_request, request);
	return 0;
}

static void fake_method_cancel(struct vcs_fence_request *request)
{
	fake.cancels++;
	WRITE_ONCE(pending_request, NULL);
}

struct vcs_fence_method fake_method = {
	.name = "kunit",
	.begin = fake_method_begin,
	.cancel = fake_method_cancel,
};

struct vcs_fence_request *fake_method_await_request(struct kunit *test)
{
	struct vcs_fence_request *request;
	int ms;

	for (ms = 0; ms < TIMEOUT_MS && !READ_ONCE(pending_request); ms++)
		usleep_range(900, 1100);
	request = pending_request;
	KUNIT_ASSERT_NOT_NULL(test, request);
	pending_request = NULL;
	return request;
}

void fake_method_await_capable(struct kunit *test, struct vcs_cluster *cluster)
{
	bool capable = false;
	int ms;

	for (ms = 0; ms < TIMEOUT_MS && !capable; ms++) {
		usleep_range(900, 1100);
		mutex_lock(&cluster->lock);
		capable = !bitmap_empty(cluster->fences->list.capable,
					     VCS_MEMBERS_MAX);
		mutex_unlock(&cluster->lock);
	}
	KUNIT_ASSERT_TRUE(test, capable);
}

static bool has_fence_entry(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
			    bool powered_off)
{
	const struct vcs_fence_list *list = &cluster->fences->list;
	const struct vcs_fence_entry *entry;
	bool found = false;

	mutex_lock(&cluster->lock);
	for (entry = list->entries; entry < list->entries + list->nr; entry++)
		if (entry->nodeid == nodeid && entry->incarnation == incarnation)
			found = powered_off ==
				(entry->state == VCS_FENCE_FENCED && !entry->storage_fenced);
	mutex_unlock(&cluster->lock);
	return found;
}

bool fake_fence_is_pending(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	return has_fence_entry(cluster, nodeid, incarnation, false);
}

void fake_await_fenced(struct kunit *test, struct vcs_cluster *cluster, u32 nodeid,
		       u64 incarnation)
{
	int ms;

	for (ms = 0; ms < TIMEOUT_MS; ms++) {
		if (has_fence_entry(cluster, nodeid, incarnation, true))
			return;
		usleep_range(900, 1100);
	}
	KUNIT_FAIL(test, "node %u is not fenced", nodeid);
}
