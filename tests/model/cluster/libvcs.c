// SPDX-License-Identifier: GPL-2.0-only
/*
 * The libvcs functions that the daemons use. They call the real core of their
 * node directly, in place of libvcs, netlink and vcs/admin.
 */
/* The core's struct vcs_group is not the library's. */
#define vcs_group core_group
#include "vcs/listener/group_proto.h"
#include "vcs/listener/user.h"
#undef vcs_group
/* The library and the core each have a structure of this name. */
#define vcs_fence_request libvcs_fence_request
#include "tools/libvcs/libvcs.h"

#include "process.h"
#include "tests/model/kernel/core_init.h"

#define DEFAULT_TIMEOUT_MS	10000
#define PORTS_MAX		4096
#define REPLIES_MAX		64
#define LIST_MAX		(2 * VCS_GROUP_MEMBERS_MAX)

struct vcs_group {
	struct process *process;
	char name[VCS_LISTENER_NAME_MAX + 1];
	struct sock sock;
	struct file file;		/* readable when a callback is pending */
	int fd;
	u64 cookie, timeout_ns, last_call, outbox_full_until;
	struct vcs_group_ops ops;
	void *arg;
	bool dispatching, left;
	struct group_state state;

	/* The callback that was fetched last. */
	struct vcs_user_call call;
	struct vcs_group_change change;
	struct vcs_group_member members[LIST_MAX], departed[LIST_MAX], failed[LIST_MAX];
	u8 data[VCS_GROUP_MESSAGE_MAX];
};

uint32_t libvcs_failure_rate;

static const struct vcs_error error = { ENOBUFS, "", "the call has failed" };
static struct vcs_group *groups[PORTS_MAX];	/* by port; never freed */
static u32 nr_groups;
static struct file *event_files[CLUSTER_NODES_MAX];

/* Evaluates a call of the core as a system call. */
#define in_kernel(call) \
	({ int _ret; task_enter_kernel(); _ret = (call); task_leave_kernel(); _ret; })
#define group_call(group, call) \
	({ task_delay(); (group)->last_call = task_now(); in_kernel(call); })

/* Groups */

static void notify_listener(u32 port)
{
	file_notify(&groups[port]->file);
}

static void reap_sockets(void *unused)
{
	vcs_users_detach_closed_clients();
}

static void release_socket(struct file *file)
{
	container_of(file, struct vcs_group, file)->sock.dead = true;
	task_begin("close socket", reap_sockets, NULL);
}

void libvcs_close_sockets(const struct cluster_node *node)
{
	u32 i;

	for (i = 0; i < nr_groups; i++)
		groups[i]->sock.dead |= groups[i]->process->node == node;
	vcs_users_detach_closed_clients();
}

/* No injected fault stalls a daemon, so the core must never time out a client. */
void libvcs_check_stalled(const struct cluster_node *node)
{
	u32 i;

	for (i = 0; i < nr_groups; i++) {
		const struct vcs_group *group = groups[i];

		if (group->process->node == node && !group->sock.dead &&
		    (group->file.queue || group->dispatching) &&
		    task_now() - group->last_call >= group->timeout_ns)
			model_fail("node %u: the daemon stalled in group %s", node->nodeid,
				   group->name);
	}
}

struct group_state libvcs_group_state(const char *name)
{
	u32 i;

	for (i = 0; i < nr_groups; i++)
		if (groups[i]->process == process_current() && !groups[i]->sock.dead &&
		    !strcmp(groups[i]->name, name))
			return groups[i]->state;
	return (struct group_state){ 0 };
}

static int register_listener(struct vcs_group *group, const struct vcs_group_options *given)
{
	const struct vcs_user_options options = {
		.level = given->level, .storage_fence_ok = given->storage_fence_ok,
		.self_fence = given->self_fence, .dirty = !given->start_clean,
		.timeout_ms = given->timeout_ms ?: DEFAULT_TIMEOUT_MS,
	};
	struct vcs_cluster *cluster = vcs_cluster_get(group->sock.net, CLUSTER);
	struct vcs_user_last_start last_start;
	int err;

	if (!cluster || WARN_ON(nr_groups == PORTS_MAX))
		return -ENOENT;
	group->timeout_ns = options.timeout_ms * MS;
	groups[nr_groups++] = group;
	core_listener_ready = notify_listener;
	err = vcs_user_listen(cluster, group->name, &options, &group->sock, nr_groups - 1,
			      &group->cookie, &last_start);
	group->sock.dead = err;
	vcs_cluster_put(cluster);
	return err;
}

int vcs_group_open(struct vcs_group **handle, const char *cluster, const char *name,
		   const struct vcs_group_options *options, const struct vcs_group_ops *ops,
		   void *arg, struct vcs_error *e)
{
	struct vcs_group *group = xcalloc(1, sizeof(*group));
	int err = -ENOBUFS;

	group->process = process_current();
	strscpy(group->name, name, sizeof(group->name));
	group->sock.net = group->process->node->net;
	group->file.release = release_socket;
	group->ops = *ops;
	group->arg = arg;
	group->state.handle = group;
	group->fd = process_open(&group->file);
	if (!random_chance(libvcs_failure_rate))
		err = group_call(group, register_listener(group, options));
	if (err == -EBUSY)
		model_fail("node %u joins %s twice", group->process->node->nodeid, name);
	if (err)
		vcs_group_close(group);
	*handle = err ? NULL : group;
	*e = error;
	return err;
}

void vcs_group_close(struct vcs_group *group)
{
	if (group)
		__wrap_close(group->fd);
}

int vcs_group_fd(const struct vcs_group *group)
{
	return group->fd;
}

const struct vcs_error *vcs_group_error(const struct vcs_group *group)
{
	return &error;
}

static void copy_departed(struct vcs_group_member *to, const struct vcs_departed *from, u32 nr)
{
	for (; nr; nr--, from++)
		*to++ = (struct vcs_group_member){
			.incarnation = from->incarnation, .nodeid = from->nodeid,
			.withdrawn = from->reason == VCS_LEAVE_WITHDRAWN,
		};
}

static void copy_change(struct vcs_group *group, const struct vcs_change *change)
{
	u32 i, j;

	group->change = (struct vcs_group_change){
		.recovery_seq = change->recovery_seq,
		.local = change->local->nodeid,
		.first = change->first,
		.nr_members = change->nr_members,
		.members = group->members,
		.nr_left = change->nr_left,
		.left = group->departed,
		.nr_failed = change->nr_failed,
		.failed = group->failed,
	};
	for (i = 0; i < change->nr_members; i++) {
		const struct vcs_member *member = &change->members[i];

		group->members[i] = (struct vcs_group_member){
			.incarnation = member->incarnation, .joined_seq = member->joined_seq,
			.nodeid = member->nodeid, .addr = member->addr,
		};
		for (j = 0; j < change->nr_joined; j++)
			group->members[i].joined |= change->joined[j].nodeid == member->nodeid;
	}
	copy_departed(group->departed, change->left, change->nr_left);
	copy_departed(group->failed, change->failed, change->nr_failed);
}

static int copy_call(const struct vcs_user_call *call, void *arg)
{
	struct vcs_group *group = arg;

	group->call = *call;
	if (call->call == VCS_LISTENER_CB_START)
		copy_change(group, call->change);
	else if (call->call == VCS_LISTENER_CB_MESSAGE)
		memcpy(group->data, call->data, call->len);
	return 0;
}

static void invoke_callback(struct vcs_group *group)
{
	const struct vcs_user_call *call = &group->call;
	const struct vcs_group_ops *ops = &group->ops;

	if (call->call == VCS_LISTENER_CB_STOP) {
		group->state.running = false;
		if (!ops->stop(group, group->arg) && !group->left)
			group_call(group, vcs_user_complete_stop(group->cookie));
	} else if (call->call == VCS_LISTENER_CB_START) {
		model_log("node %u: %s starts recovery %llx with %zu members", group->change.local,
			  group->name, call->recovery_seq, group->change.nr_members);
		group->state.recovery_seq = call->recovery_seq;
		if (!ops->start(group, &group->change, group->arg) && !group->left)
			vcs_group_done(group, call->recovery_seq);
	} else if (call->call == VCS_LISTENER_CB_FINISH) {
		group->state.running = call->recovery_seq;
		ops->finish(group, call->recovery_seq, group->arg);
	} else if (call->call == VCS_LISTENER_CB_MESSAGE) {
		ops->message(group, call->nodeid, group->data, call->len, group->arg);
	} else if (call->call == VCS_LISTENER_CB_EVICTED) {
		ops->evicted(group, group->arg);
	}
}

int vcs_group_dispatch(struct vcs_group *group)
{
	u64 notification;
	int err;

	if (group->file.queue)
		__wrap_read(group->fd, &notification, sizeof(notification));
	group->dispatching = true;
	do {
		if (random_chance(libvcs_failure_rate)) {
			/* The kernel does the same when it cannot send the reply. */
			group_call(group, (vcs_user_renotify(group->cookie), 0));
			err = -ENOBUFS;
			break;
		}
		err = group_call(group, vcs_user_next_callback(group->cookie, group->call.number,
							       copy_call, group));
		if (err)
			model_fail("node %u: the core dropped the stalled listener %s",
				   group->process->node->nodeid, group->name);
		invoke_callback(group);
	} while (!group->left && group->call.call != VCS_LISTENER_CB_NONE);
	group->dispatching = false;
	return err;
}

int vcs_group_done(struct vcs_group *group, uint64_t seq)
{
	return group_call(group, vcs_user_complete_start(group->cookie, seq));
}

int vcs_group_send(struct vcs_group *group, uint64_t seq, const void *data, size_t len)
{
	/* Simulate a daemon that sends so much during this recovery that its outbox stays full. */
	if (seq && task_now() >= group->outbox_full_until &&
	    random_chance(20 * libvcs_failure_rate))
		group->outbox_full_until = task_now() + random_below(SECOND);
	if ((seq && task_now() < group->outbox_full_until) || random_chance(libvcs_failure_rate))
		return -EAGAIN;
	return group_call(group, vcs_user_send(group->cookie, seq, data, len));
}

int vcs_group_set_waiting_for(struct vcs_group *group, const char *what)
{
	return group_call(group, vcs_user_set_wait_cond(group->cookie, what));
}

int vcs_group_withdraw(struct vcs_group *group)
{
	return group_call(group, vcs_user_withdraw(group->cookie));
}

int vcs_group_leave(struct vcs_group *group)
{
	int err = random_chance(libvcs_failure_rate) ? -ENOBUFS :
		  group_call(group, vcs_user_leave(group->cookie));

	group->left = !err;
	return err;
}

/* Clients */

struct vcs_message {
	u64 attrs[VCS_A_MAX + 1];
	struct sockaddr_storage addr;
	char listener[VCS_LISTENER_NAME_MAX + 1];
};

struct vcs_client {
	enum vcs_cmd cmd;
	struct vcs_message request, replies[REPLIES_MAX];
	struct file events;
	int fd;
};

int vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	*client = xcalloc(1, sizeof(**client));
	return 0;
}

void vcs_client_close(struct vcs_client *client) { }

const struct vcs_error *vcs_client_error(const struct vcs_client *client)
{
	return &error;
}

int vcs_client_subscribe(struct vcs_client *client, const char *group)
{
	event_files[process_current()->node->nodeid - 1] = &client->events;
	client->fd = process_open(&client->events);
	return 0;
}

void libvcs_notify_view(const struct cluster_node *node)
{
	if (event_files[node->nodeid - 1])
		file_notify(event_files[node->nodeid - 1]);
}

int vcs_client_fd(const struct vcs_client *client)
{
	return client->fd;
}

int vcs_client_dispatch(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	static const struct vcs_message event = { .attrs[VCS_A_EVENT] = VCS_EVENT_VIEW };
	u64 notification;

	if (__wrap_read(client->fd, &notification, sizeof(notification)) > 0)
		fn(&event, arg);
	return 0;
}

void vcs_client_begin(struct vcs_client *client, enum vcs_cmd cmd)
{
	client->cmd = cmd;
}

void vcs_client_put_string(struct vcs_client *client, enum vcs_attr attr, const char *value) { }

void vcs_client_put_u32(struct vcs_client *client, enum vcs_attr attr, uint32_t value)
{
	client->request.attrs[attr] = value;
}

void vcs_client_put_u64(struct vcs_client *client, enum vcs_attr attr, uint64_t value)
{
	client->request.attrs[attr] = value;
}

static int list_group_members(struct vcs_client *client, struct vcs_cluster *cluster)
{
	struct vcs_group_info infos[REPLIES_MAX];
	u32 nr, i;

	mutex_lock(&cluster->lock);
	nr = vcs_groups_list_members_locked(cluster, infos, REPLIES_MAX);
	mutex_unlock(&cluster->lock);
	if (nr > REPLIES_MAX)
		model_fail("the groups have %u members", nr);
	for (i = 0; i < nr; i++) {
		client->replies[i] = (struct vcs_message){ .attrs = {
			[VCS_A_NODEID] = infos[i].nodeid,
			[VCS_A_GROUP_PHASE] = infos[i].phase,
		} };
		memcpy(client->replies[i].listener, infos[i].name, sizeof(infos[i].name));
	}
	return nr;
}

/* Returns the number of replies, or an error. */
static int execute_request(struct vcs_client *client)
{
	struct vcs_cluster *cluster = vcs_cluster_get(process_current()->node->net, CLUSTER);
	const struct vcs_view *view = cluster ? vcs_view_get(cluster) : NULL;
	const u64 *request = client->request.attrs;
	const struct vcs_member *member;
	int ret = 0;

	if (!cluster)
		return -ENOENT;
	if (client->cmd == VCS_CMD_FENCE)
		ret = vcs_fence_node(cluster, request[VCS_A_NODEID], request[VCS_A_INCARNATION],
				     NULL);
	else if (client->cmd == VCS_CMD_GET_CLUSTER)
		client->replies[ret++] = (struct vcs_message){ .attrs = {
			[VCS_A_STATE] = cluster->state,
			[VCS_A_INCARNATION] = cluster->incarnation,
			[VCS_A_CALLBACK_TIMEOUT_MS] = cluster->options.callback_timeout_ms,
			[VCS_A_QUORUM] = view ? view->quorum : 0,
		} };
	else if (client->cmd == VCS_CMD_GET_GROUP)
		ret = list_group_members(client, cluster);
	else if (view)
		vcs_view_for_each(member, view)
			client->replies[ret++] = (struct vcs_message){ .attrs = {
				[VCS_A_NODEID] = member->nodeid,
				[VCS_A_INCARNATION] = member->incarnation,
				[VCS_A_NODE_STATE] = VCS_NODE_MEMBER,
				[VCS_A_VOTES] = member->votes,
			}, .addr = member->addr };
	vcs_view_put(view);
	vcs_cluster_put(cluster);
	return ret;
}

int vcs_client_call(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	int ret, i;

	task_delay();
	ret = in_kernel(execute_request(client));
	for (i = 0; i < ret; i++)
		fn(&client->replies[i], arg);
	return min(ret, 0);
}

int vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	return random_chance(libvcs_failure_rate) ? -EINTR : vcs_client_call(client, fn, arg);
}

uint32_t vcs_message_u32(const struct vcs_message *message, enum vcs_attr attr)
{
	return message->attrs[attr];
}

uint64_t vcs_message_u64(const struct vcs_message *message, enum vcs_attr attr)
{
	return message->attrs[attr];
}

const char *vcs_message_string(const struct vcs_message *message, enum vcs_attr attr)
{
	return attr == VCS_A_LISTENER ? message->listener : CLUSTER;
}

struct sockaddr_storage vcs_message_address(const struct vcs_message *message, enum vcs_attr attr)
{
	return message->addr;
}
