// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --keep the state machine runs in a process that may die while the kernel
 * that it acts for goes on: what it must not forget is written down after each
 * event, before anything that the event led to happens, and the next process
 * reads it. The kernel has what was decided, and asks anew for what was not.
 */
#include "sim.h"

void sim_keep_note(struct sim_inc *inc, const struct cman_checkpoint_mark *mark)
{
	if (inc->sm->paxos.slot > mark->slot + 1 &&
	    mark->role == CMAN_ROLE_MEMBER)
		model_fail("incarnation %u: two decisions at once", inc->id);
	inc->kept_anew = cman_checkpoint_needed(inc->sm, mark);
	if (!inc->kept_anew)
		return;
	inc->kept_len = cman_checkpoint_save(inc->sm, inc->kept,
					     sizeof(inc->kept));
	if (!inc->kept_len)
		model_fail("incarnation %u: its state does not fit", inc->id);
}

/* Records that were submitted and are not delivered, in their order. */
static void submit_again(struct sim *sim, struct sim_inc *inc,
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
			model_fail("incarnation %u: a record is not taken again", inc->id);
	}
}

void sim_keep_successor(struct sim *sim, struct sim_inc *inc)
{
	const struct cman_agreed *own = &inc->sm->agreed;
	struct cman_submit submits[CMAN_SUBMIT_MAX];
	u64 random[3] = { sim_random(sim), sim_random(sim), sim_random(sim) };
	struct cman_config config = inc->sm->config;
	u64 stored = inc->sm->reconfig.stored;
	u32 nr = own->nr_submits, i;
	struct vcs_uuid lifetime;

	if (!inc->kept_len || inc->sm->role == CMAN_ROLE_ENDED ||
	    inc->sm->leave.lingering)
		return;
	for (i = 0; i < nr; i++)
		submits[i] = own->submits[(own->first_submit + i) %
					  CMAN_SUBMIT_MAX];
	model_cover("daemon restart", 1);
	sim_say(sim, inc, "goes on in another process");
	memcpy(lifetime.id, random, VCS_UUID_LEN);
	if (config.nodes.version)
		memset(&config.nodes, 0, sizeof(config.nodes));
	cman_sm_init(inc->sm, &config, inc->incarnation, &inc->attest,
		     &lifetime, sim->now);
	inc->sm->reconfig.stored = stored;
	if (cman_checkpoint_restore(inc->sm, inc->kept, inc->kept_len, sim->now,
				    random[2]))
		model_fail("incarnation %u: its state makes no sense", inc->id);
	submit_again(sim, inc, submits, nr);
}
