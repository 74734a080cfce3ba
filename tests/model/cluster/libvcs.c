// SPDX-License-Identifier: GPL-2.0-only
/*
 * The libvcs functions that the daemons use. These replacements call the real core of the daemon's
 * node directly, bypassing netlink and vcs/admin.
 */
/* Rename these structures of the core, because libvcs uses the same names (libvcs_names.h). */
#define vcs_change core_change
#define vcs_group_member core_member
#include "vcs/core/view.h"
#include "vcs/fence/request.h"
#include "vcs/listener/group_proto.h"
#include "vcs/listener/user.h"
#undef vcs_change
#undef vcs_group_member

#include "libvcs_names.h"
#include "tools/libvcs/libvcs.h"
/* Undo the renaming of libvcs_names.h: this file uses only the core's view types. */
#undef vcs_member
#undef vcs_view
#undef vcs_view_put

#include "process.h"
#include "tests/model/kernel/core_init.h"

#define DEFAULT_TIMEOUT_MS	10000
#define PORTS_MAX		4096
#define REPLIES_MAX		64
#define LIST_MAX		(2 * VCS_GROUP_MEMBERS_MAX)

struct vcs_listener {
	struct process *process;
	char name[VCS_LISTENER_NAME_MAX + 1];
	struct sock sock;
	struct sim_file file;		/* readable when a callback is pending */
	int fd;
	u64 cookie, timeout_ns, last_call;
	struct vcs_listener_ops ops;
	void *arg;
	bool dispatching, left;
	bool has_lost_request;		/* fetch nothing until the next notification */
	int rejection;			/* if set, skip registration; ended() gets this error */

	/* The callback that was fetched last. */
	struct vcs_user_call call;
	struct vcs_change change;
	struct vcs_group_member members[LIST_MAX], departed[LIST_MAX], failed[LIST_MAX];
	u8 data[VCS_GROUP_MESSAGE_MAX];
};

uint32_t libvcs_nr_lost_requests;
struct libvcs_rejection libvcs_rejection;

static const struct vcs_error error = { ENOBUFS, "", "the call has failed" };
static struct vcs_listener *listeners[PORTS_MAX];	/* indexed by port; never freed */
static u32 nr_listeners;
static struct sim_file *event_files[CLUSTER_NODES_MAX];

/* Evaluates @call, a call into the core, as if it were a system call. */
#define in_kernel(call) \
	({ int _ret; task_enter_kernel(); _ret = (call); task_leave_kernel(); _ret; })
#define listener_call(listener, call) \
	({ task_random_delay(); (listener)->last_call = task_now(); in_kernel(call); })

/* Listeners */

static void notify_listener(u32 port)
{
	file_make_readable(&listeners[port]->file);
}

static void detach_closed_clients(void *unused)
{
	vcs_users_detach_closed_clients();
}

static void release_socket(struct sim_file *file)
{
	container_of(file, struct vcs_listener, file)->sock.dead = true;
	task_spawn_kernel("close socket", detach_closed_clients, NULL);
}

void libvcs_close_sockets(const struct cluster_node *node)
{
	u32 i;

	for (i = 0; i < nr_listeners; i++)
		listeners[i]->sock.dead |= listeners[i]->process->node == node;
	vcs_users_detach_closed_clients();
}

/*
 * Fails the run if a daemon of @node has exceeded its listener timeout. The model never stalls a
 * daemon on purpose, so a timeout is a bug in the daemon.
 */
void libvcs_check_no_client_stalled(const struct cluster_node *node)
{
	u32 i;

	for (i = 0; i < nr_listeners; i++) {
		const struct vcs_listener *listener = listeners[i];

		if (listener->process->node == node && !listener->sock.dead &&
		    (listener->file.queue || listener->dispatching) &&
		    task_now() - listener->last_call >= listener->timeout_ns)
			model_fail("node %u: the daemon stalled in group %s", node->nodeid,
				   listener->name);
	}
}

static int register_listener(struct vcs_listener *listener,
			     const struct vcs_listener_options *given)
{
	const struct vcs_user_options options = {
		.level = given->level, .storage_fence_ok = given->storage_fence_ok,
		.self_fence = given->self_fence, .dirty = !given->start_clean,
		.timeout_ms = given->timeout_ms ?: DEFAULT_TIMEOUT_MS,
	};
	struct vcs_cluster *cluster = vcs_cluster_get(listener->sock.net, CLUSTER);
	struct vcs_user_last_start last_start;
	int err;

	if (!cluster || WARN_ON(nr_listeners == PORTS_MAX))
		return -ENOENT;
	listener->timeout_ns = options.timeout_ms * MS;
	listeners[nr_listeners++] = listener;
	core_listener_ready = notify_listener;
	err = vcs_user_attach_to_listener(cluster, listener->name, &options, &listener->sock,
					  nr_listeners - 1, &listener->cookie, &last_start);
	listener->sock.dead = err;
	vcs_cluster_put(cluster);
	return err;
}

int vcs_register_listener(struct vcs_listener **handle, const char *cluster, const char *name,
			  const struct vcs_listener_options *options,
			  const struct vcs_listener_ops *ops, void *arg, struct vcs_error *e)
{
	struct vcs_listener *listener = xcalloc(1, sizeof(*listener));
	int err = -ENOBUFS;

	listener->process = process_current();
	strscpy(listener->name, name, sizeof(listener->name));
	listener->sock.net = listener->process->node->net;
	listener->file.release = release_socket;
	listener->ops = *ops;
	listener->arg = arg;
	listener->fd = process_install_fd(&listener->file);
	if (libvcs_rejection.prefix && str_has_prefix(name, libvcs_rejection.prefix)) {
		listener->rejection = libvcs_rejection.error;
		file_make_readable(&listener->file);
		err = 0;
	} else {
		err = listener_call(listener, register_listener(listener, options));
	}
	if (err == -EBUSY)
		model_fail("node %u joins group %s twice", listener->process->node->nodeid, name);
	if (err)
		vcs_listener_close(listener);
	*handle = err ? NULL : listener;
	*e = error;
	return err;
}

void vcs_listener_close(struct vcs_listener *listener)
{
	if (listener)
		__wrap_close(listener->fd);
}

int vcs_listener_fd(const struct vcs_listener *listener)
{
	return listener->fd;
}

const struct vcs_error *vcs_listener_error(const struct vcs_listener *listener)
{
	return &error;
}

static void copy_members(struct vcs_group_member *to, const struct core_member *from, u32 nr)
{
	for (; nr; nr--, from++)
		*to++ = (struct vcs_group_member){
			.incarnation = from->incarnation, .joined_seq = from->joined_seq,
			.nodeid = from->nodeid, .slot = from->slot, .joined = from->joined,
			.withdrawn = from->withdrawn, .addr = from->addr,
		};
}

static void copy_change(struct vcs_listener *listener, const struct core_change *change)
{
	listener->change = (struct vcs_change){
		.id.seq = change->id.seq,
		.first = change->first,
		.members = listener->members,
		.local = &listener->members[change->local - change->members],
		.left = listener->departed,
		.failed = listener->failed,
		.nr_members = change->nr_members,
		.nr_left = change->nr_left,
		.nr_failed = change->nr_failed,
	};
	copy_members(listener->members, change->members, change->nr_members);
	copy_members(listener->departed, change->left, change->nr_left);
	copy_members(listener->failed, change->failed, change->nr_failed);
}

static int save_fetched_callback(const struct vcs_user_call *call, void *arg)
{
	struct vcs_listener *listener = arg;

	listener->call = *call;
	if (call->call == VCS_LISTENER_CB_START)
		copy_change(listener, call->change);
	else if (call->call == VCS_LISTENER_CB_MESSAGE)
		memcpy(listener->data, call->data, call->len);
	return 0;
}

static void invoke_callback(struct vcs_listener *listener)
{
	const struct vcs_change *change = &listener->change;
	const struct vcs_listener_ops *ops = &listener->ops;
	const struct vcs_user_call *call = &listener->call;

	if (call->call == VCS_LISTENER_CB_STOP) {
		ops->stop(listener, listener->arg);
	} else if (call->call == VCS_LISTENER_CB_START) {
		model_log("node %u: listener %s starts recovery %lx with %zu members",
			  change->local->nodeid, listener->name, change->id.seq,
			  change->nr_members);
		ops->start(listener, change, listener->arg);
	} else if (call->call == VCS_LISTENER_CB_FINISH) {
		if (ops->finish)
			ops->finish(listener, listener->arg);
	} else if (call->call == VCS_LISTENER_CB_MESSAGE) {
		ops->message(listener, call->nodeid, listener->data, call->len, listener->arg);
	} else if (call->call == VCS_LISTENER_CB_ENDED) {
		ops->ended(listener, call->error, listener->arg);
	}
}

int vcs_listener_dispatch(struct vcs_listener *listener)
{
	u64 notification;
	int err;

	if (listener->file.queue) {
		__wrap_read(listener->fd, &notification, sizeof(notification));
		listener->has_lost_request = libvcs_nr_lost_requests;
		libvcs_nr_lost_requests -= listener->has_lost_request;
	}
	if (listener->has_lost_request)
		return -ENOBUFS;
	if (listener->rejection) {
		listener->ops.ended(listener, listener->rejection, listener->arg);
		return 0;
	}
	listener->dispatching = true;
	do {
		err = listener_call(listener,
				    vcs_user_next_callback(listener->cookie, listener->call.number,
							   save_fetched_callback, listener));
		if (err)
			model_fail("node %u: the core dropped the stalled listener %s",
				   listener->process->node->nodeid, listener->name);
		invoke_callback(listener);
	} while (!listener->left && listener->call.call != VCS_LISTENER_CB_NONE);
	listener->dispatching = false;
	return err;
}

int vcs_listener_stopped(struct vcs_listener *listener)
{
	return listener_call(listener, vcs_user_complete_stop(listener->cookie)) ? -ESTALE : 0;
}

int vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int err)
{
	return listener_call(listener, vcs_user_complete_start(listener->cookie, id.seq, err));
}

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	return listener_call(listener, vcs_user_send(listener->cookie, id.seq, data, len));
}

int vcs_listener_set_waiting_for(struct vcs_listener *listener, const char *what)
{
	return listener_call(listener, vcs_user_set_waiting_for(listener->cookie, what));
}

int vcs_unregister_listener(struct vcs_listener *listener)
{
	int err = listener->rejection ? 0 :
		  listener_call(listener, vcs_user_leave(listener->cookie));

	listener->left = !err;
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
	struct sim_file events;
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
	client->fd = process_install_fd(&client->events);
	return 0;
}

void libvcs_notify_view(const struct cluster_node *node)
{
	if (event_files[node->nodeid - 1])
		file_make_readable(event_files[node->nodeid - 1]);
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
		model_fail("the groups have %u members; increase REPLIES_MAX", nr);
	for (i = 0; i < nr; i++) {
		client->replies[i] = (struct vcs_message){ .attrs = {
			[VCS_A_NODEID] = infos[i].nodeid,
			[VCS_A_GROUP_PHASE] = infos[i].phase,
			[VCS_A_LEVEL] = infos[i].level,
		} };
		memcpy(client->replies[i].listener, infos[i].name, sizeof(infos[i].name));
	}
	return nr;
}

static int request_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	int err;

	mutex_lock(&cluster->lock);
	err = vcs_request_fence_locked(cluster, nodeid, incarnation, NULL);
	mutex_unlock(&cluster->lock);
	return err;
}

/* Returns the number of replies, or an error. */
static int execute_request(struct vcs_client *client)
{
	struct vcs_cluster *cluster = vcs_cluster_get(process_current()->node->net, CLUSTER);
	const struct vcs_view *view = cluster ? vcs_cluster_view_get(cluster) : NULL;
	const u64 *request = client->request.attrs;
	const struct vcs_member *member;
	int ret = 0;

	if (!cluster)
		return -ENOENT;
	if (client->cmd == VCS_CMD_FENCE)
		ret = request_fence(cluster, request[VCS_A_NODEID], request[VCS_A_INCARNATION]);
	else if (client->cmd == VCS_CMD_GET_CLUSTER)
		client->replies[ret++] = (struct vcs_message){ .attrs = {
			[VCS_A_STATE] = cluster->state,
			[VCS_A_LOCAL_NODE] = cluster->local_nodeid,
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

	task_random_delay();
	ret = in_kernel(execute_request(client));
	for (i = 0; i < ret; i++)
		fn(&client->replies[i], arg);
	return min(ret, 0);
}

int vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	return vcs_client_call(client, fn, arg);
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
