/* SPDX-License-Identifier: LGPL-2.1-or-later */
/**
 * DOC: libvcs
 *
 * libvcs is the user-space API of the Virtual Cluster Switch.
 *
 * struct vcs_bridge is for provider daemons, which decide the membership of a cluster that uses the
 * "userbridge" provider. <linux/vcs_userbridge.h> describes the messages and errors, and
 * Documentation/api/userbridge.rst the guarantees that a daemon must give. For an example, see
 * samples/bridge/lone.c.
 *
 * struct vcs_client is for programs that query or control the core, monitor its events, or run
 * fence agents. The netlink specification vcs.yaml describes the messages.
 *
 * struct vcs_listener is for programs that share a resource between nodes, and must not take over
 * the resource while a failed node could still be using it. See samples/group/address.c.
 *
 * struct vcs_watch is for daemons that need to know when the modules are loaded or unloaded.
 *
 * Threads: the library has no global state and starts no threads. Handles are independent of each
 * other, but each handle must be used by only one thread at a time.
 *
 * Blocking: no function waits for an event or for another node. The kernel handles each request
 * synchronously, and signals asynchronous messages through a file descriptor. The only exception is
 * that opening a bridge, client or listener autoloads a missing module and waits for modprobe.
 *
 * Buffer overruns: requests to the kernel are not queued. If the kernel is out of memory, the call
 * fails with -ENOBUFS or -ENOMEM and has no effect. If the receive buffer is full, the call fails
 * with -ENOBUFS and the text "the reply was lost", and may or may not have taken effect. Query the
 * current state, or repeat the call and treat -ESTALE for a view or -EALREADY for a delivery as
 * success. A bridge's buffer is large enough for all outstanding requests; if the buffer overflows
 * anyway, the kernel resends the requests after the daemon's next message. Events that do not fit
 * are lost, which vcs_client_dispatch() reports.
 *
 * Memory: only opening a handle, the first vcs_client_subscribe() and vcs_view_get() allocate. With
 * mlockall(), no other call causes a page fault. A call uses less than 8 KiB of stack.
 *
 * Errors: functions return 0 or a negative errno. vcs_bridge_error(), vcs_client_error() and
 * vcs_listener_error() return the kernel's error message and the name of the rejected attribute. A
 * rejected request has no effect. Any call can return these common errors:
 *
 * - -EMSGSIZE: the message exceeds the kernel's limit and was not sent
 * - -ENOBUFS, -ENOMEM: see "Buffer overruns" above
 * - -EPROTO: the kernel's reply is malformed
 * - -EINVAL, -ERANGE: an argument is malformed or out of range
 * - -ENOPROTOOPT: the module was unloaded or reloaded
 *
 * Any call on a bridge can also return:
 *
 * - -EPERM: this handle does not own the cluster; call vcs_bridge_claim() again
 * - -ENOENT: the cluster no longer exists on this node
 * - -EAGAIN: the cluster is suspended; call vcs_bridge_resume() first
 * - -ESHUTDOWN: this node is leaving the cluster
 */
#ifndef LIBVCS_H
#define LIBVCS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <linux/vcs.h>
#include <linux/vcs_userbridge.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Maximum number of members, and of departed nodes, in a view. */
#define VCS_BRIDGE_NODES_MAX	1024

/**
 * struct vcs_error - details of a failed call
 * @err: positive errno; 0 if the call succeeded
 * @attr: rejected attribute, such as "NODEID" or "MEMBER.VOTES"; or ""
 * @text: the kernel's error message, or a description of @err
 */
struct vcs_error {
	int err;
	char attr[48];
	char text[336];
};

/* Bridge: the API for provider daemons. */

struct vcs_bridge;

/**
 * struct vcs_bridge_member - a member of a view
 * @incarnation: incarnation of the node
 * @joined_generation: generation in which this incarnation joined
 * @nodeid: node ID
 * @votes: votes of the node
 * @prev_fenced: true if no earlier incarnation of this node can still do I/O
 * @addr: the node's cluster address; zeroed if unknown
 */
struct vcs_bridge_member {
	uint64_t incarnation;
	uint64_t joined_generation;
	uint32_t nodeid;
	uint32_t votes;
	bool prev_fenced;
	struct sockaddr_storage addr;
};

/**
 * struct vcs_bridge_link - a node's end of one of the cluster's networks
 * @addr: the node's address; zeroed if the link is unused
 * @state: whether the node can be heard on this link
 */
struct vcs_bridge_link {
	struct sockaddr_storage addr;
	enum vcs_link_state state;
};

/**
 * struct vcs_bridge_node - a configured node
 * @nodeid: node ID
 * @votes: quorum votes
 * @links: indexed by link number
 */
struct vcs_bridge_node {
	uint32_t nodeid;
	uint32_t votes;
	struct vcs_bridge_link links[VCS_LINKS_MAX];
};

/**
 * struct vcs_bridge_departed - a node that has left the view
 * @incarnation: incarnation of the node
 * @nodeid: node ID
 * @reason: why the node left
 */
struct vcs_bridge_departed {
	uint64_t incarnation;
	uint32_t nodeid;
	enum vcs_leave_reason reason;
};

/**
 * struct vcs_bridge_view - an agreed membership view
 * @uuid: cluster UUID
 * @generation: generation of the view
 * @expected_votes: total votes of all configured nodes
 * @quorum: votes needed for quorum
 * @nr_members: number of entries in @members
 * @members: the members, sorted by node ID
 * @nr_departed: number of entries in @departed
 * @departed: the nodes that have left, as in &vcs_view_update.departed
 * @nr_fenced: number of entries in @fenced
 * @fenced: sorted IDs of the nodes that were fenced with vcs_bridge_fence()
 */
struct vcs_bridge_view {
	uint8_t uuid[VCS_UUID_LEN];
	uint64_t generation;
	uint32_t expected_votes;
	uint32_t quorum;
	size_t nr_members;
	const struct vcs_bridge_member *members;
	size_t nr_departed;
	const struct vcs_bridge_departed *departed;
	size_t nr_fenced;
	const uint32_t *fenced;
};

/**
 * struct vcs_bridge_snapshot - the kernel's state, as returned by vcs_bridge_claim()
 * @incarnation: current incarnation of the local node
 * @load_id: random ID generated when vcs.ko was loaded; 0 if unknown
 * @prev_incarnations: up to two earlier incarnations of this node since boot
 * @machine_id: identifies the host; all zeroes if unknown
 * @grace_ms: time for which a suspended cluster keeps quorum
 * @drained: true if the listeners of this node's earlier incarnations have stopped all I/O
 * @suspended: if true, the cluster is suspended; call vcs_bridge_resume()
 * @view: the current view; its generation is 0 if there is none yet
 * @position: position in the agreed order of the last delivered message
 * @state: daemon state saved by vcs_bridge_store(), or NULL
 * @state_len: size of @state in bytes
 *
 * Pointers are valid until the next vcs_bridge_claim() or vcs_bridge_close().
 */
struct vcs_bridge_snapshot {
	uint64_t incarnation;
	uint64_t load_id;
	uint64_t prev_incarnations[2];
	uint8_t machine_id[16];
	uint32_t grace_ms;
	bool drained;
	bool suspended;
	struct vcs_bridge_view view;
	uint64_t position;
	const void *state;
	size_t state_len;
};

/**
 * struct vcs_bridge_msg - an agreed message
 * @uuid: cluster UUID
 * @generation: generation of the view
 * @position: position in the agreed order; starts at 1 in each generation
 * @seq: the @seq passed to submit() for a local message; otherwise 0
 * @from: node ID of the sender
 * @data: the payload
 * @len: 1 to VCS_USERBRIDGE_DATA_MAX bytes
 */
struct vcs_bridge_msg {
	uint8_t uuid[VCS_UUID_LEN];
	uint64_t generation;
	uint64_t position;
	uint64_t seq;
	uint32_t from;
	const void *data;
	size_t len;
};

/**
 * struct vcs_bridge_fenced - the result of vcs_bridge_fence()
 * @incarnation: incarnation of the target node
 * @fence_cookie: as passed to vcs_bridge_fence()
 * @nodeid: ID of the target node
 * @result: only VCS_FENCE_SUCCESS means that the node is fenced
 */
struct vcs_bridge_fenced {
	uint64_t incarnation;
	uint64_t fence_cookie;
	uint32_t nodeid;
	enum vcs_fence_result result;
};

/**
 * struct vcs_bridge_info - the status of a bridge, available without owning the cluster
 * @generation: generation of the current view
 * @position: position in the agreed order of the last delivered message
 * @silent_ms: time since the owning daemon last sent a message
 * @grace_left_ms: while suspended, time until quorum is lost
 * @owner: netlink port ID of the owning daemon; 0 if none
 * @deadline_ms: keepalive timeout of the owning daemon
 * @grace_ms: time for which a suspended cluster keeps quorum
 * @pending: number of unanswered requests
 * @suspended: true if the cluster is suspended
 */
struct vcs_bridge_info {
	uint64_t generation;
	uint64_t position;
	uint64_t silent_ms;
	uint64_t grace_left_ms;
	uint32_t owner;
	uint32_t deadline_ms;
	uint32_t grace_ms;
	uint32_t pending;
	bool suspended;
};

/**
 * struct vcs_bridge_ops - callbacks for the kernel's requests
 * @size: ``sizeof(struct vcs_bridge_ops)``
 * @join: Join the cluster. Reply with a view that contains this @incarnation of the local node, or
 *        with vcs_bridge_join_failed(). @options holds the join options meant for the daemon.
 * @leave: Leave the cluster, notifying the other nodes unless @how is VCS_UB_HOW_FAIL. Reply with
 *         vcs_bridge_result(); the kernel waits less than two seconds for the reply.
 * @submit: Deliver @data to all members in the agreed order, either in the view with @generation or
 *          not at all. Reply with vcs_bridge_deliver(). The library drops requests that a newer
 *          view has made stale. A leave also cancels the request: vcs_bridge_deliver() then returns
 *          -ESTALE, -ESHUTDOWN or -ENOENT, which the daemon should ignore.
 * @fenced: Receives the result of a vcs_bridge_fence() call by this daemon or a previous one.
 *          Record the result, then reply with vcs_bridge_result(). May be NULL if
 *          vcs_bridge_fence() is never used.
 *
 * vcs_bridge_dispatch() calls the callbacks in the order in which the requests were sent. @seq
 * increases from one request to the next. The exception is fenced(), whose @seq was assigned when
 * the fence started.
 *
 * A callback may call any function on @bridge except vcs_bridge_dispatch() and vcs_bridge_close().
 * It may reply immediately, or save @seq and reply later. Pointer arguments are valid until the
 * callback returns. Each owner of the cluster receives a request once; unanswered requests are
 * resent to the next owner with the same @seq.
 */
struct vcs_bridge_ops {
	size_t size;
	void (*join)(struct vcs_bridge *bridge, uint64_t seq,
		     uint64_t incarnation, const char *options, void *arg);
	void (*leave)(struct vcs_bridge *bridge, uint64_t seq, enum vcs_ub_how how, void *arg);
	void (*submit)(struct vcs_bridge *bridge, uint64_t seq,
		       uint64_t generation, const void *data, size_t len,
		       void *arg);
	void (*fenced)(struct vcs_bridge *bridge, uint64_t seq,
		       const struct vcs_bridge_fenced *fenced, void *arg);
};

/**
 * vcs_bridge_open() - create a bridge handle for a cluster
 * @bridge: returns the handle, or NULL on error; release it with vcs_bridge_close()
 * @cluster: name of the cluster, which need not exist yet
 * @ops: callbacks; copied. All except fenced() are required.
 * @arg: passed to the callbacks
 * @e: returns error details; may be NULL
 *
 * The handle does not own the cluster until vcs_bridge_claim() is called. The handle is bound to
 * the calling thread's network namespace.
 *
 * Context: Allocates memory, and may wait for modprobe.
 * Return: 0; -EINVAL if a callback is missing or @cluster is too long; -ENOPROTOOPT if
 * vcs_userbridge cannot be loaded; -ENOMEM; or an error from creating a file descriptor.
 */
int vcs_bridge_open(struct vcs_bridge **bridge, const char *cluster,
		    const struct vcs_bridge_ops *ops, void *arg,
		    struct vcs_error *e);

/**
 * vcs_bridge_close() - release a bridge handle
 * @bridge: bridge handle, or NULL
 *
 * If the handle owns a cluster, the kernel suspends that cluster, as if the daemon had died.
 *
 * Context: Must not be called from a callback.
 */
void vcs_bridge_close(struct vcs_bridge *bridge);

/**
 * vcs_bridge_fd() - get the file descriptor to poll
 * @bridge: bridge handle
 *
 * Return: a close-on-exec descriptor, constant for the life of the handle. Call
 * vcs_bridge_dispatch() when it is readable. Do not read or close it.
 */
int vcs_bridge_fd(const struct vcs_bridge *bridge);

/**
 * vcs_bridge_error() - get details of the last error
 * @bridge: bridge handle
 *
 * Return: the result of the last call on @bridge, valid until the next call.
 */
const struct vcs_error *vcs_bridge_error(const struct vcs_bridge *bridge);

/**
 * vcs_bridge_dispatch() - run the callbacks for pending requests
 * @bridge: bridge handle
 *
 * Handles a bounded number of requests. If more remain, the descriptor stays readable.
 *
 * Return: 0; -EDEADLK if called from a callback; -EPERM if ownership was lost during a buffer
 * overrun; -EOVERFLOW if the request queue overflowed. After -EPERM or -EOVERFLOW, call
 * vcs_bridge_claim() again.
 */
int vcs_bridge_dispatch(struct vcs_bridge *bridge);

/**
 * vcs_bridge_claim() - become the owner of the cluster
 * @bridge: bridge handle
 * @deadline_ms: keepalive timeout; send at least three messages in each such period
 * @snapshot: returns the kernel's current state; may be NULL
 *
 * Call this function again on the same handle after any -EPERM, after the node has left and
 * rejoined, and after a module reload. If the handle is already the owner, the kernel first revokes
 * that ownership, as if the daemon had restarted. The kernel resends all unanswered requests.
 *
 * Return: 0; -ENOENT if the cluster does not exist yet or uses another provider; -EBUSY if the
 * cluster has another owner; -EINVAL if @deadline_ms is invalid; -EPERM without CAP_SYS_ADMIN and
 * CAP_NET_ADMIN in the initial user namespace; -EAGAIN if the reply did not fit (retry);
 * -ENOPROTOOPT if the module is not loaded.
 */
int vcs_bridge_claim(struct vcs_bridge *bridge, uint32_t deadline_ms,
		     struct vcs_bridge_snapshot *snapshot);

/**
 * vcs_bridge_ping() - send a keepalive; needed only if no other message is being sent
 * @bridge: bridge handle
 *
 * Return: 0, or -EPERM if ownership was lost.
 */
int vcs_bridge_ping(struct vcs_bridge *bridge);

/**
 * vcs_bridge_resume() - resume a suspended cluster
 * @bridge: bridge handle
 * @uuid: cluster UUID of the kernel's current view, VCS_UUID_LEN bytes
 * @generation: generation of that view
 * @quorate: whether the view is quorate
 * @reason: human-readable text of up to VCS_REASON_MAX bytes, or NULL
 *
 * Return: 0; -ESTALE if the kernel has a different view; -EINVAL if the cluster is not suspended.
 */
int vcs_bridge_resume(struct vcs_bridge *bridge, const uint8_t *uuid,
		      uint64_t generation, bool quorate, const char *reason);

/**
 * vcs_bridge_publish_view() - publish an agreed view
 * @bridge: bridge handle
 * @view: the complete view; copied. Each array holds at most VCS_BRIDGE_NODES_MAX entries.
 *
 * Return: 0; -ESTALE if the generation is old; -EPROTO if @view is not a valid successor of the
 * current view; -EINVAL if @view is malformed; -ENOMEM (retry).
 */
int vcs_bridge_publish_view(struct vcs_bridge *bridge, const struct vcs_bridge_view *view);

/**
 * vcs_bridge_set_quorate() - report whether the current view is quorate
 * @bridge: bridge handle
 * @uuid: cluster UUID of the view, VCS_UUID_LEN bytes
 * @generation: generation of the view
 * @quorate: the new quorum state
 * @reason: human-readable text of up to VCS_REASON_MAX bytes, or NULL
 *
 * Return: 0, or -ESTALE if @uuid and @generation do not match the current view.
 */
int vcs_bridge_set_quorate(struct vcs_bridge *bridge, const uint8_t *uuid,
			   uint64_t generation, bool quorate, const char *reason);

/**
 * vcs_bridge_deliver() - deliver the next message in the agreed order
 * @bridge: bridge handle
 * @msg: the message; copied
 *
 * Return: 0; -EALREADY if this position was already delivered; -EPROTO if a position was skipped,
 * the sender is not a member, an earlier submission is still undelivered, or the data differs from
 * what was submitted; -ESTALE if @msg belongs to another view or @msg->seq was already answered;
 * -ENOENT if seq is unknown; -EINVAL if seq does not belong to a submit() request, is missing for a
 * local message, or is set for a remote one.
 */
int vcs_bridge_deliver(struct vcs_bridge *bridge, const struct vcs_bridge_msg *msg);

/**
 * vcs_bridge_deliver_all() - deliver several messages with one system call
 * @bridge: bridge handle
 * @msgs: the messages, in the agreed order; copied
 * @nr: number of messages, at least 1; together they must fit into 128 KiB
 *
 * Delivery stops at the first error other than -EALREADY.
 *
 * Return: 0; -EALREADY if some messages were duplicates and the rest were delivered; -EMSGSIZE if
 * the batch is too large, in which case nothing was delivered; or the error that stopped delivery,
 * as for vcs_bridge_deliver().
 */
int vcs_bridge_deliver_all(struct vcs_bridge *bridge, const struct vcs_bridge_msg *msgs, size_t nr);

/**
 * vcs_bridge_result() - complete a leave() or fenced() request
 * @bridge: bridge handle
 * @seq: sequence number of the request
 *
 * Return: 0; -ENOENT if @seq is unknown; -ESTALE if it was already answered; -EINVAL if @seq
 * belongs to a join() or submit() request.
 */
int vcs_bridge_result(struct vcs_bridge *bridge, uint64_t seq);

/**
 * vcs_bridge_fence() - fence a node before agreeing on a view (pre-quorum fencing)
 * @bridge: bridge handle
 * @nodeid: node to fence
 * @incarnation: incarnation of a member that is to be removed; or 0 for every incarnation that
 *               started before this call, member or not
 * @fence_cookie: identifies the request; must differ from that of every fence in progress
 * @delay_ms: fence delay, which lets the target win if both nodes try to fence each other; or 0
 *
 * The fenced() callback reports the result once. A view that relies on a successful fence must list
 * the node in &vcs_bridge_view.fenced.
 *
 * Return: 0; -EALREADY if @fence_cookie is in use; -ENOENT if there is no view yet or no member
 * with this @incarnation; -EINVAL for the local node; -EAGAIN if too many fences are in progress,
 * or if @incarnation is 0 and an earlier fence is still in progress.
 */
int vcs_bridge_fence(struct vcs_bridge *bridge, uint32_t nodeid,
		     uint64_t incarnation, uint64_t fence_cookie,
		     uint32_t delay_ms);

/**
 * vcs_bridge_may_join() - check whether a node may be proposed as a member
 * @bridge: bridge handle
 * @nodeid: the joining node
 * @prev_fenced: true if the daemon guarantees that no earlier incarnation of the node can still do
 *               I/O
 *
 * Return: 0, or -EBUSY if a fence of the node is or may be pending (retry later).
 */
int vcs_bridge_may_join(struct vcs_bridge *bridge, uint32_t nodeid, bool prev_fenced);

/**
 * vcs_bridge_join_failed() - report that the join has failed; a leave() request follows
 * @bridge: bridge handle
 * @err: negative errno
 * @reason: human-readable text of up to VCS_REASON_MAX bytes, or NULL
 *
 * Return: 0, or -EINVAL if a view has already been accepted.
 */
int vcs_bridge_join_failed(struct vcs_bridge *bridge, int err, const char *reason);

/**
 * vcs_bridge_evicted() - report that the local node was evicted; a leave() request follows
 * @bridge: bridge handle
 * @reason: why the node was evicted
 * @detail: human-readable text of up to VCS_REASON_MAX bytes, such as the reporting node; or NULL
 *
 * The consumers on this node then discard their state.
 *
 * Return: 0 or one of the common errors.
 */
int vcs_bridge_evicted(struct vcs_bridge *bridge, enum vcs_leave_reason reason, const char *detail);

/**
 * vcs_bridge_suspect() - mark a member as suspect, or clear the mark
 * @bridge: bridge handle
 * @nodeid: the member
 * @suspect: true if the member may have failed
 * @reason: human-readable text of up to VCS_REASON_MAX bytes, or NULL
 *
 * Return: 0, or -ENOENT if the node is not a member.
 */
int vcs_bridge_suspect(struct vcs_bridge *bridge, uint32_t nodeid, bool suspect,
		       const char *reason);

/**
 * vcs_bridge_report_nodes() - report the configured nodes and their links
 * @bridge: bridge handle
 * @nodes: all configured nodes, including the local one
 * @nr: number of entries in @nodes
 *
 * Kernel consumers use the links for their own connections. Call this after each
 * vcs_bridge_claim(), and whenever something changes.
 *
 * Return: 0; -EINVAL if a node ID is repeated; -ENOMEM (retry); -EOPNOTSUPP if the kernel does not
 * support this call.
 */
int vcs_bridge_report_nodes(struct vcs_bridge *bridge, const struct vcs_bridge_node *nodes,
			    size_t nr);

/**
 * vcs_bridge_store() - save the daemon's state in the kernel for the next owner
 * @bridge: bridge handle
 * @state: replaces any previously saved state
 * @len: size of @state, at most VCS_USERBRIDGE_STATE_MAX bytes
 *
 * Return: 0, or -EINVAL if @len is too large.
 */
int vcs_bridge_store(struct vcs_bridge *bridge, const void *state, size_t len);

/**
 * vcs_bridge_info() - get the status of the cluster's bridge
 * @bridge: bridge handle; need not own the cluster
 * @info: returns the status
 *
 * Return: 0, or -ENOENT if the cluster does not exist.
 */
int vcs_bridge_info(struct vcs_bridge *bridge, struct vcs_bridge_info *info);

/* Client: the API for tools, monitors and fence daemons. */

struct vcs_client;

/* A message from the kernel, valid only during the callback that receives it. */
struct vcs_message;

/**
 * typedef vcs_message_fn - callback that receives a message
 * @message: the message, valid only during the callback
 * @arg: the argument that was passed with the callback
 */
typedef void (*vcs_message_fn)(const struct vcs_message *message, void *arg);

/**
 * vcs_message_cmd() - get the command of a message
 * @message: received message
 *
 * Return: an enum vcs_cmd value, possibly one that is newer than this library.
 */
int vcs_message_cmd(const struct vcs_message *message);

/**
 * vcs_message_has() - test whether an attribute is present
 * @message: received message
 * @attr: attribute type
 */
bool vcs_message_has(const struct vcs_message *message, enum vcs_attr attr);

/**
 * vcs_message_string() - get a string attribute
 * @message: received message
 * @attr: attribute type
 *
 * Return: the string, valid as long as @message; "" if the attribute is missing.
 */
const char *vcs_message_string(const struct vcs_message *message, enum vcs_attr attr);

/**
 * vcs_message_u32() - get a u32 attribute, or 0 if it is missing
 * @message: received message
 * @attr: attribute type
 */
uint32_t vcs_message_u32(const struct vcs_message *message, enum vcs_attr attr);

/**
 * vcs_message_u64() - get a u64 attribute, or 0 if it is missing
 * @message: received message
 * @attr: attribute type
 */
uint64_t vcs_message_u64(const struct vcs_message *message, enum vcs_attr attr);

/**
 * vcs_message_bool() - get a flag or u8 attribute, or false if it is missing
 * @message: received message
 * @attr: attribute type
 */
bool vcs_message_bool(const struct vcs_message *message, enum vcs_attr attr);

/**
 * vcs_message_data() - get a binary attribute
 * @message: received message
 * @attr: attribute type
 * @len: returns the length in bytes
 *
 * Return: the data, valid as long as @message; NULL if the attribute is missing.
 */
const void *vcs_message_data(const struct vcs_message *message, enum vcs_attr attr, size_t *len);

/**
 * vcs_message_address() - get an IP address attribute
 * @message: received message
 * @attr: attribute type
 *
 * Return: an AF_INET or AF_INET6 address with port 0; zeroed if the attribute is missing.
 */
struct sockaddr_storage vcs_message_address(const struct vcs_message *message, enum vcs_attr attr);

/**
 * vcs_message_for_each() - iterate over the nested attributes of one type, in order
 * @message: received message
 * @attr: attribute type, such as VCS_A_NODE
 * @fn: called for each nested attribute, which it receives as a message
 * @arg: passed to @fn
 */
void vcs_message_for_each(const struct vcs_message *message, enum vcs_attr attr, vcs_message_fn fn,
			  void *arg);

/**
 * enum vcs_kind - the type of an attribute, which determines how to decode and print its value
 * @VCS_KIND_NONE: must not be printed
 * @VCS_KIND_STRING: NUL-terminated string
 * @VCS_KIND_BOOL: u8 or flag
 * @VCS_KIND_U32: u32
 * @VCS_KIND_S32: s32
 * @VCS_KIND_U64: u64
 * @VCS_KIND_HEX64: opaque u64, printed in hexadecimal
 * @VCS_KIND_BYTES: binary, printed in hexadecimal
 * @VCS_KIND_ENUM: u32 index into enum_names
 * @VCS_KIND_FLAGS: u32 bitmask; enum_names is indexed by bit number
 * @VCS_KIND_ADDRESS: IPv4 or IPv6 address: 4 or 16 bytes in network order
 */
enum vcs_kind {
	VCS_KIND_NONE,
	VCS_KIND_STRING,
	VCS_KIND_BOOL,
	VCS_KIND_U32,
	VCS_KIND_S32,
	VCS_KIND_U64,
	VCS_KIND_HEX64,
	VCS_KIND_BYTES,
	VCS_KIND_ENUM,
	VCS_KIND_FLAGS,
	VCS_KIND_ADDRESS,
};

/**
 * struct vcs_attr_info - the name and type of an attribute
 * @name: name without the ``VCS_A_`` prefix: "LOG_SEQ"
 * @key: JSON key: "log_seq"; NULL for VCS_KIND_NONE
 * @kind: type of the value
 * @enum_names: names of the values or flags; entries may be NULL
 * @nr_enum_names: number of entries in @enum_names
 */
struct vcs_attr_info {
	const char *name;
	const char *key;
	enum vcs_kind kind;
	const char *const *enum_names;
	size_t nr_enum_names;
};

/**
 * vcs_attr_info() - get the name and type of an attribute
 * @attr: attribute type
 *
 * Return: a static description, or NULL if this library does not know @attr.
 */
const struct vcs_attr_info *vcs_attr_info(unsigned int attr);

/**
 * vcs_enum_name() - get the name of an enum value
 * @attr: attribute type
 * @value: value of the attribute
 *
 * Return: a static string; "unknown" if @value has no name.
 */
const char *vcs_enum_name(unsigned int attr, uint32_t value);

/**
 * vcs_client_open() - create a client handle
 * @client: returns the handle, or NULL on error; release it with vcs_client_close()
 * @e: returns error details; may be NULL
 *
 * The handle is bound to the calling thread's network namespace. Once the module is unloaded, every
 * call fails with -ENOPROTOOPT; open a new handle after the module is reloaded (see struct
 * vcs_watch).
 *
 * Context: Allocates memory, and may wait for modprobe.
 * Return: 0; -ENOPROTOOPT if the vcs module cannot be loaded; -ENOMEM; or an error from creating a
 * file descriptor.
 */
int vcs_client_open(struct vcs_client **client, struct vcs_error *e);

/**
 * vcs_client_close() - release a client handle
 * @client: client handle, or NULL
 *
 * The kernel reassigns any fence request that the client accepted but did not complete.
 *
 * Context: Must not be called from a callback.
 */
void vcs_client_close(struct vcs_client *client);

/**
 * vcs_client_error() - get details of the last error
 * @client: client handle
 *
 * Return: the result of the last call on @client, valid until the next call.
 */
const struct vcs_error *vcs_client_error(const struct vcs_client *client);

/**
 * vcs_client_begin() - start building a request, discarding any unsent one
 * @client: client handle
 * @cmd: the command
 *
 * Adding an attribute never fails; instead, vcs_client_call() reports an oversized request.
 */
void vcs_client_begin(struct vcs_client *client, enum vcs_cmd cmd);

/**
 * vcs_client_put_string() - add a string attribute to the request
 * @client: client handle
 * @attr: attribute type
 * @value: the string; copied
 */
void vcs_client_put_string(struct vcs_client *client, enum vcs_attr attr, const char *value);

/**
 * vcs_client_put_u32() - add a u32 attribute to the request
 * @client: client handle
 * @attr: attribute type
 * @value: attribute value
 */
void vcs_client_put_u32(struct vcs_client *client, enum vcs_attr attr, uint32_t value);

/**
 * vcs_client_put_u64() - add a u64 attribute to the request
 * @client: client handle
 * @attr: attribute type
 * @value: attribute value
 */
void vcs_client_put_u64(struct vcs_client *client, enum vcs_attr attr, uint64_t value);

/**
 * vcs_client_put_data() - add a binary or flag attribute to the request
 * @client: client handle
 * @attr: attribute type
 * @data: the payload; copied. May be NULL if @len is 0, as for a flag.
 * @len: size of @data in bytes
 */
void vcs_client_put_data(struct vcs_client *client, enum vcs_attr attr,
			 const void *data, size_t len);

/**
 * vcs_client_nest() - open a nested attribute
 * @client: client handle
 * @attr: attribute type
 *
 * All attributes added until vcs_client_nest_end() are nested in @attr. Attributes can be nested at
 * most two levels deep.
 */
void vcs_client_nest(struct vcs_client *client, enum vcs_attr attr);

/**
 * vcs_client_nest_end() - close the innermost nested attribute
 * @client: client handle
 */
void vcs_client_nest_end(struct vcs_client *client);

/**
 * vcs_client_call() - send the request and process the reply
 * @client: client handle
 * @fn: called with the reply, if there is one; may be NULL. @fn must not use @client.
 * @arg: passed to @fn
 *
 * The request buffer is zeroed afterwards, because it may contain a secret key.
 *
 * Return: 0, or the kernel's negative errno.
 */
int vcs_client_call(struct vcs_client *client, vcs_message_fn fn, void *arg);

/**
 * vcs_client_dump() - like vcs_client_call(), but send the request as a dump
 * @client: client handle
 * @fn: called for each object in the dump
 * @arg: passed to @fn
 *
 * Return: 0; -EINTR if the state changed during the dump, which may be inconsistent (retry); or the
 * kernel's negative errno.
 */
int vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg);

/**
 * vcs_client_subscribe() - subscribe to a multicast group
 * @client: client handle
 * @group: VCS_GENL_GROUP_EVENTS or VCS_GENL_GROUP_FENCE; a client may subscribe to both
 *
 * To avoid missing a change, subscribe first and then dump the current state.
 *
 * Context: The first call allocates memory.
 * Return: 0; -EPERM if the group requires CAP_SYS_ADMIN; -ENOENT if the group does not exist; or an
 * error as for vcs_client_open().
 */
int vcs_client_subscribe(struct vcs_client *client, const char *group);

/**
 * vcs_client_fd() - get the file descriptor to poll
 * @client: client handle
 *
 * Return: -1 before the first subscription, then a constant close-on-exec descriptor. Call
 * vcs_client_dispatch() when it is readable. Do not read or close it.
 */
int vcs_client_fd(const struct vcs_client *client);

/**
 * vcs_client_dispatch() - process all pending notifications
 * @client: client handle
 * @fn: called for each VCS_CMD_EVENT, VCS_CMD_FENCE_READY or VCS_CMD_FENCE_CANCELLED message. @fn
 *      may call any function on @client except vcs_client_dispatch() and vcs_client_close().
 * @arg: passed to @fn
 *
 * Return: 0; -ENOBUFS if notifications were lost (dump the state to resync: the lost notifications
 * may be older or newer than the delivered ones); -EDEADLK if called from a callback; -ENOTCONN if
 * the client has not subscribed.
 */
int vcs_client_dispatch(struct vcs_client *client, vcs_message_fn fn, void *arg);

/**
 * struct vcs_fence_request - a fence request that this client has accepted
 * @request: request ID
 * @cookie: token that identifies this client as the one that accepted the request
 * @incarnation: incarnation of the target node
 * @nodeid: ID of the target node
 * @timeout_ms: time left to report the result
 * @delay_ms: time to wait before fencing, which lets the target win a fence race
 * @need_power_off: true if storage fencing is not sufficient
 * @cluster: cluster name
 * @reason: why the node must be fenced
 */
struct vcs_fence_request {
	uint64_t request;
	uint64_t cookie;
	uint64_t incarnation;
	uint32_t nodeid;
	uint32_t timeout_ms;
	uint32_t delay_ms;
	bool need_power_off;
	char cluster[VCS_NAME_MAX + 1];
	char reason[VCS_REASON_MAX + 1];
};

/**
 * vcs_client_fence_accept() - take responsibility for a fence request
 * @client: client handle; must stay open until the result is reported
 * @cluster: cluster name, from VCS_CMD_FENCE_READY or a VCS_CMD_GET_FENCE dump
 * @request: request ID, from the same message
 * @accepted: returns the details of the request
 *
 * Return: 0; -ENOENT if the request is not pending; -EBUSY if another client accepted it; -EPERM
 * if the caller lacks the required capabilities.
 */
int vcs_client_fence_accept(struct vcs_client *client, const char *cluster,
			    uint64_t request,
			    struct vcs_fence_request *accepted);

/**
 * vcs_client_fence_accept_timeout() - accept a fence request and extend its timeout
 * @client: client handle; must stay open until the result is reported
 * @cluster: cluster name, as for vcs_client_fence_accept()
 * @request: request ID, as for vcs_client_fence_accept()
 * @timeout_ms: time needed to fence the node, at most VCS_FENCE_TIMEOUT_MAX_MS
 * @accepted: returns the details of the request, with a timeout of at least @timeout_ms
 *
 * Return: as for vcs_client_fence_accept(), or -ERANGE if @timeout_ms is too large.
 */
int vcs_client_fence_accept_timeout(struct vcs_client *client, const char *cluster,
				    uint64_t request, uint32_t timeout_ms,
				    struct vcs_fence_request *accepted);

/**
 * vcs_client_fence_attempt_failed() - log a failed attempt without completing the request
 * @client: the handle that accepted the request
 * @accepted: as returned by vcs_client_fence_accept()
 * @text: description of the failure, for the cluster log
 *
 * Return: as for vcs_client_fence_done(), or -EINVAL if the kernel does not support this call.
 */
int vcs_client_fence_attempt_failed(struct vcs_client *client,
				    const struct vcs_fence_request *accepted,
				    const char *text);

/**
 * vcs_client_fence_done() - report the result of a fence request
 * @client: the handle that accepted the request
 * @accepted: as returned by vcs_client_fence_accept()
 * @result: VCS_FENCE_SUCCESS only if the node has certainly stopped, for example because it is
 *          powered off; VCS_FENCE_STORAGE if it has certainly lost storage access but may still be
 *          running
 * @text: human-readable details, truncated to VCS_TEXT_MAX bytes; or NULL
 *
 * Call this even for a cancelled request, so that the cluster log records what the agent did.
 *
 * Return: 0; -ESTALE if the request has ended; -EPERM if @client did not accept the request.
 */
int vcs_client_fence_done(struct vcs_client *client,
			  const struct vcs_fence_request *accepted,
			  enum vcs_fence_result result, const char *text);

/**
 * DOC: Listeners: the API for user-space consumers
 *
 * Processes ("clients") that register a listener with the same name, one per node, form a group.
 * Whenever a member joins, leaves or fails, the group goes through a recovery: all members stop;
 * once every failed node is fenced, all members start; and when all are done, the recovery
 * finishes. The names and rules are those of the kernel's consumer API; see
 * Documentation/api/consumer.rst.
 *
 * The differences from the kernel's API are:
 *
 * - The library allocates the listener. Callbacks run from vcs_listener_dispatch(), and receive an
 *   argument of the client's choice. Every call that reaches the kernel can fail.
 * - The cluster must exist when a listener registers. To wait for the cluster without polling,
 *   subscribe to VCS_GENL_GROUP_EVENTS with a struct vcs_client before the first attempt. After
 *   -ENOENT, try again whenever vcs_client_dispatch() reports VCS_EVENT_CLUSTER_STATE or lost
 *   events.
 * - If the local node already knows that the group will reject the listener,
 *   vcs_register_listener() fails and ended() is not called.
 * - A listener stays registered after its process exits, and a hung process times out; see
 *   vcs_register_listener(), vcs_listener_set_dirty() and vcs_listener_last_change().
 * - There are no observers: subscribe to events with a struct vcs_client instead.
 * - struct vcs_change has no uuid: read it from the view, where it is a plain array. struct
 *   vcs_member has no flags.
 * - vcs_fence_node() accepts only a current member other than the local node.
 * - vcs_fence_node(), vcs_is_quorate() and vcs_view_get() find the cluster by its name. If this
 *   node joins again after the listener has ended, these functions refer to the new membership.
 *   Calling them does not reset the client timeout.
 */

struct vcs_listener;

/**
 * struct vcs_member - a member of the cluster
 * @incarnation: random ID, new each time the node joins; compare only for equality
 * @joined_generation: generation of the first view that contained this incarnation
 * @nodeid: node ID; nonzero, and not necessarily consecutive
 * @votes: quorum votes; may be 0
 * @addr: cluster address with port 0; zeroed if unknown
 */
struct vcs_member {
	uint64_t incarnation;
	uint64_t joined_generation;
	uint32_t nodeid;
	uint32_t votes;
	struct sockaddr_storage addr;
};

/**
 * struct vcs_view - an immutable list of the cluster's members
 * @uuid: cluster UUID, generated randomly whenever the cluster forms from scratch
 * @generation: increases by one with each view under the same @uuid
 * @expected_votes: total votes of all configured nodes
 * @quorum: votes required for quorum
 * @local_nodeid: ID of the local node, which is always in @members
 * @nr_members: number of entries in @members
 * @members: sorted by node ID, without duplicates; except for addresses, the same on every node
 */
struct vcs_view {
	uint8_t uuid[VCS_UUID_LEN];
	uint64_t generation;
	uint32_t expected_votes;
	uint32_t quorum;
	uint32_t local_nodeid;
	uint32_t nr_members;
	struct vcs_member members[];
};

#define vcs_view_for_each(m, view)					\
	for ((m) = (view)->members;					\
	     (m) < (view)->members + (view)->nr_members; (m)++)

/**
 * struct vcs_recovery_id - identifies one recovery of a group
 * @seq: the same on all members; nonzero, and strictly increasing under one cluster UUID
 */
struct vcs_recovery_id {
	uint64_t seq;
};

/* Pass to vcs_listener_send() to have a message delivered while no recovery is in progress. */
#define VCS_NO_RECOVERY	((struct vcs_recovery_id){ 0 })

/**
 * struct vcs_group_member - a current or departed member of a group
 * @incarnation: incarnation of the member's node
 * @joined_seq: sequence number of the recovery that added this member. The member with the lowest
 *              value is the oldest.
 * @nodeid: node ID
 * @slot: a number that is unique in the group. It does not change while the member is in the group,
 *        and it is reused only after a recovery that reported the member's departure has finished.
 *        A new member gets the lowest unused number, from 0.
 * @joined: true if the member is new since the last finished recovery, and has no group state yet
 * @withdrawn: true if the member has departed with vcs_listener_withdraw(); its node may still be
 *             running
 * @hostname: the node's host name without the domain, for log messages; empty if unknown
 * @addr: cluster address with port 0; zeroed if unknown
 */
struct vcs_group_member {
	uint64_t incarnation;
	uint64_t joined_seq;
	uint32_t nodeid;
	uint32_t slot;
	bool joined;
	bool withdrawn;
	char hostname[VCS_NAME_MAX + 1];
	struct sockaddr_storage addr;
};

/**
 * struct vcs_change - the membership change passed to start()
 * @id: identifies this recovery to vcs_listener_done() and vcs_listener_send()
 * @first: true if the group has not finished a recovery yet, so the resource's previous users are
 *         unknown
 * @members: the group's members, sorted by node ID
 * @local: the local node's entry in @members
 * @left: members that unregistered cleanly and left nothing to recover
 * @failed: members whose state needs recovery; they can no longer access that state
 * @nr_members: number of entries in @members
 * @nr_left: number of entries in @left
 * @nr_failed: number of entries in @failed
 *
 * @left and @failed list the departures since the last finished recovery. The library owns this
 * structure, which is valid until the next start() or until vcs_listener_close().
 */
struct vcs_change {
	struct vcs_recovery_id id;
	bool first;
	const struct vcs_group_member *members;
	const struct vcs_group_member *local;
	const struct vcs_group_member *left;
	const struct vcs_group_member *failed;
	size_t nr_members;
	size_t nr_left;
	size_t nr_failed;
};

/**
 * struct vcs_listener_ops - listener callbacks
 * @size: ``sizeof(struct vcs_listener_ops)``
 * @stop: Required. Stop issuing new work that depends on the membership, then call
 *        vcs_listener_stopped(), from this callback or later. Do not wait for another node, which
 *        could deadlock. A start that is in progress is aborted, and the next start() reports the
 *        same changes again.
 * @start: Required. All members have stopped, and the failed ones are fenced. Recover from @change,
 *         then call vcs_listener_done(), from this callback or later.
 * @finish: Optional. All members have completed the recovery of the last start().
 * @message: Optional. Member @nodeid, possibly the local node, sent @data with vcs_listener_send().
 *           @data is valid until the callback returns.
 * @cluster_changed: Optional. The view has changed, or this node has lost or regained quorum. The
 *                   first call precedes any start(). Changes in quick succession may be merged.
 *                   While @quorate is false, the other nodes may be about to fence this node.
 * @ended: Required. The last callback: the listener is no longer in its group, and must unregister.
 *         If @error is -ECONNABORTED, this node is out of the cluster and the other members may
 *         take over its resources: release the resources before unregistering. After a withdrawal,
 *         the other members have recovered this listener's state; @error is then 0, or the error
 *         that was passed to vcs_listener_done(). Otherwise the group has rejected the listener,
 *         which has never started: -EINVAL if the level or storage_fence_ok differs, -EPROTO if the
 *         group belongs to a kernel consumer with a version, or -ENOSPC if there are too many
 *         groups or members. On entry, vcs_listener_error() describes @error.
 *
 * Called from vcs_listener_dispatch(). A callback may call any function except
 * vcs_listener_dispatch() and vcs_listener_close().
 */
struct vcs_listener_ops {
	size_t size;
	void (*stop)(struct vcs_listener *listener, void *arg);
	void (*start)(struct vcs_listener *listener, const struct vcs_change *change, void *arg);
	void (*finish)(struct vcs_listener *listener, void *arg);
	void (*message)(struct vcs_listener *listener, uint32_t nodeid, const void *data,
			size_t len, void *arg);
	void (*cluster_changed)(struct vcs_listener *listener, bool quorate, void *arg);
	void (*ended)(struct vcs_listener *listener, int error, void *arg);
};

/**
 * struct vcs_listener_options - options for vcs_register_listener()
 * @size: ``sizeof(struct vcs_listener_options)``
 * @level: groups at lower levels recover first
 * @storage_fence_ok: true if the members share nothing but storage, so storage fencing is
 *                    sufficient
 * @timeout_ms: client timeout, at least 1000; 0 for the default of 10 s
 * @start_clean: if true, the member holds no shared resource until it calls
 *               vcs_listener_set_dirty()
 * @self_fence: reboot the node when it is evicted. Set this option if the client cannot keep the
 *              resource, such as a mounted GFS2, from writing back cached data.
 *
 * @level and @storage_fence_ok must be the same on all nodes.
 */
struct vcs_listener_options {
	size_t size;
	enum vcs_level level;
	bool storage_fence_ok;
	uint32_t timeout_ms;
	bool start_clean;
	bool self_fence;
};

/**
 * vcs_register_listener() - join a group, or take over the listener of a previous client
 * @listener: returns the handle, or NULL on error; release it with vcs_listener_close()
 * @cluster: name of the cluster, which must exist, although this node may still be joining it
 * @name: name of the group: up to VCS_LISTENER_NAME_MAX letters, digits and ``._:-``
 * @options: options, or NULL for VCS_LEVEL_USER and the defaults
 * @ops: callbacks; copied
 * @arg: passed to the callbacks
 * @e: returns error details; may be NULL
 *
 * A new listener begins in the stopped state. It receives start(), or ended() if it is rejected.
 *
 * A shared resource, such as a mount or an IP address, can outlive the client. If the client exits
 * without vcs_unregister_listener(), the kernel therefore keeps the listener. A new client must
 * register the same name within the client timeout; that client's first callback is stop(). If no
 * client does, this node leaves the cluster as failed and is fenced, unless the member was clean
 * (see vcs_listener_set_dirty()) or had never been started.
 *
 * A hung client blocks the whole group, so a client that has a callback pending and sends nothing
 * for the client timeout is treated as having exited. A callback must defer slow work, or show
 * progress with a call such as vcs_listener_set_waiting_for().
 *
 * Context: Allocates memory, and may wait for modprobe.
 * Return: 0; -ENOENT if the cluster does not exist; -EEXIST if the name is in use on this node;
 * -EPROTO if the group belongs to a kernel consumer with a version;
 * -EINVAL if a required callback is missing, or the group has a different level or storage_fence_ok
 * (the rejected attribute is then "LEVEL"); -EPERM without CAP_SYS_ADMIN and CAP_NET_ADMIN in the
 * initial user namespace, outside the initial network namespace, or if self_fence is not allowed;
 * -EOPNOTSUPP if the provider does not support groups; -ESHUTDOWN if this node is leaving; -EAGAIN
 * if the previous listener is still being removed; -ENOPROTOOPT if the vcs module cannot be loaded;
 * -ENOSPC if this node already has 128 user-space listeners, or 64 at VCS_LEVEL_USER.
 */
int vcs_register_listener(struct vcs_listener **listener, const char *cluster, const char *name,
			  const struct vcs_listener_options *options,
			  const struct vcs_listener_ops *ops, void *arg, struct vcs_error *e);

/**
 * vcs_unregister_listener() - leave the group and unregister a listener
 * @listener: listener handle; afterwards it can only be closed
 *
 * The client must have released all shared resources. The other members see a clean leave. If there
 * is state to recover, call vcs_listener_withdraw() first.
 *
 * Return: 0 or one of the common errors.
 */
int vcs_unregister_listener(struct vcs_listener *listener);

/**
 * vcs_listener_close() - release a listener handle
 * @listener: listener handle, or NULL
 *
 * Without a prior vcs_unregister_listener(), the listener waits for a new client; see
 * vcs_register_listener().
 *
 * Context: Must not be called from a callback.
 */
void vcs_listener_close(struct vcs_listener *listener);

/**
 * vcs_listener_last_change() - get the last change that was passed to the previous client
 * @listener: listener handle
 *
 * Return: a change that is valid until the first start(). The change contains only the ID of the
 * recovery, and the node ID and incarnation of each member; &vcs_change.local is NULL. The ID is 0
 * if there was no previous client, or if that client was never started.
 */
const struct vcs_change *vcs_listener_last_change(const struct vcs_listener *listener);

/**
 * vcs_listener_fd() - get the file descriptor to poll
 * @listener: listener handle
 *
 * Return: a descriptor. Call vcs_listener_dispatch() when it is readable. Do not read or close it.
 */
int vcs_listener_fd(const struct vcs_listener *listener);

/**
 * vcs_listener_error() - get details of the last error
 * @listener: listener handle
 *
 * Return: the result of the last call on @listener, valid until the next call.
 */
const struct vcs_error *vcs_listener_error(const struct vcs_listener *listener);

/**
 * vcs_listener_dispatch() - run all pending callbacks
 * @listener: listener handle
 *
 * Call this once after vcs_register_listener(), and then whenever vcs_listener_fd() is readable. If
 * it fails with -ENOMEM or -ENOBUFS, keep polling: the descriptor soon becomes readable again.
 *
 * If a callback calls vcs_listener_stopped() or vcs_listener_done(), and that call fails with one
 * of the common errors, this function retries the call. Until the call succeeds, each dispatch
 * returns the call's error and runs no further callback.
 *
 * Return: 0; -EDEADLK if called from a callback; -ESTALE if this client is no longer registered.
 */
int vcs_listener_dispatch(struct vcs_listener *listener);

/**
 * vcs_listener_stopped() - complete a stop()
 * @listener: listener handle
 *
 * Return: 0, or -ESTALE if no stop is in progress. A callback may ignore the result. Any other
 * caller must retry after -ENOMEM or -ENOBUFS.
 */
int vcs_listener_stopped(struct vcs_listener *listener);

/**
 * vcs_listener_done() - complete a start()
 * @listener: listener handle
 * @id: from the change that was passed to start()
 * @error: 0, or a negative errno if this member cannot recover
 *
 * After an error, the other members continue without this member. A listener that has never
 * completed a start holds no resources yet, so it just withdraws. Any other listener may still be
 * using its resources, so **this node is evicted and fenced**. A client that can end all its I/O
 * avoids the eviction by calling vcs_listener_withdraw() instead.
 *
 * Return: 0, or -ESTALE if that start has already completed or was aborted. A callback may ignore
 * the result. Any other caller must retry after -ENOMEM or -ENOBUFS.
 */
int vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int error);

/**
 * vcs_listener_send() - send a message to all members, including the sender
 * @listener: listener handle
 * @id: VCS_NO_RECOVERY, or the ID of the start that is in progress
 * @data: the message; copied
 * @len: 1 to VCS_GROUP_MESSAGE_MAX bytes
 *
 * All members receive the same messages, once each and in the same order. With VCS_NO_RECOVERY, the
 * message is delivered between recoveries. Otherwise it is delivered between start() and finish()
 * of recovery @id, or possibly dropped if the recovery is aborted. Use such messages to transfer
 * state to new members.
 *
 * Return: 0; -EAGAIN if 64 messages of the same kind (with or without a recovery ID) are in
 * flight (retry after one is delivered); -ESTALE if the start with @id is no longer in progress;
 * -ENOTCONN if this node is not a member, or the listener has withdrawn or ended; -EINVAL if @len
 * is out of range.
 */
int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len);

/**
 * vcs_listener_set_dirty() - report whether this member holds any shared resource
 * @listener: listener handle
 * @dirty: set before acquiring the first resource; clear after releasing the last one
 *
 * If the member is clean (not dirty), its client may exit at any time: no new client has to take
 * over, and the node is not fenced. Without &vcs_listener_options.start_clean, a member is dirty
 * from its first start().
 *
 * Return: 0 or one of the common errors.
 */
int vcs_listener_set_dirty(struct vcs_listener *listener, bool dirty);

/**
 * vcs_listener_set_waiting_for() - tell the administrator what this client is waiting for
 * @listener: listener handle
 * @cause: up to VCS_NAME_MAX letters, digits and ``._:-``, such as "tcp:2"; NULL or "" clears it
 *
 * "vcsctl status" and "vcsctl listener list" show @cause, unless the group itself is waiting, for
 * example for a fence. @cause is cleared when the client exits.
 *
 * Return: 0 or one of the common errors.
 */
int vcs_listener_set_waiting_for(struct vcs_listener *listener, const char *cause);

/**
 * vcs_listener_withdraw() - leave the group and let the others recover this member's state
 * @listener: listener handle
 *
 * The other members see this member as failed, but its node is not fenced, so withdraw only if no
 * write from this node can still reach the storage. No further stop(), start(), finish() or
 * message() is called. ended() is called once the other members have recovered this member's state.
 * The client may call vcs_unregister_listener() before or after ended().
 *
 * Return: 0 or one of the common errors.
 */
int vcs_listener_withdraw(struct vcs_listener *listener);

/**
 * vcs_fence_node() - request that the cluster fence another member
 * @listener: listener handle
 * @nodeid: node ID of the target
 * @incarnation: the target's incarnation
 * @reason: human-readable reason for the cluster log, truncated to VCS_REASON_MAX bytes; or NULL
 *
 * Returns immediately. Once the target is fenced, each of its groups gets a start() that reports
 * the target as failed. A request may be repeated. A node that leaves cleanly before the request
 * reaches the other members is not fenced.
 *
 * To have the local node fenced, close the listener while it is dirty, without unregistering it,
 * and do not register it again; see vcs_register_listener().
 *
 * Context: Allowed in a callback.
 * Return: 0 if the fence is requested or in progress; -ESTALE if the incarnation is not a member,
 * whether or not it has been fenced; -EINVAL if the target is the local node; -ENOTCONN if this
 * node is not a member, or is leaving; -EAGAIN if too many requests are in progress.
 */
int vcs_fence_node(struct vcs_listener *listener, uint32_t nodeid, uint64_t incarnation,
		   const char *reason);

/**
 * vcs_is_quorate() - test whether the cluster is quorate, as far as this node knows
 * @listener: listener handle
 *
 * The result is advisory and may be stale immediately. Only start() shows that I/O is safe.
 *
 * Context: Allowed in a callback.
 * Return: the quorum state that the provider last reported; false while this node is not a member,
 * and after any error. In vcs_listener_error(), err is 0 unless the query failed.
 */
bool vcs_is_quorate(struct vcs_listener *listener);

/**
 * vcs_view_get() - get a copy of the current view of the cluster
 * @listener: listener handle
 *
 * The copy describes exactly one generation, and may outlive @listener. After this node has left,
 * the function returns the node's last view, for as long as the kernel keeps the cluster's status.
 *
 * Context: Allocates memory. Allowed in a callback.
 * Return: the view, to be released with vcs_view_put(), or NULL. In vcs_listener_error(), err is
 * then ENOTCONN if this node has no view, EAGAIN if the view kept changing (retry), or one of the
 * common errors.
 */
const struct vcs_view *vcs_view_get(struct vcs_listener *listener);

/**
 * vcs_view_put() - release a view
 * @view: as returned by vcs_view_get(), or NULL
 */
void vcs_view_put(const struct vcs_view *view);

/**
 * vcs_view_member() - look up a member by node ID
 * @view: as returned by vcs_view_get()
 * @nodeid: node ID
 *
 * Return: the member, valid as long as @view; NULL if the node is not in @view.
 */
const struct vcs_member *vcs_view_member(const struct vcs_view *view, uint32_t nodeid);

/* Watch: detect when a module's netlink family is registered or unregistered. */

struct vcs_watch;

/**
 * vcs_watch_open() - start watching a netlink family
 * @watch: returns the handle, or NULL on error; release it with vcs_watch_close()
 * @family: VCS_GENL_NAME or VCS_UB_GENL_NAME
 * @e: returns error details; may be NULL
 *
 * Context: Allocates memory.
 * Return: 0; -EINVAL for any other @family; -ENOMEM; or an error from creating a file descriptor.
 */
int vcs_watch_open(struct vcs_watch **watch, const char *family, struct vcs_error *e);

/**
 * vcs_watch_close() - release a watch handle
 * @watch: watch handle, or NULL
 */
void vcs_watch_close(struct vcs_watch *watch);

/**
 * vcs_watch_fd() - get the file descriptor to poll
 * @watch: watch handle
 *
 * Return: a descriptor. Call vcs_watch_dispatch() when it is readable. Do not read or close it.
 */
int vcs_watch_fd(const struct vcs_watch *watch);

/**
 * vcs_watch_present() - test whether the family was registered at the last open or dispatch
 * @watch: watch handle
 */
bool vcs_watch_present(const struct vcs_watch *watch);

/**
 * vcs_watch_dispatch() - process pending notifications about the family
 * @watch: watch handle
 *
 * Return: 1 if the module was loaded, unloaded or reloaded; 0 if nothing has changed; or a negative
 * errno. After a change, existing handles for the family are unusable, and vcs_watch_present()
 * shows whether new ones can be opened.
 */
int vcs_watch_dispatch(struct vcs_watch *watch);

#ifdef __cplusplus
}
#endif

#endif /* LIBVCS_H */
