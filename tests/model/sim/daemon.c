// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --daemon, the protocol runs in a process that may die while its incarnation continues in the
 * kernel. A checkpoint is saved after each event, before any resulting action is performed, and the
 * next process restores the checkpoint. The kernel resubmits undelivered messages.
 */
#include "sim.h"

void sim_daemon_save_checkpoint(struct sim_inc *inc, const struct cman_checkpoint_mark *mark)
{
	if (inc->sm->paxos.slot > mark->slot + 1 && mark->role == CMAN_ROLE_MEMBER)
		model_fail("incarnation %u: two decisions in one event", inc->id);
	inc->just_saved = cman_checkpoint_is_needed(inc->sm, mark);
	if (!inc->just_saved)
		return;
	inc->checkpoint_len = cman_checkpoint_save(inc->sm, inc->checkpoint,
						   sizeof(inc->checkpoint));
	if (!inc->checkpoint_len)
		model_fail("incarnation %u: the checkpoint is too large", inc->id);
}

/* Resubmit the undelivered messages in their original order. */
static void resubmit_messages(struct sim *sim, struct sim_inc *inc,
			      const struct cman_submit *submits, u32 nr)
{
	u32 i;

	for (i = 0; i < nr; i++) {
		struct cman_event event = {
			.type = CMAN_EV_SUBMIT,
			.now_ms = sim->now,
			.random = sim_random(sim),
			.busy = true,
			.submit = {
				.data = submits[i].data,
				.len = submits[i].len,
			},
		};

		cman_sm_step(inc->sm, &event, &sim->actions);
		if (sim->actions.result)
			model_fail("incarnation %u: resubmitting a message failed", inc->id);
	}
}

void sim_daemon_restart(struct sim *sim, struct sim_inc *inc)
{
	const struct cman_agreed *own = &inc->sm->agreed;
	struct cman_submit submits[CMAN_SUBMIT_MAX];
	u64 random[3] = { sim_random(sim), sim_random(sim), sim_random(sim) };
	struct cman_config config = inc->sm->config;
	u64 stored = inc->sm->reconfig.stored;
	u32 nr = own->nr_submits, i;
	struct vcs_uuid uuid;

	if (!inc->checkpoint_len || inc->sm->role == CMAN_ROLE_ENDED || inc->sm->leave.lingering)
		return;
	for (i = 0; i < nr; i++)
		submits[i] = own->submits[(own->first_submit + i) % ARRAY_SIZE(own->submits)];
	model_cover("daemon restart", 1);
	sim_trace(sim, inc, "daemon restarts");
	memcpy(uuid.id, random, VCS_UUID_LEN);
	if (config.nodes.version)
		memset(&config.nodes, 0, sizeof(config.nodes));
	cman_sm_init(inc->sm, &config, inc->incarnation, &inc->join_info, &uuid, sim->now);
	inc->sm->reconfig.stored = stored;
	if (cman_checkpoint_restore(inc->sm, inc->checkpoint, inc->checkpoint_len, sim->now,
				    random[2]))
		model_fail("incarnation %u: the checkpoint is invalid", inc->id);
	resubmit_messages(sim, inc, submits, nr);
}
