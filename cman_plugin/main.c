// SPDX-License-Identifier: GPL-2.0-only
/*
 * The in-kernel membership provider "cman": creation and teardown of an engine, debugfs output,
 * provider ops and module initialization. The core serializes join and leave, and calls both in
 * process context.
 */
#include <linux/err.h>
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/module.h>
#include <linux/random.h>
#include <linux/seq_file.h>
#include <linux/siphash.h>
#include <linux/slab.h>
#include <vcs_version.h>

#include "addr.h"
#include "autojoin.h"
#include "compat.h"
#include "proto/reconfig.h"
#include "proto/sm.h"
#include "proto/text.h"
#include "death.h"
#include "deliver.h"
#include "engine.h"
#include "nodelist.h"

#define LEAVE_TIMEOUT_MS	1800

static void engine_maintenance_workfn(struct work_struct *work)
{
	struct cman_engine *engine = container_of(work, struct cman_engine,
						  maintenance);
	const char *degraded = cman_timer_degraded_reason();

	cman_transport_refill_pool(&engine->transport);
	if (degraded && !engine->degraded_logged) {
		WRITE_ONCE(engine->degraded_logged, true);
		vcs_log(engine->cluster, VCS_LOG_PROVIDER, 0, 0,
			"degraded: this kernel uses %s, so a busy CPU can delay heartbeats",
			degraded);
	}
}

/* Hash the node IDs and votes. Any change to the algorithm requires a new CMAN_VERSION. */
static u64 initial_nodelist_digest(const struct cman_nodelist *nodes)
{
	static const siphash_key_t digest_key;
	u64 digest = nodes->nr;
	u32 i;

	cman_for_each(i, cman_configured_nodes(nodes))
		digest = siphash_3u64(digest, nodes->node[i].nodeid, nodes->node[i].votes,
				      &digest_key);
	return digest;
}

/* Fill in @config from the join options. Returns NULL on success, or an error message. */
static const char *engine_fill_config(struct cman_config *config, const struct cman_join_opts *opts)
{
	u32 i;

	config->nodeid = opts->nodeid;
	for (i = 0; i < opts->nr_peers; i++) {
		cman_nodelist_add(&config->nodes, opts->peers[i].nodeid, opts->peers[i].votes);
		cman_addrs_to_wire(&config->nodes.node[i], opts->peers[i].addr);
	}
	config->nodelist_digest = initial_nodelist_digest(&config->nodes);
	config->heartbeat_ms = opts->heartbeat_ms;
	config->early_delivery = true;
	config->always_send_decide = true;
	config->wide_batches = true;
	config->dead_threshold = opts->dead_threshold;
	config->stall_ms = opts->stall_ms;
	config->fence_delay_ms = opts->fence_delay_ms;
	/*
	 * Before forming a new cluster, wait long enough for any existing cluster to detect a
	 * failure and recover.
	 */
	config->formation_wait_ms = opts->heartbeat_ms * (opts->dead_threshold + 5);
	config->join_wait_ms = opts->join_wait * MSEC_PER_SEC;
	config->two_node = opts->two_node;
	config->tie_breaker = opts->tie_breaker;
	config->wait_for_all = opts->wait_for_all;
	config->reboot_fences = opts->reboot_fences;
	config->witness = opts->witness;
	if (opts->blob_len &&
	    !cman_nodelist_blob_decode(&config->nodes, opts->blob, opts->blob_len))
		return "the stored nodelist is corrupt or too new; copy /etc/vcs from another node";
	if (cman_nodelist_has_duplicate_addr(&config->nodes))
		return "two links have the same address; use a unique address for each link";
	return cman_config_check(config);
}

static int engine_alloc_buffers(struct cman_engine *engine)
{
	void *queue;
	int err = -ENOMEM;

	engine->sm = kvzalloc(sizeof(*engine->sm), GFP_KERNEL);
	if (!engine->sm)
		return err;
	engine->actions = kvzalloc(sizeof(*engine->actions), GFP_KERNEL);
	if (!engine->actions)
		goto free_sm;
	queue = kvmalloc(CMAN_QUEUE_SIZE, GFP_KERNEL);
	if (!queue)
		goto free_actions;
	err = kfifo_init(&engine->queue, queue, CMAN_QUEUE_SIZE);
	if (err)
		goto free_queue;
	engine->reassembly = kvcalloc(ARRAY_SIZE(engine->remotes), sizeof(*engine->reassembly),
				      GFP_KERNEL);
	if (!engine->reassembly) {
		err = -ENOMEM;
		goto free_queue;
	}
	engine->wq = alloc_ordered_workqueue("cman_%s",
					     WQ_MEM_RECLAIM | WQ_HIGHPRI,
					     vcs_cluster_name(engine->cluster));
	if (!engine->wq) {
		err = -ENOMEM;
		goto free_reassembly;
	}
	return 0;

free_reassembly:
	kvfree(engine->reassembly);
free_queue:
	kvfree(queue);
free_actions:
	kvfree(engine->actions);
free_sm:
	kvfree(engine->sm);
	return err;
}

static void engine_start_sm(struct cman_engine *engine, bool is_stored)
{
	struct vcs_uuid uuid;
	struct vcs_join_info join_info;

	if (engine->config.witness)
		vcs_allow_only_observers(engine->cluster);
	vcs_cluster_join_info(engine->cluster, &join_info);
	get_random_bytes(&uuid, sizeof(uuid));
	spin_lock_bh(&engine->lock);
	cman_sm_init(engine->sm, &engine->config, engine->incarnation, &join_info,
		     &uuid, cman_now_ms());
	cman_engine_apply_nodelist_locked(engine);
	cman_engine_request_nodelist_store_locked(engine);
	if (is_stored)
		engine->sm->reconfig.stored = engine->store_version + 1;
	engine->running = true;
	spin_unlock_bh(&engine->lock);
}

/* Allocate an engine and copy @key. Returns an ERR_PTR() on failure; sets @reason on -EINVAL. */
static struct cman_engine *cman_engine_new(struct vcs_cluster *cluster,
					   const struct cman_join_opts *opts,
					   const struct cman_key *key, const char **reason)
{
	struct cman_engine *engine;
	int err;

	engine = kvzalloc(sizeof(*engine), GFP_KERNEL);
	if (!engine)
		return ERR_PTR(-ENOMEM);
	engine->cluster = cluster;
	cman_keys_init(&engine->keys, key);
	engine->digest = cman_cluster_name_digest(vcs_cluster_name(cluster));
	engine->incarnation = vcs_cluster_incarnation(cluster);
	err = -EINVAL;
	*reason = engine_fill_config(&engine->config, opts);
	if (*reason)
		goto free_engine;

	spin_lock_init(&engine->lock);
	spin_lock_init(&engine->send_lock);
	spin_lock_init(&engine->mismatches.lock);
	get_random_bytes(&engine->probe_key, sizeof(engine->probe_key));
	skb_queue_head_init(&engine->outgoing);
	INIT_WORK(&engine->deliver_work, cman_deliver_workfn);
	INIT_WORK(&engine->maintenance, engine_maintenance_workfn);
	init_completion(&engine->left);
	engine->transport.receive = cman_engine_receive;
	engine->transport.receive_bad = cman_engine_count_drop;
	engine->ticker.tick = cman_engine_tick;
	engine->ticker.period_ns = (u64)opts->heartbeat_ms * NSEC_PER_MSEC;
	cman_hrtimer_setup(&engine->deadline, cman_engine_deadline, CLOCK_MONOTONIC,
			   HRTIMER_MODE_ABS_SOFT);
	err = engine_alloc_buffers(engine);
	if (err)
		goto free_engine;
	return engine;

free_engine:
	kvfree_sensitive(engine, sizeof(*engine));
	return ERR_PTR(err);
}

/*
 * Open the sockets and start the protocol. Events are accepted only after the last step that can
 * fail, so a failed start delivers nothing to the core. The caller must call cman_engine_stop()
 * even if this function fails.
 */
static int cman_engine_start(struct cman_engine *engine, const struct cman_join_opts *opts)
{
	int err;

	cman_stall_detector_touch();
	cman_death_add_engine(engine);
	err = cman_transport_open(&engine->transport,
				  vcs_cluster_net(engine->cluster), opts);
	if (err)
		return err;
	err = cman_ticker_add(&engine->ticker);
	if (err)
		return err;
	engine->ticking = true;
	err = vcs_set_local_node(engine->cluster, engine->config.nodeid);
	if (err)
		return err;

	spin_lock_bh(&engine->send_lock);
	engine->may_send = true;
	spin_unlock_bh(&engine->send_lock);
	engine_start_sm(engine, opts->blob);
	return 0;
}

/*
 * Stop handling events, sending packets and calling into the core. Waits for running calls into the
 * core, so the caller must not hold any lock that those calls take.
 */
static void cman_engine_stop(struct cman_engine *engine)
{
	spin_lock_bh(&engine->lock);
	engine->running = false;
	spin_unlock_bh(&engine->lock);
	cman_death_del_engine(engine);
	if (engine->ticking)
		cman_ticker_del(&engine->ticker);
	hrtimer_cancel(&engine->deadline);
	cancel_work_sync(&engine->deliver_work);
	cancel_work_sync(&engine->maintenance);

	/*
	 * Disable sending before closing the sockets, so that a received packet cannot trigger a
	 * reply on a closed socket.
	 */
	spin_lock_bh(&engine->send_lock);
	engine->may_send = false;
	spin_unlock_bh(&engine->send_lock);
	cman_transport_close(&engine->transport);
}

static void cman_engine_free(struct cman_engine *engine)
{
	u32 i, j;

	destroy_workqueue(engine->wq);
	skb_queue_purge(&engine->outgoing);
	kfree_skb_list(engine->death.frames);
	for (i = 0; i < CMAN_NODES_MAX; i++) {
		for (j = 0; j < VCS_LINKS_MAX; j++)
			cman_path_clear(&engine->remotes[i].links[j].path);
		for (j = 0; j < CMAN_SENDERS; j++)
			cman_path_clear(&engine->remotes[i].verified[j].path);
	}
	kvfree(engine->queue.kfifo.data);
	/* Wipe these buffers, because they may contain a nodelist, which includes keys. */
	kvfree_sensitive(engine->reassembly,
			 ARRAY_SIZE(engine->remotes) * sizeof(*engine->reassembly));
	kvfree_sensitive(engine->actions, sizeof(*engine->actions));
	kvfree_sensitive(engine->sm, sizeof(*engine->sm));
	kvfree_sensitive(engine, sizeof(*engine));
}

static void show_node_set(struct cman_engine *engine, struct seq_file *seq,
			  const char *name, cman_set set)
{
	char text[256];

	spin_lock_bh(&engine->lock);
	cman_format_node_ids(&engine->sm->config, set, text, sizeof(text));
	spin_unlock_bh(&engine->lock);
	seq_printf(seq, "%s: %s\n", name, text);
}

static void show_status(struct cman_engine *engine, struct seq_file *seq)
{
	struct cman_status status;

	spin_lock_bh(&engine->lock);
	cman_sm_status(engine->sm, &status);
	spin_unlock_bh(&engine->lock);

	seq_printf(seq, "role: %s\n", cman_role_text(status.role));
	seq_printf(seq, "quorate: %d\n", status.quorate);
	seq_printf(seq, "coordinator: %u%s\n", status.coordinator,
		   status.leading ? " (this node)" : "");
	seq_printf(seq, "uuid: %*phN\n", VCS_UUID_LEN,
		   status.uuid.id);
	seq_printf(seq, "generation: %llu\n", status.generation);
	seq_printf(seq, "decisions: %llu\n", status.slot);
	show_node_set(engine, seq, "members", status.members);
	show_node_set(engine, seq, "reachable", status.live);
	show_node_set(engine, seq, "unreachable", status.unreachable);
	show_node_set(engine, seq, "joining", status.joining);
}

static void show_stats(struct cman_engine *engine, struct seq_file *seq)
{
	struct cman_stats *stats = &engine->stats;
	int drop;

	seq_printf(seq, "sent: %ld\n", atomic_long_read(&stats->sent));
	seq_printf(seq, "send_failed: %ld\n",
		   atomic_long_read(&stats->send_failed));
	seq_printf(seq, "no_buffer: %ld\n", atomic_long_read(&stats->no_buffer));
	seq_printf(seq, "log_dropped: %ld\n",
		   atomic_long_read(&stats->log_dropped));
	seq_printf(seq, "received: %ld\n", atomic_long_read(&stats->received));
	for (drop = CMAN_DROP_NONE + 1; drop < CMAN_DROP_COUNT; drop++)
		seq_printf(seq, "dropped_%s: %ld\n", cman_drop_reason_text(drop),
			   atomic_long_read(&stats->dropped[drop]));
}

/* Print the state and counters for debugfs as "key: value" lines. */
static void cman_engine_show(struct cman_engine *engine, struct seq_file *seq)
{
	const char *degraded = cman_timer_degraded_reason();

	show_status(engine, seq);
	seq_printf(seq, "heartbeat_ms: %u\n", engine->config.heartbeat_ms);
	seq_printf(seq, "dead_after: %u\n",
		   READ_ONCE(engine->detection_ms) / engine->config.heartbeat_ms);
	seq_printf(seq, "degraded: %s\n", degraded ?: "no");
	seq_printf(seq, "panic_notice_paths: %u\n", READ_ONCE(engine->death.nr_frames));
	show_stats(engine, seq);
}

/* Fail the join with a reason that is shown to the administrator. */
__printf(3, 4)
static int join_fail(struct vcs_cluster *cluster, int err, const char *fmt, ...)
{
	char reason[VCS_REASON_MAX + 1];
	va_list args;

	va_start(args, fmt);
	vscnprintf(reason, sizeof(reason), fmt, args);
	va_end(args);
	vcs_join_failed(cluster, err, reason);
	return err;
}

static int join_load_key(struct vcs_cluster *cluster, struct cman_key *key)
{
	const char *name = vcs_cluster_name(cluster);
	const char *reason;
	int err = cman_key_load(name, key, &reason);

	if (!err)
		return 0;
	if (reason)
		return join_fail(cluster, err, "/lib/firmware/vcs/%s.key %s",
				 name, reason);
	if (err != -ENOENT)
		return join_fail(cluster, err, "cannot read /lib/firmware/vcs/%s.key",
				 name);
	return join_fail(cluster, -ENOKEY,
			 "no key: /lib/firmware/vcs/%s.key is missing; pass a key with vcsctl cluster join -K FILE",
			 name);
}

static int join_get_key(struct vcs_cluster *cluster, const struct cman_join_opts *opts,
			const struct vcs_join_args *args, struct cman_key *key)
{
	if (opts->no_auth) {
		*key = cman_no_key;
		vcs_log(cluster, VCS_LOG_PROVIDER, 0, 0,
			"auth=none: any host that can send packets can impersonate a node");
		return 0;
	}
	if (!args->key)
		return join_load_key(cluster, key);
	memcpy(key->bytes, args->key, sizeof(key->bytes));
	if (cman_key_is_usable(key))
		return 0;
	return join_fail(cluster, -EINVAL,
			 "the cluster key contains only zeros; generate one with vcsctl cluster create");
}

static int join_fail_with_engine_error(struct vcs_cluster *cluster,
				       const struct cman_join_opts *opts, int err)
{
	switch (err) {
	case -EADDRINUSE:
		return join_fail(cluster, err,
				 "UDP port %u is in use; choose another port with port= or in peers=",
				 opts->port);
	case -EBUSY:
		return join_fail(cluster, err,
				 "this node is still using the cluster in another network namespace; unmount its filesystems in that namespace");
	case -EADDRNOTAVAIL:
		return join_fail(cluster, err,
				 "bind= is not an address of this host; correct it or remove the option");
	case -EAFNOSUPPORT:
	case -EPFNOSUPPORT:
		return join_fail(cluster, err,
				 "this kernel does not support the address family used in peers= or bind=");
	default:
		return join_fail(cluster, err, "cannot start the cluster protocol on UDP port %u",
				 opts->port);
	}
}

static int join_start_engine(struct vcs_cluster *cluster,
			     const struct cman_join_opts *opts,
			     const struct vcs_join_args *args)
{
	struct cman_engine *engine;
	struct cman_key key;
	const char *reason = NULL;
	int err;

	err = join_get_key(cluster, opts, args, &key);
	if (err)
		return err;
	engine = cman_engine_new(cluster, opts, &key, &reason);
	cman_key_wipe(&key);
	if (IS_ERR(engine))
		return join_fail(cluster, PTR_ERR(engine), "%s",
				 reason ?: "out of memory");
	/*
	 * Reject an initial nodelist that is too large to fit into a view. The cluster would form,
	 * but the nodelist could never be changed.
	 */
	if (!engine->config.nodes.version &&
	    !cman_nodelist_is_within_size_limit(engine->sm, &engine->config.nodes)) {
		cman_engine_free(engine);
		return join_fail(cluster, -E2BIG,
				 "the nodelist is too large; use fewer links, or IPv4 links");
	}
	vcs_set_provider_data(cluster, engine);
	err = cman_engine_start(engine, opts);
	if (err) {
		cman_engine_stop(engine);
		vcs_set_provider_data(cluster, NULL);
		cman_engine_free(engine);
		return join_fail_with_engine_error(cluster, opts, err);
	}
	return 0;
}

static int cman_op_join(struct vcs_cluster *cluster,
			const struct vcs_join_args *args)
{
	char reason[VCS_TEXT_MAX + 1];
	struct cman_join_opts *opts;
	int err;

	opts = kzalloc(sizeof(*opts), GFP_KERNEL);
	if (!opts)
		return -ENOMEM;
	err = cman_join_opts_parse(opts, args, reason, sizeof(reason));
	if (err == -EINVAL)
		join_fail(cluster, err, "%s", reason);
	/* Nonces need good random numbers, and early in boot the RNG might not be seeded yet. */
	if (!err)
		err = wait_for_random_bytes();
	if (!err)
		err = join_start_engine(cluster, opts, args);
	kfree(opts);
	return err;
}

static void cman_op_leave(struct vcs_cluster *cluster, enum vcs_leave_how how)
{
	struct cman_engine *engine = vcs_provider_data(cluster);

	if (how == VCS_LEAVE_HOW_CLEAN &&
	    !cman_engine_leave(engine, LEAVE_TIMEOUT_MS))
		vcs_report_unacked_leave(cluster);
	cman_engine_stop(engine);
	cman_engine_free(engine);
}

static int cman_op_submit(struct vcs_cluster *cluster, const void *data,
			  size_t len)
{
	return cman_engine_submit(vcs_provider_data(cluster), data, len);
}

static void cman_op_fence_result(struct vcs_cluster *cluster, u64 cookie,
				 enum vcs_fence_result result)
{
	cman_engine_handle_fence_result(vcs_provider_data(cluster), cookie,
					result == VCS_FENCE_SUCCESS);
}

static int cman_op_confirm_powered_off(struct vcs_cluster *cluster, u32 nodeid)
{
	return cman_engine_confirm_powered_off(vcs_provider_data(cluster), nodeid);
}

static void cman_op_get_nodelist(struct vcs_cluster *cluster, struct vcs_nodelist *nodelist)
{
	cman_engine_get_nodelist(vcs_provider_data(cluster), nodelist);
}

static int cman_op_set_nodelist(struct vcs_cluster *cluster, const struct vcs_nodelist *nodelist,
				bool force)
{
	return cman_engine_request_reconfig(vcs_provider_data(cluster), nodelist, force);
}

static int cman_op_nodelist_stored(struct vcs_cluster *cluster, u64 config_version)
{
	return cman_engine_mark_nodelist_stored(vcs_provider_data(cluster), config_version);
}

static void cman_op_show(struct vcs_cluster *cluster, struct seq_file *seq)
{
	cman_engine_show(vcs_provider_data(cluster), seq);
}

static const struct vcs_provider_ops cman_ops = {
	.join = cman_op_join,
	.leave = cman_op_leave,
	.submit = cman_op_submit,
	.fenced = cman_op_fence_result,
	.confirm_off = cman_op_confirm_powered_off,
	.show = cman_op_show,
};

static const struct vcs_nodelist_ops cman_nodelist_ops = {
	.get = cman_op_get_nodelist,
	.set = cman_op_set_nodelist,
	.stored = cman_op_nodelist_stored,
};

static struct vcs_provider cman_provider = {
	.name = "cman",
	.owner = THIS_MODULE,
	.features = VCS_FEATURE_AGREED_MSGS | VCS_FEATURE_PREQUORUM_FENCE |
		    VCS_FEATURE_NODELIST,
	.ops = &cman_ops,
	.nodelist_ops = &cman_nodelist_ops,
};

static int __init cman_init(void)
{
	int err;

	err = cman_autojoin_validate_param();
	if (err)
		return err;
	cman_wq = alloc_workqueue("cman", WQ_UNBOUND | WQ_MEM_RECLAIM |
				  WQ_HIGHPRI, 0);
	if (!cman_wq)
		return -ENOMEM;
	err = cman_transport_init();
	if (err)
		goto destroy_wq;
	err = cman_death_init();
	if (err)
		goto stop_transport;
	err = vcs_register_provider(&cman_provider);
	if (err)
		goto remove_hooks;
	cman_autojoin_start();
	return 0;

remove_hooks:
	cman_death_exit();
stop_transport:
	cman_transport_exit();
destroy_wq:
	destroy_workqueue(cman_wq);
	return err;
}

static void __exit cman_exit(void)
{
	cman_autojoin_stop();
	vcs_unregister_provider(&cman_provider);
	cman_death_exit();
	cman_stall_detector_stop();
	cman_transport_exit();
	destroy_workqueue(cman_wq);
}

module_init(cman_init);
module_exit(cman_exit);
MODULE_DESCRIPTION("Virtual Cluster Switch: in-kernel membership provider");
MODULE_LICENSE("GPL");
MODULE_VERSION(VCS_VERSION);
MODULE_ALIAS_VCS_PROVIDER("cman");
