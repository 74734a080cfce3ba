// SPDX-License-Identifier: GPL-2.0-only
/*
 * What is common to all that an owner says: which attributes each command cannot
 * do without, which bridge it means, whether it comes from the owner, and what
 * follows.
 *
 * Locking: each command runs under bridge.order; see bridge.h.
 */
#include <net/sock.h>

#include "answer.h"
#include "command.h"
#include "decide.h"
#include "fencing.h"
#include "owner.h"
#include "refusal.h"
#include "request.h"
#include "send.h"

#define A(name)		UB_A(name)

static int run_store(struct ub_bridge *bridge, struct genl_info *info)
{
	const struct nlattr *attr = info->attrs[VCS_UB_A_STATE];

	mutex_lock(&bridge->lock);
	bridge->stored_len = nla_len(attr);
	memcpy(bridge->stored, nla_data(attr), nla_len(attr));
	mutex_unlock(&bridge->lock);
	return 0;
}

static int run_ping(struct ub_bridge *bridge, struct genl_info *info)
{
	return 0;
}

int ub_need_attrs(struct genl_info *info, u64 need)
{
	int i, err = 0;

	for (i = 1; i <= VCS_UB_A_MAX && !err; i++)
		if (need & BIT_ULL(i))
			err = ub_nl_need(info, i);
	return err;
}

struct ub_bridge *ub_find_bridge(struct genl_info *info)
{
	struct ub_bridge *bridge;

	bridge = ub_bridge_get(genl_info_net(info),
			       nla_data(info->attrs[VCS_UB_A_CLUSTER]));
	if (!bridge)
		ub_nl_refuse(info, VCS_UB_A_CLUSTER, -ENOENT,
			     "CLUSTER: none of this name waits for a daemon here; join it with the provider userbridge");
	return bridge;
}

/* Stands for a socket: its address, while the owner holds it. */
u64 ub_owner_of(const struct sock *sk)
{
	return (unsigned long)sk;
}

static int check_owner(struct ub_bridge *bridge, struct sk_buff *skb,
		       struct genl_info *info, bool frozen_too)
{
	struct ub_refusal refusal = { 0 };
	int err;

	mutex_lock(&bridge->lock);
	err = ub_check_owner(&bridge->state, ub_owner_of(NETLINK_CB(skb).sk),
			     ub_get_u64(info, VCS_UB_A_COOKIE), ub_now_ms(),
			     &refusal);
	if (!err && !frozen_too)
		err = ub_check_resumed(&bridge->state, &refusal);
	mutex_unlock(&bridge->lock);
	return err ? ub_nl_refusal(info, err, &refusal) : 0;
}

/* Sends what waits, and waits for the next deadline. */
void ub_go_on(struct ub_bridge *bridge)
{
	bool room;

	lockdep_assert_held(&bridge->order);
	mutex_lock(&bridge->lock);
	ub_flush_locked(bridge);
	ub_bridge_rearm_locked(bridge);
	room = ub_has_room(&bridge->state);
	mutex_unlock(&bridge->lock);
	/* A record was delivered, or a view has made them void. */
	if (room)
		vcs_submit_ready(bridge->cluster);
}

/* @need: the required attributes. @frozen_too: the command is allowed before RESUME. */
static int owner_doit(struct sk_buff *skb, struct genl_info *info, u64 need, bool frozen_too,
		      int (*run)(struct ub_bridge *bridge, struct genl_info *info))
{
	struct ub_bridge *bridge;
	int err;

	err = ub_need_attrs(info, A(CLUSTER) | A(COOKIE) | need);
	if (err)
		return err;
	bridge = ub_find_bridge(info);
	if (!bridge)
		return -ENOENT;
	/* It is held while the core takes a view, and has listeners stop. */
	err = mutex_lock_killable(&bridge->order);
	if (err)
		goto put_bridge;
	if (bridge->dead) {
		err = ub_nl_refuse(info, VCS_UB_A_CLUSTER, -ENOENT,
				   "CLUSTER: it has just been left");
	} else {
		ub_bridge_settle(bridge);
		err = check_owner(bridge, skb, info, frozen_too);
		if (!err) {
			err = run(bridge, info);
			ub_go_on(bridge);
		}
	}
	mutex_unlock(&bridge->order);
put_bridge:
	ub_bridge_put(bridge);
	return err;
}

#define OWNER_DOIT(op, need, frozen_too, run)					\
int vcs_userbridge_nl_##op##_doit(struct sk_buff *skb, struct genl_info *info)	\
{										\
	return owner_doit(skb, info, need, frozen_too, run);			\
}

#define VIEW_ID		(A(UUID) | A(GENERATION))

OWNER_DOIT(resume, VIEW_ID | A(QUORATE), true, ub_run_resume)
OWNER_DOIT(view, VIEW_ID | A(EXPECTED_VOTES) | A(QUORUM) | A(MEMBER), false, ub_run_view)
OWNER_DOIT(quorate, VIEW_ID | A(QUORATE), false, ub_run_quorate)
OWNER_DOIT(deliver, VIEW_ID | A(POSITION) | A(FROM) | A(DATA), false, ub_run_deliver)
OWNER_DOIT(result, A(SEQ), true, ub_run_result)
OWNER_DOIT(fence, A(NODEID) | A(INCARNATION) | A(FENCE_COOKIE), false, ub_run_fence)
OWNER_DOIT(may_join, A(NODEID), false, ub_run_may_join)
OWNER_DOIT(join_failed, A(ERROR), true, ub_run_join_failed)
OWNER_DOIT(evicted, A(LEAVE_REASON), true, ub_run_evicted)
OWNER_DOIT(suspect, A(NODEID) | A(SUSPECT), false, ub_run_suspect)
OWNER_DOIT(store, A(STATE), true, run_store)
OWNER_DOIT(ping, 0, true, run_ping)
