/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The parts of the core that only vcs_cman uses: online nodelist changes, and joining a cluster
 * through a module parameter. This is not an API for other modules, and the file is not installed.
 */
#ifndef _VCS_PRIVATE_H
#define _VCS_PRIVATE_H

#include <linux/vcs_provider.h>

/**
 * struct vcs_nodelist - a nodelist that can be changed while the cluster is running
 * @config_version: version of the nodelist. The initial, hand-written nodelist has version 0. The
 *                  version is odd while a change is in progress.
 * @two_node: true if either of two nodes may continue alone after fencing the other
 * @fence_delay_ms: with @two_node, the fence delay that lets the node with the lower ID win a fence
 *                  race. If this is 0, the delay from the join options applies.
 * @failure_timeout_ms: how long a node's heartbeats may be absent before the node is considered
 *                      failed. If this is 0, the join options determine the timeout.
 * @nr_keys: 2 while both the old and the new key are accepted, otherwise 1
 * @nr_nodes: number of entries in @nodes
 * @user_data_len: length of @user_data
 * @nodes: current and former nodes; an entry never changes its index. has_stored is true if the
 *         node is a member and has this nodelist on disk. link_state is an enum vcs_link_state.
 * @user_data: opaque data that is replicated to user space on every node; user space clears this
 *             field once all nodes have stored the data
 * @local: state of the local node; set only by &vcs_nodelist_ops.get
 * @local.nodeid: local node ID
 * @local.stored: one more than the config_version of the nodelist that is stored on disk, or 0 if
 *                no nodelist is stored
 * @local.has_key: the key has changed since the join, and @local.key holds the new key
 * @local.key: the cluster key; secret
 * @local.blob_len: length of @local.blob; 0 if user space should not store this nodelist
 * @local.blob: the serialized nodelist, to be passed to a later join; secret
 */
struct vcs_nodelist {
	u64 config_version;
	bool two_node;
	u32 fence_delay_ms;
	u32 failure_timeout_ms;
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
 * struct vcs_nodelist_blob - the stored nodelist, as passed to join()
 * @data: the last stored serialized nodelist, which overrides the nodes of the join request; wiped
 *        after join()
 * @len: length of @data. If this is 0, the nodes in the join request are treated as the stored
 *       nodelist.
 *
 * The pointer in struct vcs_join_args is NULL if user space does not store nodelists.
 */
struct vcs_nodelist_blob {
	const u8 *data;
	u32 len;
};

/**
 * struct vcs_nodelist_ops - online changes of the nodelist
 * @get: Fill in the zeroed @nodelist. The provider must call vcs_log() whenever the nodelist
 *       changes.
 * @set: Propose @nodelist as the next nodelist. @nodelist->config_version is the version to be
 *       replaced. The proposal expires after a short time. With @force, the administrator asserts
 *       that all nodes that do not remain in @nodelist are powered off. Return 0, -ESTALE
 *       (config_version is not current), -EBUSY (retry later), -EINVAL (not a valid successor),
 *       -E2BIG, -EAFNOSUPPORT (bad address), -ERANGE (failure timeout too short), -ENOKEY (no key
 *       to change), -ENOTCONN (no quorum), -EPROTONOSUPPORT (a member cannot store @nodelist),
 *       -EHOSTDOWN (a node that was missing when quorum was forced must rejoin first) or -ENOLINK
 *       (too few nodes of @nodelist are present). With @force also -EISCONN (a majority is
 *       present), -EADDRINUSE (a node that should be off is reachable) or -EIDRM (this node was
 *       removed).
 * @stored: Record that user space has saved nodelist @config_version on the local disk. Return 0 or
 *          -ESTALE.
 *
 * All three are required. They are called in process context between join() and leave(), with a
 * core lock held, and must not call into the core.
 */
struct vcs_nodelist_ops {
	void (*get)(struct vcs_cluster *cluster, struct vcs_nodelist *nodelist);
	int (*set)(struct vcs_cluster *cluster, const struct vcs_nodelist *nodelist, bool force);
	int (*stored)(struct vcs_cluster *cluster, u64 config_version);
};

/**
 * vcs_join_cluster() - start joining a cluster
 * @net: network namespace; the caller holds a reference
 * @name: cluster name; characters from ``[A-Za-z0-9._-]``, and not "providers"
 * @provider: provider name; its module is autoloaded if the caller has CAP_NET_ADMIN in the initial
 *            user namespace
 * @options: comma-separated options for the core and the provider, or NULL
 * @key: the secret cluster key (VCS_KEY_LEN bytes), or NULL; the key is copied
 *
 * vcs_cman uses this to join a cluster when the module is loaded, without any user-space tool.
 * The join is asynchronous. The outcome is reported by an event and by the cluster state.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 if the request was accepted
 * * %-EINVAL if a name or option is invalid
 * * %-EEXIST if @name is in use
 * * %-EALREADY if @name is in use with the same parameters
 * * %-EBUSY if an earlier incarnation still has stateful listeners
 * * %-ESHUTDOWN if @net is being destroyed
 * * %-ENOMEM or an error from sysfs
 */
int vcs_join_cluster(struct net *net, const char *name, const char *provider,
		     const char *options, const u8 *key);

/**
 * vcs_allow_only_observers() - make this incarnation a witness
 * @cluster: the cluster
 *
 * Until this incarnation ends, the core rejects every listener except observers with %-EROFS. The
 * incarnation therefore does no I/O that a fence would have to stop.
 *
 * Context: The provider's join(), before the first view is published.
 */
void vcs_allow_only_observers(struct vcs_cluster *cluster);

/**
 * vcs_check_name() - validate a cluster name as vcs_join_cluster() does
 * @name: cluster name
 *
 * Context: Any context.
 * Return: 0 if the name is valid, otherwise -EINVAL.
 */
int vcs_check_name(const char *name);

/**
 * vcs_check_options() - validate the core's options as vcs_join_cluster() does
 * @text: comma-separated options for the core and the provider
 * @rest: receives the provider's options; free it with kfree()
 * @bad: on -EINVAL, receives the invalid option, or "" if @text is too long
 * @bad_len: size of @bad
 *
 * Context: Process context. May sleep.
 * Return: 0 on success, -EINVAL or -ENOMEM.
 */
int vcs_check_options(const char *text, char **rest, char *bad, size_t bad_len);

#endif /* _VCS_PRIVATE_H */
