// SPDX-License-Identifier: GPL-2.0-only
/*
 * Joining a cluster: from the request to the call of the provider's join().
 *
 * Locking: vcs_net.lock keeps cluster names unique within a namespace. A cluster becomes
 * VCS_CLUSTER_LEFT and is unregistered in a single critical section of that lock. cluster.lock
 * protects everything else; join_work drops cluster.lock to load a module or call the provider.
 *
 * Teardown does not wait for join_work while the cluster is in the LOADING state. Waiting could
 * deadlock: namespace exit waits for the teardown, and the module being loaded may wait for
 * namespace exit. Not waiting is safe, because in that state join_work has not called the provider
 * and has its own reference to the cluster.
 */
#include <linux/capability.h>
#include <linux/mm.h>
#include <linux/module.h>
#include <linux/once.h>
#include <linux/random.h>
#include <linux/sched/mm.h>
#include <linux/siphash.h>
#include <linux/slab.h>

#include "core/admin_ops.h"
#include "core/event.h"
#include "core/registry.h"
#include "core/workqueue.h"
#include "fence/fence.h"
#include "join.h"
#include "leave.h"
#include "listener/group_proto.h"
#include "listener/listener.h"
#include "msg/msg.h"
#include "state.h"

/*
 * Moves the cluster from the LOADING to the JOINING state. Returns true if the join can proceed. If
 * @provider is NULL, fails the join instead. Does nothing if teardown has already begun.
 */
static bool join_try_enter_joining_state(struct vcs_cluster *cluster, struct vcs_provider *provider)
{
	bool proceed;

	mutex_lock(&cluster->lock);
	proceed = cluster->state == VCS_CLUSTER_LOADING;
	if (proceed && !provider) {
		vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_CLEAN, -ENOENT,
						  "no such provider");
		proceed = false;
	} else if (proceed) {
		cluster->provider = provider;
		cluster->joining = true;
		vcs_cluster_set_state_locked(cluster, VCS_CLUSTER_JOINING, 0, NULL);
	}
	mutex_unlock(&cluster->lock);
	return proceed;
}

static void record_join_result(struct vcs_cluster *cluster, int err)
{
	mutex_lock(&cluster->lock);
	cluster->joining = false;
	cluster->provider_joined = !err;
	if (cluster->leaving)
		vcs_cluster_queue_leave_work(cluster);
	else if (err)
		vcs_cluster_begin_teardown_locked(cluster, VCS_LEAVE_HOW_CLEAN, err,
						  "the provider rejected the join");
	mutex_unlock(&cluster->lock);
}

static int call_provider_join(struct vcs_cluster *cluster, const struct vcs_join_args *args)
{
	int err;

	if (args->nr_nodes &&
	    !(cluster->provider->features & VCS_FEATURE_NODELIST)) {
		vcs_join_failed(cluster, -EOPNOTSUPP,
				"this provider does not accept a nodelist; join without one");
		return -EOPNOTSUPP;
	}
	if (!vcs_supports_agreed_msgs(cluster) && vcs_has_stateful_listeners(cluster)) {
		vcs_join_failed(cluster, -EOPNOTSUPP,
				"a stateful listener is registered, but this provider does not support agreed messages");
		return -EOPNOTSUPP;
	}
	err = cluster->provider->ops->join(cluster, args);
	if (err <= 0)
		return err;
	vcs_log(cluster, VCS_LOG_REFUSED, 0, 0,
		"join: the provider's join() returned invalid value %d; failing with error %d",
		err, -EPROTO);
	return -EPROTO;
}

/*
 * Loads the modules of the configured fence methods. Logs each missing method, so that a misspelled
 * name is noticed early. A missing method does not fail the join, as the module can be loaded
 * later.
 */
static void preload_fence_methods(struct vcs_cluster *cluster)
{
	const struct vcs_options *options = &cluster->options;
	struct vcs_fence_method *method;
	u32 i;

	vcs_schedule_sysfs_sync(cluster);
	for (i = 0; i < options->nr_methods; i++) {
		method = vcs_fence_method_get(options->methods[i], cluster->may_load);
		vcs_fence_method_put(method);
		if (method)
			continue;
		vcs_log(cluster, VCS_LOG_JOIN, 0, 0,
			"fence method \"%s\" not found; it cannot be used until its module is loaded",
			options->methods[i]);
	}
}

static void join_work(struct work_struct *work)
{
	struct vcs_cluster *cluster =
		container_of(work, struct vcs_cluster, join_work);
	struct vcs_nodelist_blob blob = { .data = cluster->blob, .len = cluster->blob_len };
	struct vcs_join_args args = {
		.options = cluster->join_options,
		.key = cluster->key,
		.nodes = cluster->join_nodes,
		.nr_nodes = cluster->nr_join_nodes,
		.blob = blob.data ? &blob : NULL,
	};
	struct vcs_provider *provider;
	int err;

	provider = vcs_provider_get(cluster->provider_name, cluster->may_load);
	if (provider)
		preload_fence_methods(cluster);
	if (join_try_enter_joining_state(cluster, provider)) {
		provider = NULL;
		err = call_provider_join(cluster, &args);
		/*
		 * This cannot race with the provider's leave(), which is called only after
		 * record_join_result().
		 */
		if (!err)
			vcs_get_admin_ops()->provider_joined(cluster);
		record_join_result(cluster, err);
	}
	kfree_sensitive(cluster->key);
	cluster->key = NULL;
	kfree_sensitive(cluster->blob);
	cluster->blob = NULL;
	vcs_provider_put(provider);
	vcs_cluster_put(cluster);
}

/* Sets up all subsystems. After a failure, the final vcs_cluster_put() does the cleanup. */
static int cluster_setup_subsys(struct vcs_cluster *cluster)
{
	int err;

	err = vcs_log_setup(cluster);
	if (!err)
		err = vcs_events_setup(cluster);
	if (!err)
		err = vcs_view_prealloc_spare(cluster, 0);
	if (!err)
		err = vcs_outbox_setup(cluster);
	if (!err)
		err = vcs_state_sync_setup(cluster);
	if (!err)
		err = vcs_fence_setup(cluster);
	if (!err)
		err = vcs_groups_setup(cluster);
	if (!err)
		err = vcs_listeners_setup(cluster);
	if (!err)
		vcs_leave_setup(cluster);
	return err;
}

static struct vcs_cluster *cluster_alloc(struct net *net, const char *name,
					 const char *provider)
{
	struct vcs_cluster *cluster = vcs_cluster_alloc(net, name, provider);

	if (!cluster)
		return NULL;
	vcs_get_admin_ops()->cluster_init(cluster);
	INIT_WORK(&cluster->join_work, join_work);
	INIT_WORK(&cluster->leave_work, vcs_cluster_leave_work);
	cluster->may_load = capable(CAP_NET_ADMIN);
	return cluster;
}

static int init_eviction_reboot_permission(struct vcs_cluster *cluster, bool cap_sys_boot,
					   char *bad_opt, size_t bad_opt_len)
{
	enum vcs_on_eviction policy = cluster->options.on_eviction;

	cluster->may_reboot =
		vcs_caller_may_reboot_host(read_pnet(&cluster->net), cap_sys_boot);
	if (cluster->may_reboot || policy == VCS_ON_EVICTION_DEFAULT ||
	    policy == VCS_ON_EVICTION_STOP)
		return 0;
	if (bad_opt_len)
		strscpy(bad_opt, "on_eviction", bad_opt_len);
	return -EINVAL;
}

/*
 * Returns a hash of @request, which is used to detect a repeated identical join request. The input
 * includes the cluster key, so a keyed hash is used and the result is never shown to user space.
 */
static u64 join_request_digest(const struct vcs_join_request *request)
{
	static siphash_key_t secret;
	const char *options = request->options ?: "";

	get_random_once(&secret, sizeof(secret));
	return siphash_4u64(siphash(request->provider,
				    strlen(request->provider), &secret),
			    siphash(options, strlen(options), &secret),
			    siphash(request->key, request->key ?
				    VCS_KEY_LEN : 0, &secret),
			    siphash(request->nodes, request->nr_nodes *
				    sizeof(*request->nodes), &secret),
			    &secret);
}

static int copy_join_nodelist(struct vcs_cluster *cluster, const struct vcs_join_request *request)
{
	size_t size = request->nr_nodes * sizeof(*request->nodes);

	if (!size)
		return 0;
	cluster->join_nodes = kvmalloc(size, GFP_KERNEL);
	if (!cluster->join_nodes)
		return -ENOMEM;
	memcpy(cluster->join_nodes, request->nodes, size);
	cluster->nr_join_nodes = request->nr_nodes;
	return 0;
}

static int cluster_apply_join_request(struct vcs_cluster *cluster,
				      const struct vcs_join_request *request, char *bad_opt,
				      size_t bad_opt_len)
{
	int err;

	err = vcs_options_parse(&cluster->options, request->options,
				&cluster->join_options, bad_opt, bad_opt_len);
	if (err)
		return err;
	err = init_eviction_reboot_permission(cluster, request->cap_sys_boot,
					      bad_opt, bad_opt_len);
	if (err)
		return err;
	if (request->key) {
		cluster->key = kmemdup(request->key, VCS_KEY_LEN, GFP_KERNEL);
		if (!cluster->key)
			return -ENOMEM;
	}
	if (request->blob) {
		cluster->blob = kmemdup(request->blob, request->blob_len, GFP_KERNEL);
		if (!cluster->blob)
			return -ENOMEM;
		cluster->blob_len = request->blob_len;
	}
	err = copy_join_nodelist(cluster, request);
	if (err)
		return err;
	cluster->request_digest = join_request_digest(request);
	return cluster_setup_subsys(cluster);
}

/* Returns the errno with which to reject the join of @cluster, whose name @other already uses. */
static int name_conflict_errno(const struct vcs_cluster *cluster,
			       const struct vcs_cluster *other)
{
	switch (READ_ONCE(other->state)) {
	case VCS_CLUSTER_EVICTED:
		return -EBUSY;
	case VCS_CLUSTER_LEAVING:
		return -EEXIST;
	default:
		return other->request_digest == cluster->request_digest ? -EALREADY : -EEXIST;
	}
}

/* Adds @cluster to its namespace and sysfs, and queues join_work. Pins vcs.ko until teardown. */
static int cluster_add_and_queue_join_locked(struct vcs_net *vn, struct vcs_cluster *cluster)
{
	struct vcs_cluster *other, *ended;
	int err;

	lockdep_assert_held(&vn->lock);
	if (vn->dead)
		return -ESHUTDOWN;
	other = vcs_cluster_find_locked(vn, cluster->name);
	if (other)
		return name_conflict_errno(cluster, other);
	if (!try_module_get(THIS_MODULE))
		return -ESHUTDOWN;
	ended = vcs_find_ended_cluster_locked(vn, cluster->name);
	if (ended)
		vcs_log_inherit_ring(cluster, ended);
	err = vcs_get_admin_ops()->cluster_add(cluster);
	if (err) {
		module_put(THIS_MODULE);
		return err;
	}
	if (ended)
		vcs_del_ended_cluster_locked(vn, ended);
	vcs_log(cluster, VCS_LOG_JOIN, 0, cluster->incarnation,
		"joining with provider %s", cluster->provider_name);
	list_add_tail(&vcs_cluster_hold(cluster)->node, &vn->clusters);
	vcs_cluster_hold(cluster);
	queue_work(vcs_join_wq, &cluster->join_work);
	return 0;
}

int __vcs_join_cluster(struct net *net, const struct vcs_join_request *request,
		       char *bad_opt, size_t bad_opt_len)
{
	const char *provider = request->provider, *name = request->name;
	struct vcs_net *vn = vcs_net(net);
	struct vcs_cluster *cluster;
	unsigned int noio;
	int err;

	if (bad_opt_len)
		*bad_opt = '\0';
	if (vcs_check_name(name) || !vcs_name_is_valid(provider))
		return -EINVAL;
	cluster = cluster_alloc(net, name, provider);
	if (!cluster)
		return -ENOMEM;
	err = cluster_apply_join_request(cluster, request, bad_opt, bad_opt_len);
	if (!err) {
		/*
		 * Memory reclaim must not do I/O while vn->lock is held. The I/O may wait for a
		 * fence, and the fence cannot complete without that lock.
		 */
		noio = memalloc_noio_save();
		mutex_lock(&vn->lock);
		err = cluster_add_and_queue_join_locked(vn, cluster);
		mutex_unlock(&vn->lock);
		memalloc_noio_restore(noio);
	}
	if (err)
		vcs_get_admin_ops()->cluster_del(cluster);
	vcs_cluster_put(cluster);
	return err;
}

int vcs_join_cluster(struct net *net, const char *name, const char *provider,
		     const char *options, const u8 *key)
{
	struct vcs_join_request request = {
		.name = name,
		.provider = provider,
		.options = options,
		.key = key,
		.cap_sys_boot = capable(CAP_SYS_BOOT),
	};

	return __vcs_join_cluster(net, &request, NULL, 0);
}
EXPORT_SYMBOL_GPL(vcs_join_cluster);
