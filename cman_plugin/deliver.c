// SPDX-License-Identifier: GPL-2.0-only
/*
 * The work item that delivers the state machine's actions to the core, in order. The work item
 * copies one action at a time from the queue under engine->lock. It then calls the core without
 * holding any lock, so the core may sleep.
 */
#include <linux/ktime.h>
#include <linux/log2.h>

#include "proto/text.h"
#include "deliver.h"
#include "engine.h"
#include "links.h"

static bool dequeue_action(struct cman_engine *engine)
{
	struct cman_action *action = &engine->action;
	bool found;

	spin_lock_bh(&engine->lock);
	found = engine->running &&
		kfifo_out(&engine->queue, (u8 *)action, sizeof(*action));
	if (found && action->type == CMAN_ACT_VIEW)
		found = kfifo_out(&engine->queue, (u8 *)&engine->payload.view,
				  sizeof(engine->payload.view));
	else if (found && action->type == CMAN_ACT_DELIVER)
		found = kfifo_out(&engine->queue, engine->payload.data,
				  action->agreed.len);
	spin_unlock_bh(&engine->lock);
	return found;
}

/*
 * Stop the engine because the core's state no longer matches the state machine's. If this node is a
 * member, report to the core that quorum is lost and that the provider has failed. If this node is
 * still joining, fail the join. A stopped engine sends no heartbeats, so the other nodes will treat
 * this node as failed.
 */
static void engine_stop_on_fatal_error(struct cman_engine *engine, const char *reason, int err)
{
	spin_lock_bh(&engine->lock);
	engine->running = false;
	spin_unlock_bh(&engine->lock);
	vcs_log(engine->cluster, VCS_LOG_PROVIDER, 0, 0, "%s (error %d)", reason, err);
	if (engine->generation) {
		vcs_set_quorate(engine->cluster, &engine->uuid,
				engine->generation, false, reason);
		vcs_provider_lost(engine->cluster, 0, reason);
	} else {
		vcs_join_failed(engine->cluster, err, reason);
	}
	complete_all(&engine->left);
}

/*
 * Fill in the members' addresses. Clear the UDP port, which is of no use outside cman.
 *
 * An incarnation keeps its first address in all views, even if its heartbeats move to another
 * address, because it identifies the member. report_nodes() reports the current addresses.
 */
static void fill_member_addresses(struct cman_engine *engine, struct cman_view *view)
{
	struct cman_remote *remote;
	struct vcs_member *m;

	spin_lock_bh(&engine->lock);
	for (m = view->members; m < view->members + view->nr_members; m++) {
		remote = &engine->remotes[cman_node_index(&engine->sm->config.nodes, m->nodeid)];
		if (remote->view_incarnation != m->incarnation || !remote->view_addr.sa.sa_family) {
			remote->view_incarnation = m->incarnation;
			remote->view_addr =
				*cman_member_addr_locked(engine, m->nodeid, m->incarnation);
			remote->view_addr.in.sin_port = 0;
		}
		memcpy(&m->addr, &remote->view_addr, sizeof(remote->view_addr));
	}
	spin_unlock_bh(&engine->lock);
}

/* If the core is out of memory, the list stays stale, and the next tick tries again. */
static void report_nodes(struct cman_engine *engine, bool new_view)
{
	u32 nr = 0;

	spin_lock_bh(&engine->lock);
	if (engine->running && (engine->nodes_stale || new_view))
		nr = cman_links_export_nodes_locked(engine);
	engine->nodes_stale = false;
	spin_unlock_bh(&engine->lock);
	if (nr && vcs_report_nodes(engine->cluster, engine->nodes, nr) == -ENOMEM) {
		spin_lock_bh(&engine->lock);
		engine->nodes_stale = true;
		spin_unlock_bh(&engine->lock);
	}
}

static void publish_view(struct cman_engine *engine)
{
	struct cman_view *view = &engine->payload.view;
	struct vcs_view_update update = {
		.uuid = view->uuid,
		.generation = view->generation,
		.expected_votes = view->expected_votes,
		.quorum = view->quorum,
		.tie_breaker = view->tie_breaker,
		.members = view->members,
		.departed = view->departed,
		.fenced = view->fenced,
		.nr_members = view->nr_members,
		.nr_departed = view->nr_departed,
		.nr_fenced = view->nr_fenced,
	};
	char text[VCS_REASON_MAX + 1];
	const char *reason;
	int err;

	report_nodes(engine, true);
	fill_member_addresses(engine, view);
	err = vcs_publish_view(engine->cluster, &update, &reason);
	if (!err) {
		engine->uuid = view->uuid;
		engine->generation = view->generation;
	} else if (err != -ESHUTDOWN) {
		scnprintf(text, sizeof(text), "the core rejected a view: %s",
			  reason);
		engine_stop_on_fatal_error(engine, text, err);
	}
}

static void deliver_msg(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;
	int err;

	err = vcs_deliver_msg(engine->cluster, &engine->uuid,
			      action->agreed.generation, action->agreed.from,
			      engine->payload.data, action->agreed.len);
	/*
	 * Only log the delivery error. If other nodes have applied the message, the core detects
	 * the inconsistency itself (safety.rst, G7).
	 */
	if (err && err != -ESHUTDOWN)
		vcs_log(engine->cluster, VCS_LOG_PROVIDER, action->agreed.from, 0,
			"the core rejected an agreed message (error %d); ignoring the message",
			err);
}

static void report_quorum_state(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;
	char reason[VCS_REASON_MAX + 1];
	int err;

	spin_lock_bh(&engine->lock);
	cman_format_quorum(&engine->sm->config, action, reason, sizeof(reason));
	spin_unlock_bh(&engine->lock);
	err = vcs_set_quorate(engine->cluster, &engine->uuid,
			      action->quorate.generation,
			      action->quorate.quorate, reason);
	if (err && err != -ESHUTDOWN)
		engine_stop_on_fatal_error(engine, "the core rejected a quorum change", err);
}

static void request_fence(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;

	if (vcs_provider_fence(engine->cluster, action->fence.nodeid,
			       action->fence.incarnation,
			       action->fence.cookie, action->fence.delay_ms))
		cman_engine_handle_fence_result(engine, action->fence.cookie, false);
}

static void query_join_permission(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;

	cman_engine_handle_join_permission(engine, action->query_admit.cookie,
					   !vcs_may_join(engine->cluster,
							 action->query_admit.nodeid,
							 action->query_admit.prev_fenced));
}

static void report_evicted(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;
	char reason[VCS_REASON_MAX + 1];

	cman_format_eviction(action, reason, sizeof(reason));
	vcs_report_evicted(engine->cluster, action->evicted.reason, reason);
}

static void report_join_refused(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;
	char reason[VCS_REASON_MAX + 1];
	int err = cman_format_refusal(action, reason, sizeof(reason));

	vcs_join_failed(engine->cluster, err, reason);
	complete_all(&engine->left);
}

/* Format the configuration mismatch that blocks the join. Returns false if there is none. */
static bool format_join_blocking_mismatch(struct cman_engine *engine, char *text, size_t len)
{
	const struct cman_action *action = &engine->action;
	u32 unknown_nodeid = action->wait.unknown_nodeid;
	char mismatch[VCS_TEXT_MAX + 1], missing[128] = "no cluster yet";

	if (!cman_mismatch_format_recent(engine, unknown_nodeid, mismatch, sizeof(mismatch)))
		return false;
	spin_lock_bh(&engine->lock);
	if (!unknown_nodeid)
		cman_format_node_refs(&engine->sm->config, action->wait.missing, missing,
				      sizeof(missing));
	spin_unlock_bh(&engine->lock);
	scnprintf(text, len, "%s%s; %s", unknown_nodeid ? "" : "missing: ", missing,
		  mismatch);
	return true;
}

static void report_join_wait_reason(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;
	char reason[VCS_REASON_MAX + 1];

	if (action->wait.reason == CMAN_FORM_REMOVED ||
	    !format_join_blocking_mismatch(engine, reason, sizeof(reason))) {
		spin_lock_bh(&engine->lock);
		cman_format_wait_status(&engine->sm->config, &action->wait, reason, sizeof(reason));
		spin_unlock_bh(&engine->lock);
	}
	vcs_report_waiting(engine->cluster, reason);
}

/*
 * Write an entry to the cluster log. If an entry repeats, log only its 1st, 2nd, 4th, 8th, ...
 * occurrence.
 */
static void write_cluster_log_entry(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;
	char text[VCS_TEXT_MAX + 1];
	u32 times;

	times = cman_count_log_occurrence(&engine->repeats, action,
					  cman_now_ms());
	if (!is_power_of_2(times))
		return;
	spin_lock_bh(&engine->lock);
	cman_format_log_entry(&engine->sm->config, action, text, sizeof(text));
	spin_unlock_bh(&engine->lock);
	if (times == 1)
		vcs_log(engine->cluster, VCS_LOG_PROVIDER, action->log.nodeid,
			action->log.incarnation, "%s", text);
	else
		vcs_log(engine->cluster, VCS_LOG_PROVIDER, action->log.nodeid,
			action->log.incarnation, "%s (%u times)", text, times);
}

static void perform_action(struct cman_engine *engine)
{
	const struct cman_action *action = &engine->action;

	switch (action->type) {
	case CMAN_ACT_VIEW:
		publish_view(engine);
		break;
	case CMAN_ACT_DELIVER:
		deliver_msg(engine);
		break;
	case CMAN_ACT_QUORATE:
		report_quorum_state(engine);
		break;
	case CMAN_ACT_FENCE:
		request_fence(engine);
		break;
	case CMAN_ACT_QUERY_ADMIT:
		query_join_permission(engine);
		break;
	case CMAN_ACT_SUSPECT:
		vcs_report_suspect(engine->cluster, action->suspect.nodeid,
				   action->suspect.suspect,
				   cman_suspect_reason_text(action->suspect.reason));
		break;
	case CMAN_ACT_EVICTED:
		report_evicted(engine);
		complete_all(&engine->left);
		break;
	case CMAN_ACT_LEFT:
		engine->leave_acked = true;
		complete_all(&engine->left);
		break;
	case CMAN_ACT_JOIN_REFUSED:
		report_join_refused(engine);
		break;
	case CMAN_ACT_SUBMIT_READY:
		vcs_submit_ready(engine->cluster);
		break;
	case CMAN_ACT_WAITING:
		report_join_wait_reason(engine);
		break;
	case CMAN_ACT_LOG:
		write_cluster_log_entry(engine);
		break;
	case CMAN_ACT_SEND:
	case CMAN_ACT_STORE_NODELIST:
		break;
	}
}

void cman_deliver_workfn(struct work_struct *work)
{
	struct cman_engine *engine = container_of(work, struct cman_engine, deliver_work);

	while (dequeue_action(engine))
		perform_action(engine);
	report_nodes(engine, false);
	if (READ_ONCE(engine->broken) && !engine->broken_reported) {
		engine->broken_reported = true;
		engine_stop_on_fatal_error(engine, "internal error: action queue overflow",
					   -EOVERFLOW);
	}
}
