/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: what a provider of membership, or of a way to
 * fence, fills in and calls. A provider never sees a consumer.
 */
#ifndef _LINUX_VCS_PROVIDER_H
#define _LINUX_VCS_PROVIDER_H

#include <linux/list.h>
#include <linux/socket.h>
#include <linux/vcs.h>

struct seq_file;

#define VCS_PROVIDER_API	1
#define VCS_MSG_MAX		1024
#define VCS_MEMBERS_MAX		1024
#define VCS_MACHINE_ID_LEN	16

/**
 * struct vcs_nodelist_entry - one node of a table
 * @addr: AF_INET or AF_INET6; port 0 where none was given
 * @nodeid: not 0
 * @votes: for quorum
 * @state: a provider takes each node of a join for VCS_NODELIST_ACTIVE
 * @has_stored: from get_nodelist() alone: a member that has the table on its disk
 */
struct vcs_nodelist_entry {
	struct sockaddr_storage addr;
	u32 nodeid;
	u32 votes;
	enum vcs_nodelist_state state;
	bool has_stored;
};

/**
 * struct vcs_nodelist - a table of nodes that can change while the cluster runs
 * @config_version: 0 as a person wrote it; odd while a change is under way
 * @two_node: each of two nodes may go on alone, after a fence
 * @fence_delay_ms: with @two_node, the head start of the lower nodeid; 0: as the join says
 * @nr_keys: 2 while a new key is accepted beside the old one, else 1
 * @nr_nodes: length of @nodes
 * @user_data_len: length of @user_data
 * @nodes: that there are, and were; each keeps its place
 * @user_data: user space's messages to each node, which it drops once all have stored them
 * @own: from get_nodelist() alone
 * @own.nodeid: of this node
 * @own.stored: one more than the number of the table on its disk; 0: it stores none
 * @own.has_key: @own.key has taken the place of the key of the join
 * @own.key: secret
 * @own.blob_len: length of @own.image; 0: this table is not to be stored
 * @own.image: secret; a later join gets it back
 */
struct vcs_nodelist {
	u64 config_version;
	bool two_node;
	u32 fence_delay_ms;
	u32 nr_keys;
	u32 nr_nodes;
	u32 user_data_len;
	struct vcs_nodelist_entry nodes[VCS_NODELIST_MAX_NODES];
	u8 user_data[VCS_USER_DATA_MAX];
	struct {
		u32 nodeid;
		u64 stored;
		bool has_key;
		u8 key[VCS_KEY_LEN];
		u32 blob_len;
		u8 blob[VCS_NODELIST_BLOB_MAX];
	} local;
};

/**
 * struct vcs_join_args - what the administrator asked for
 * @options: comma-separated key=value words that the core did not take for
 *	     itself; never NULL; the provider refuses what it does not know
 * @key: VCS_KEY_LEN secret bytes, or NULL; the core wipes them after @join
 * @nodes: the table of nodes, as it was given: ids and addresses may be there
 *	   twice; only with VCS_FEATURE_NODELIST; valid until @join returns
 * @nr_nodes: length of @nodes; 0: no table was given
 * @blob: the table that was stored last, which takes the place of @nodes; wiped
 *	   like @key. NULL: nobody stores tables
 * @blob_len: length of @blob; 0: @nodes is the one that is stored
 */
struct vcs_join_args {
	const char *options;
	const u8 *key;
	const struct vcs_nodelist_entry *nodes;
	u32 nr_nodes;
	const u8 *blob;
	u32 blob_len;
};

#define VCS_PREV_INCARNATIONS_MAX	2

/**
 * struct vcs_join_info - what a node that wants to join states about itself
 * @load_id: drawn when vcs.ko was loaded on it; 0 unknown
 * @prev_incarnations: incarnations of this node that ran on this kernel: the last one that was a
 *	     member, and the last one; 0 none. It vouches for these alone: a copy of the
 *	     machine's memory knows only those from before it was made
 * @machine_id: names the machine; all zero when unknown
 * @drained: no incarnation of it that was a member has a stateful listener on this machine
 * @reserved: zero
 */
struct vcs_join_info {
	u64 load_id;
	u64 prev_incarnations[VCS_PREV_INCARNATIONS_MAX];
	u8 machine_id[VCS_MACHINE_ID_LEN];
	u8 drained;
	u8 reserved[7];
};

/**
 * struct vcs_view_update - a decided view, as a provider publishes it
 * @uuid: the history it belongs to
 * @generation: the last one published plus one, in the same lifetime; anything
 *		from 1 to U32_MAX for the first view that a node publishes
 * @expected_votes: votes of all configured nodes
 * @quorum: votes needed
 * @members: sorted by nodeid, with the local incarnation among them
 * @departed: every member of the view before that is not in this one by
 *	      (nodeid, incarnation), with the decided reason; at formation also
 *	      each absent configured node, with incarnation 0 and
 *	      VCS_LEAVE_ABSENT, or VCS_LEAVE_POWERED_OFF, which needs no fence
 * @fenced: nodeids, rising, no member among them: vcs_provider_fence() succeeded for
 *	    them before this view was decided, so that no incarnation of theirs
 *	    that departed by now can do I/O; the same list on every node
 * @nr_members: length of @members
 * @nr_departed: length of @departed
 * @nr_fenced: length of @fenced
 */
struct vcs_view_update {
	struct vcs_uuid uuid;
	u64 generation;
	u32 expected_votes;
	u32 quorum;
	const struct vcs_member *members;
	const struct vcs_departed *departed;
	const u32 *fenced;
	u32 nr_members;
	u32 nr_departed;
	u32 nr_fenced;
};

enum vcs_leave_how {
	VCS_LEAVE_HOW_CLEAN,	/* tell the others, wait for their decision */
	VCS_LEAVE_HOW_FAIL,	/* stateful listeners remain: be seen to fail */
};

/**
 * struct vcs_provider_ops - the narrow waist
 * @join: required. Start to join and return at once; the first view with the
 *	  local node means joined, vcs_join_failed() means refused. Process
 *	  context, no core lock held. 0, -EINVAL (an option; first said through
 *	  vcs_join_failed()), -ENOMEM, -EADDRINUSE, or what a socket gives; a
 *	  positive number is refused and taken as -EPROTO. Upcalls may come
 *	  before it has returned; none after it has returned an error, which
 *	  ends the cluster, with an eviction if a view had been published and
 *	  stateful listeners registered.
 * @leave: required. End it: drain the upcalls, free what @join made. Bounded
 *	   in time (two seconds); a clean one to which the others have not
 *	   agreed by then says so through vcs_leave_unacked(). When it has
 *	   returned, no upcall comes. Called exactly once for each @join that
 *	   returned 0. Process context, no core lock held, on a WQ_MEM_RECLAIM
 *	   worker: a workqueue that it flushes is one too.
 * @submit: required with VCS_FEATURE_AGREED_MSGS. Deliver @data to every member
 *	    in the one agreed order, the local node included, through
 *	    vcs_deliver_msg(). @data is the core's; copy it. 0, -EAGAIN (queue
 *	    full; vcs_submit_ready() will be called), -ENOTCONN, -EMSGSIZE.
 *	    Process context, may sleep, no core lock held.
 * @fenced: required with VCS_FEATURE_PREQUORUM_FENCE. The answer to one
 *	    vcs_provider_fence(), exactly once, unless @leave came first.
 *	    Process context.
 * @confirm_off: optional. An administrator states that @nodeid is off, and stays off
 *	       until a cluster has formed: it may form without that node, which is
 *	       VCS_LEAVE_POWERED_OFF then. The statement is void when the node shows itself.
 *	       0, -EINVAL (the local node), -ENOENT (no such node), -EADDRINUSE (it is
 *	       heard, and so not off). Process context, with a lock of the core held:
 *	       make no upcall. Only between @join and the first view.
 * @get_nodelist: optional; with it @set_nodelist and @nodelist_stored are required. Fill in
 *	       @nodelist, which is all zero. Each of the three is called in process
 *	       context, between @join and @leave, with a lock of the core held: make no
 *	       upcall. Write a line into the log whenever there is another table.
 * @set_nodelist: try for a moment to have @nodelist follow the one of its number. @force: an
 *	       administrator states that all machines are off but the nodes that stay.
 *	       0; -ESTALE the table has another number; -EBUSY later; -EINVAL it cannot
 *	       follow; -E2BIG; -EAFNOSUPPORT an address; -ENOKEY there is no key to change;
 *	       -ENOTCONN no quorum; -EPROTONOSUPPORT a member stores no tables; -ENOLINK too
 *	       few of its nodes are there; with @force also -EISCONN a majority is there,
 *	       -EADDRINUSE a machine is heard that should be off, -EIDRM this node was removed.
 * @nodelist_stored: the image of table @config_version is on this node's disk. 0, -ESTALE.
 * @show: optional. Detail for administrators, as "key: value" lines, for the
 *	  file vcs/CLUSTER@NAMESPACE in debugfs. Called after @join has returned
 *	  0 and never during or after @leave, by several readers at a time.
 *	  Process context, may sleep, no core lock held. @leave waits for it: be
 *	  quick.
 */
struct vcs_provider_ops {
	int (*join)(struct vcs_cluster *cluster,
		    const struct vcs_join_args *args);
	void (*leave)(struct vcs_cluster *cluster, enum vcs_leave_how how);
	int (*submit)(struct vcs_cluster *cluster, const void *data,
		      size_t len);
	void (*fenced)(struct vcs_cluster *cluster, u64 cookie,
		       enum vcs_fence_result result);
	int (*confirm_off)(struct vcs_cluster *cluster, u32 nodeid);
	void (*get_nodelist)(struct vcs_cluster *cluster, struct vcs_nodelist *nodelist);
	int (*set_nodelist)(struct vcs_cluster *cluster, const struct vcs_nodelist *nodelist,
			    bool force);
	int (*nodelist_stored)(struct vcs_cluster *cluster, u64 config_version);
	void (*show)(struct vcs_cluster *cluster, struct seq_file *seq);
};

/**
 * struct vcs_registration - the registry's part of what is found by name
 * @node: on the registry's list while registered
 * @name: under which it is found
 * @owner: the module that is held while somebody uses it
 * @users: who found it and has not put it back
 */
struct vcs_registration {
	struct list_head node;
	const char *name;
	struct module *owner;
	unsigned int users;
};

/**
 * struct vcs_provider - a way to decide membership, found by name
 * @name: [a-z0-9_-], up to VCS_NAME_MAX characters; autoloaded by the alias
 *	  "vcs-provider-NAME"
 * @owner: THIS_MODULE
 * @api: VCS_PROVIDER_API
 * @size: sizeof(struct vcs_provider_ops) as the provider was compiled
 * @features: VCS_FEATURE_*
 * @ops: see there
 * @registration: the registry's
 */
struct vcs_provider {
	const char *name;
	struct module *owner;
	u32 api;
	u32 size;
	u32 features;
	const struct vcs_provider_ops *ops;
	struct vcs_registration registration;
};

#define MODULE_ALIAS_VCS_PROVIDER(name) MODULE_ALIAS("vcs-provider-" name)

/**
 * vcs_register_provider - make a provider known by its name
 * @provider: the descriptor; stays the caller's and must not change until it
 *	      has been unregistered
 *
 * The last step of a provider's module init: a join may come before this has
 * returned.
 *
 * Context: process context, may sleep.
 * Return: 0; -EINVAL when the API version or the size of the ops is not this
 * core's, the name is not one, a required op is missing or a feature unknown;
 * -EEXIST when the name is in use.
 */
int vcs_register_provider(struct vcs_provider *provider);

/**
 * vcs_unregister_provider - take a provider's name away
 * @provider: was registered
 *
 * No join finds it from here on. Clusters that use it hold its module, so a
 * module's exit never waits here; without a module this waits until the last
 * cluster has left it.
 *
 * Context: process context, may sleep; not from an op of this provider.
 */
void vcs_unregister_provider(struct vcs_provider *provider);

/* What a provider may ask about its cluster; valid from join to leave. */

/**
 * vcs_cluster_name - the name of a cluster
 * @cluster: held, or between join and leave of its provider
 *
 * Context: any.
 * Return: the name; valid as long as the cluster.
 */
const char *vcs_cluster_name(const struct vcs_cluster *cluster);

/**
 * vcs_cluster_net - the network namespace of a cluster
 * @cluster: between join and leave of its provider
 *
 * Context: any.
 * Return: the namespace, without a reference; it outlives the provider's leave.
 */
struct net *vcs_cluster_net(const struct vcs_cluster *cluster);

/**
 * vcs_cluster_incarnation - the name of this incarnation of the local node
 * @cluster: held, or between join and leave of its provider
 *
 * Context: any.
 * Return: drawn at random for this join; never 0.
 */
u64 vcs_cluster_incarnation(const struct vcs_cluster *cluster);

/**
 * vcs_set_local_node - which node this is going to be
 * @cluster: being joined
 * @nodeid: its id; 0 it is not known yet, and this machine is one node only
 *
 * To be called from join(), before anybody hears of this node: the others may
 * take its earlier incarnations for harmless from then on. From here on none of
 * these gets a stateful listener on this machine.
 *
 * Context: process context.
 * Return: 0; -EBUSY an earlier incarnation, in another network namespace, has
 * stateful listeners that have not let go: the join has to fail.
 */
int vcs_set_local_node(struct vcs_cluster *cluster, u32 nodeid);

/**
 * vcs_cluster_join_info - what this node states about itself when it joins
 * @cluster: between join and leave
 * @info: filled in
 *
 * Context: process context.
 */
void vcs_cluster_join_info(struct vcs_cluster *cluster, struct vcs_join_info *info);

/**
 * vcs_set_provider_data - what the provider keeps for a cluster
 * @cluster: being joined
 * @data: the provider's; set in join, before the first upcall
 *
 * Context: any.
 */
void vcs_set_provider_data(struct vcs_cluster *cluster, void *data);

/**
 * vcs_provider_data - what vcs_set_provider_data() was given
 * @cluster: between join and leave of its provider
 *
 * Context: any.
 * Return: the provider's; NULL when it was given nothing.
 */
void *vcs_provider_data(const struct vcs_cluster *cluster);

/* A module option or a boot script joins without any tool. */

/**
 * vcs_join_cluster - make this node join a cluster
 * @net: the network namespace; held by the caller
 * @name: of the cluster: [A-Za-z0-9._-], not "providers"
 * @provider: who shall run it; loaded when needed, if the caller has
 *	      CAP_NET_ADMIN in the initial user namespace
 * @options: comma-separated words, the core's and the provider's; may be NULL
 * @key: VCS_KEY_LEN secret bytes, copied; may be NULL
 *
 * Accepts the request; the outcome is an event and the state of the cluster.
 *
 * Context: process context, may sleep.
 * Return: 0; -EINVAL a name or an option is not right; -EEXIST the name is in
 * use; -EALREADY it is, and was joined by the same words; -EBUSY stateful
 * listeners of an earlier incarnation have not let go; -ESHUTDOWN the namespace
 * goes away; -ENOMEM, or what sysfs gives.
 */
int vcs_join_cluster(struct net *net, const char *name, const char *provider,
		     const char *options, const u8 *key);

/**
 * vcs_check_name - what vcs_join_cluster() would say to the name of a cluster
 * @name: the name
 *
 * Context: any.
 * Return: 0, -EINVAL.
 */
int vcs_check_name(const char *name);

/**
 * vcs_check_options - what vcs_join_cluster() would say to the core's words
 * @text: comma-separated words, the core's and the provider's
 * @rest: the provider's, to be freed with kfree()
 * @bad: on -EINVAL, the word that is not right; empty when @text is too long
 * @bad_len: size of @bad
 *
 * Context: process context, may sleep.
 * Return: 0, -EINVAL, -ENOMEM.
 */
int vcs_check_options(const char *text, char **rest, char *bad, size_t bad_len);

/* From a clean leave. */

/**
 * vcs_leave_unacked - the others have not agreed that this node leaves
 * @cluster: within a clean leave of its provider
 *
 * The leave ends all the same, and says so. Where there are no others, nothing
 * is said.
 *
 * Context: process context, may sleep.
 */
void vcs_leave_unacked(struct vcs_cluster *cluster);

/* Upcalls: process context, may sleep. */

/**
 * vcs_publish_view - a view was decided, and can wait for memory
 * @cluster: between join and leave
 * @update: the view, and the nodes that are gone; the caller's
 * @why: as for vcs_try_publish_view(); may be NULL
 *
 * Without memory this waits until there is some, or until the cluster is left.
 *
 * Context: process context, may sleep; not where somebody waits for an answer.
 * Return: as vcs_try_publish_view(), but never -ENOMEM.
 */
int vcs_publish_view(struct vcs_cluster *cluster,
		     const struct vcs_view_update *update, const char **reason);

/**
 * vcs_try_publish_view - a view was decided, and if not, why not
 * @cluster: between join and leave
 * @update: the view, and the nodes that are gone; the caller's
 * @why: set when the view is refused: a few words that stay valid
 *
 * The first view with the local node in it means joined. When this returns 0
 * the view is what lookups see, and groups that lost a member will be told to stop. They start
 * only after vcs_set_quorate() for this generation. A view that does not follow from the one
 * before changes nothing. With no memory to be had the reserve is used.
 *
 * Context: process context, may sleep.
 * Return: 0; -EINVAL the view is malformed, or the provider lost; -ESTALE an
 * old generation; -EPROTO it contradicts what was published; -ESHUTDOWN the
 * cluster is being left; -ENOMEM nothing was changed, publish the same again.
 */
int vcs_try_publish_view(struct vcs_cluster *cluster,
			 const struct vcs_view_update *update, const char **reason);

/**
 * vcs_set_quorate - may the current view act?
 * @cluster: between join and leave
 * @uuid: of the current view
 * @generation: of the current view
 * @quorate: the answer
 * @reason: for people; may be NULL
 *
 * To be called after each view, and whenever the answer changes: what was said
 * of an earlier generation opens no gate. False keeps listeners from starting, and stops none:
 * the fence protects the storage.
 *
 * Context: process context, may sleep.
 * Return: 0; -ESTALE this is not the current view; -ESHUTDOWN the cluster is
 * being left.
 */
int vcs_set_quorate(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    bool quorate, const char *reason);

/**
 * vcs_deliver_msg - the next record in the agreed order
 * @cluster: between join and leave; its provider has VCS_FEATURE_AGREED_MSGS
 * @uuid: of the current view
 * @generation: of the current view
 * @from: nodeid of the member that submitted it
 * @data: the caller's
 * @len: 1 to VCS_MSG_MAX
 *
 * What is decided while the provider is lost comes after
 * vcs_provider_recovered(), in its order: a frozen node learns nothing.
 * Without memory this waits until there is some, or until the cluster is left.
 *
 * Context: process context, may sleep.
 * Return: 0; -EPROTO malformed or not from a member; -EMSGSIZE; -ESTALE this is
 * not the current view; -EINVAL the provider is lost; -EOPNOTSUPP it has no
 * records; -ESHUTDOWN the cluster is being left; -ENOMEM the process was killed
 * while it waited.
 */
int vcs_deliver_msg(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    u32 from, const void *data, size_t len);

/**
 * vcs_submit_ready - the provider's queue has room again
 * @cluster: between join and leave
 *
 * Due after submit answered -EAGAIN. Refused without VCS_FEATURE_AGREED_MSGS.
 *
 * Context: process context, may sleep.
 */
void vcs_submit_ready(struct vcs_cluster *cluster);

/**
 * vcs_provider_fence() - fence a node before the next view can be decided
 * @cluster: with a provider that has VCS_FEATURE_PREQUORUM_FENCE, and a view
 * @nodeid: which node: a member, or with @incarnation 0 any but this one
 * @incarnation: which incarnation of the member; 0 every one of the node that began
 *		 before this call, whether it is a member or not
 * @cookie: comes back in the answer
 * @delay_ms: the head start of the other node, where each may have the other fenced at the
 *	      same time; 0: it cannot fence this one
 *
 * Makes one pass through the fence methods of this node. Each accepted call is answered
 * exactly once by the provider's fenced(), unless leave came first. A pass ends with the
 * view in which it was asked for, and is no success then; so it does when a member that
 * was suspect is heard again.
 *
 * If a member was fenced with success and not heard since, a second call in the same view
 * repeats the answer, without a fence. The view that is decided on a success lists the
 * node in struct vcs_view_update.fenced. A success says nothing about an incarnation that begins
 * after this call. Send that one a new challenge after the success. If it answers, and was not
 * heard before, all earlier incarnations of its node have ended, and the provider may set
 * VCS_MEMBER_PREV_FENCED.
 *
 * Context: process, may sleep; not from fenced() with a lock held that fenced() takes.
 * Return: 0 an answer will come; -EALREADY this cookie waits for its answer already;
 * -EINVAL the local node; -ENOENT this incarnation is not a member, or there is no view
 * yet; -EOPNOTSUPP the provider did not announce it; -EAGAIN a pass for the same is under
 * way, or too many others; -ESHUTDOWN the cluster is being left.
 */
int vcs_provider_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		       u64 cookie, u32 delay_ms);

/**
 * vcs_may_join - may a node with this id be proposed as a member?
 * @cluster: between join and leave
 * @nodeid: the joiner's
 * @prev_fenced: the provider proved that no earlier incarnation can do I/O: by the
 *	     rules for a node that comes back, or by vcs_provider_fence(); it will
 *	     set VCS_MEMBER_PREV_FENCED
 *
 * The answer is about now. A record that is delivered later may say that a
 * member begins to fence the node. Only the view that settles the fence
 * prevents that. So ask again if a record, or another word about quorum, was
 * delivered between the answer and the view.
 *
 * Context: process context, may sleep.
 * Return: 0; -EAGAIN a fence of this nodeid is pending (with @prev_fenced: an agent
 * may be acting on it just now), or may be, because this node has just joined
 * and was not told all yet; or without @prev_fenced an earlier incarnation is still a
 * member, and will have to be fenced: hold the join and ask again;
 * -ESHUTDOWN the cluster is being left.
 */
int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool prev_fenced);

/**
 * vcs_report_suspect - a member is doubted, or no longer
 * @cluster: between join and leave
 * @nodeid: which; one that is not a member is ignored
 * @suspect: doubted, or cleared
 * @why: for people; may be NULL
 *
 * Shown to people. When a member is no longer doubted, a fence of that
 * incarnation that vcs_provider_fence() was asked for is taken back, unless
 * another one was a moment ago.
 *
 * Context: process context, may sleep.
 */
void vcs_report_suspect(struct vcs_cluster *cluster, u32 nodeid, bool suspect,
			const char *reason);

/**
 * vcs_report_waiting - what a join waits for
 * @cluster: between join and leave
 * @why: for people; as short as VCS_REASON_MAX, what is longer is cut off
 *
 * Shown as the reason of the state until the first view. Say it again as it changes:
 * it is neither logged nor an event.
 *
 * Context: process context, may sleep.
 */
void vcs_report_waiting(struct vcs_cluster *cluster, const char *reason);

/**
 * vcs_join_failed - the join that was begun came to nothing
 * @cluster: between join and leave
 * @error: negative errno
 * @reason: for people; may be NULL
 *
 * Leave is called next, from another context.
 *
 * Context: process context, may sleep.
 */
void vcs_join_failed(struct vcs_cluster *cluster, int error,
		     const char *reason);

/**
 * vcs_report_evicted - the others go on without this node
 * @cluster: between join and leave
 * @reason: why it is no longer a member
 * @why: who says so, and what else is known, for people; may be NULL
 *
 * Stateful listeners are told to discard what they have. Leave is called next,
 * from another context. Before the first view it ends the join.
 *
 * Context: process context, may sleep.
 */
void vcs_report_evicted(struct vcs_cluster *cluster,
			enum vcs_leave_reason reason, const char *detail);

/**
 * vcs_provider_lost - the provider can no longer decide, for the time being
 * @cluster: between join and leave
 * @grace_ms: when the provider will say that this node is not quorate, if it has
 *	      not recovered by then; shown to people; 0: it does not know
 * @reason: for people; may be NULL
 *
 * Freezes: nothing starts, lookups say not quorate, listeners that run go on,
 * views and records are refused.
 * Only a member can be frozen; a provider that is lost before the first view
 * calls vcs_join_failed().
 * Before the others may act on its absence the provider calls
 * vcs_provider_recovered(), or vcs_set_quorate() with false.
 *
 * Context: process context, may sleep.
 */
void vcs_provider_lost(struct vcs_cluster *cluster, u64 grace_ms,
		       const char *reason);

/**
 * vcs_provider_recovered - the provider decides again
 * @cluster: between join and leave
 *
 * Listeners hear nothing of it when nothing has changed.
 *
 * Context: process context, may sleep.
 */
void vcs_provider_recovered(struct vcs_cluster *cluster);

/* The decision log; any context. */

/**
 * vcs_log() - write a line into the decision log of a cluster
 * @cluster: whose log
 * @code: what kind of decision
 * @nodeid: the node that it is about; 0 none
 * @incarnation: which one of that node; 0 none
 * @fmt: printf format of the text; what is longer than VCS_TEXT_MAX is cut
 *
 * Never a secret: everybody who may dump the log reads it.
 *
 * Context: any, with any lock held.
 */
__printf(5, 6)
void vcs_log(struct vcs_cluster *cluster, enum vcs_log_code code, u32 nodeid,
	     u64 incarnation, const char *fmt, ...);

/**
 * struct vcs_fence_request - one attempt to make a node harmless
 * @list: the method's, while the request is with it
 * @cluster: valid until the attempt is over
 * @nodeid: the target
 * @incarnation: which one of the target; 0 every earlier one
 * @id: unique since vcs.ko was loaded
 * @timeout_ms: after this the core takes the attempt as unknown; @begin may
 *		make it shorter
 * @need_power_off: it is not enough to cut the target off from its storage: it has to be off
 * @delay_ms: the target may be fencing this node, and goes first: unless the target is
 *	      off already, switch it off after that time; 0 for methods without @handles_delay
 * @lease_ms: set by a method before it answers VCS_FENCE_STORAGE: the target is off so long
 *	      after that answer. All members count that time; 0 the target may run on
 * @reason: for people
 */
struct vcs_fence_request {
	struct list_head list;
	struct vcs_cluster *cluster;
	u64 incarnation;
	u64 id;
	u32 nodeid;
	u32 timeout_ms;
	u32 delay_ms;
	u32 lease_ms;
	bool need_power_off;
	char reason[VCS_REASON_MAX + 1];
};

/**
 * struct vcs_unfence - a method prepares this node for being fenced by it
 * @cluster: of which this node has become a member
 * @disks: the join's disks=, names with '+' between them; NULL: it has named none
 * @may_reboot: the join allows that this machine restarts when it is put out
 * @data: the method's
 *
 * The core's memory; valid from unfence() until unfence_end() returns.
 */
struct vcs_unfence {
	struct vcs_cluster *cluster;
	const char *disks;
	bool may_reboot;
	void *data;
};

/**
 * enum vcs_unfence_end - how the membership of this node has ended
 * @VCS_UNFENCE_END_LEFT: the others know that it has left, and will not fence it
 * @VCS_UNFENCE_END_KEEP: it has left and holds nothing, but what it has put on the storage
 *				has to stay. That keeps out a node that has failed and may run, or
 *				the others have not heard of the leave and need it for a fence
 * @VCS_UNFENCE_END_FAILED: the others may yet fence it, and it may still write
 */
enum vcs_unfence_end {
	VCS_UNFENCE_END_LEFT,
	VCS_UNFENCE_END_KEEP,
	VCS_UNFENCE_END_FAILED,
};

/**
 * struct vcs_fence_method - a way to fence, found by name
 * @name: as for a provider; autoloaded by the alias "vcs-fence-NAME"
 * @owner: THIS_MODULE
 * @api: VCS_PROVIDER_API
 * @size: sizeof(struct vcs_fence_method) as the method was compiled
 * @begin: required. Start an attempt and return at once: 0, and then exactly
 *	   one vcs_fence_done() unless @cancel came first; or -ESRCH (no agent),
 *	   -EOPNOTSUPP (not for this node), -ENOMEM: this attempt is unknown.
 *	   Process context, no core lock held.
 * @cancel: required. Forget the request: when it has returned, the method
 *	    neither holds nor touches it. Process context.
 * @ready: optional. Could an attempt on this node succeed now? A node where no
 *	   method is ready leaves the fence to others. Absent: yes. Process
 *	   context.
 * @unfence: optional. This node has become a quorate member: begin to make sure that the others can
 *	 fence it, and return at once. It enters no group before vcs_unfence_report(). Process
 *	 context, no core lock held. The cluster holds the method until @unfence_end.
 * @unfence_end: required with @unfence, and called once for each. No attempt is under way. Bounded in
 *	    time (two seconds). Process context, no core lock held, on a WQ_MEM_RECLAIM worker.
 * @resolves_race: of two nodes that cut each other off by it at most one succeeds, and the other
 *		can then fence nobody by it. So with two_node it need not wait until that one is off
 * @handles_delay: @begin sees to @delay_ms of the request; without it the core does, and begins
 *	   later
 * @registration: the registry's
 */
struct vcs_fence_method {
	const char *name;
	struct module *owner;
	u32 api;
	u32 size;
	int (*begin)(struct vcs_fence_request *request);
	void (*cancel)(struct vcs_fence_request *request);
	bool (*ready)(struct vcs_cluster *cluster);
	void (*unfence)(struct vcs_unfence *unfence);
	void (*unfence_end)(struct vcs_unfence *unfence, enum vcs_unfence_end how);
	bool resolves_race;
	bool handles_delay;
	struct vcs_registration registration;
};

#define MODULE_ALIAS_VCS_FENCE(name) MODULE_ALIAS("vcs-fence-" name)

/**
 * vcs_register_fence_method - make a way to fence known by its name
 * @method: the descriptor; stays the caller's and must not change until it
 *	    has been unregistered
 *
 * Context: process context, may sleep.
 * Return: 0; -EINVAL when the API version or the size is not this core's, the
 * name is not one, or a required op is missing; -EEXIST when the name is
 * in use.
 */
int vcs_register_fence_method(struct vcs_fence_method *method);

/**
 * vcs_unregister_fence_method - take a method's name away
 * @method: was registered
 *
 * Waits for the attempts under way with it. A module's exit never waits here:
 * an attempt holds the module.
 *
 * Context: process context, may sleep; not from an op of this method.
 */
void vcs_unregister_fence_method(struct vcs_fence_method *method);

/**
 * vcs_fence_done() - a method answers an attempt
 * @request: as given to its begin(), and not cancelled yet
 * @result: VCS_FENCE_SUCCESS the target can do nothing any more; VCS_FENCE_STORAGE it no longer
 *	    reaches its storage, which is enough for those that share nothing else; all others are
 *	    no success
 * @text: what the agent said, or NULL; for people
 *
 * The first answer counts; later ones, and an answer after the time is over,
 * change nothing. The method does not touch the request afterwards.
 *
 * Context: any.
 */
void vcs_fence_done(struct vcs_fence_request *request,
		    enum vcs_fence_result result, const char *text);

/**
 * vcs_unfence_report() - a method says whether the others can fence this node by it
 * @unfence: between unfence() and unfence_end()
 * @state: any but VCS_UNFENCE_NONE. The node may enter groups unless it is
 *	   VCS_UNFENCE_PENDING; a return to that state does not remove it from any.
 * @text: what it waits for and the remedy, or what is armed; for people; "" nothing yet
 *
 * Say it again as it changes; the same answer twice is logged once.
 *
 * Context: process context, may sleep; also inside unfence().
 */
void vcs_unfence_report(struct vcs_unfence *unfence, enum vcs_unfence_state state,
			const char *text);

/**
 * vcs_fence_renew_lease() - have the majority vouch for this node while a disk is silent
 * @unfence: between unfence() and unfence_end()
 * @silent_ms: for how long one of the disks has not answered; 0: all do
 *
 * To be called twice a second. While a disk is silent, each call sends a record. A member that
 * has reached all its own disks for half a minute meanwhile has this node fenced.
 *
 * Context: process context, may sleep.
 * Return: a time of CLOCK_BOOTTIME at which the agreed history had no fence of this node yet;
 * 0 none.
 */
u64 vcs_fence_renew_lease(struct vcs_unfence *unfence, u64 silent_ms);

/**
 * vcs_cluster_has_node() - is a node a member, or in the table of nodes?
 * @cluster: held by the caller
 * @nodeid: which
 *
 * Context: process context, may sleep.
 * Return: false also for a node that was removed, and for one that is no member if the provider
 * shows no table or there is no memory for it.
 */
bool vcs_cluster_has_node(struct vcs_cluster *cluster, u32 nodeid);

#endif /* _LINUX_VCS_PROVIDER_H */
