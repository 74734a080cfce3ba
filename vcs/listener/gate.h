/* SPDX-License-Identifier: GPL-2.0-only */
/* The gates between stop and start. */
#ifndef _VCS_GATE_H
#define _VCS_GATE_H

#include "registered.h"

/*
 * Does a listener wait for anything but itself, to start or to finish the round of its
 * group? @wait_cond says for what:
 *	join		this node is no member yet
 *	provider	it is lost, or being left
 *	sync		those that joined have to be told the state
 *	quorum
 *	arm:NAME	this fence method could not fence this node yet
 *	group		the group has to hear of the listener
 *	round		the round that is under way without it has to finish
 *	stop:2		node 2 has not stopped
 *	fence:3		node 3 is not fenced; 0: which is not known
 *	round:NAME	a group on a lower level has lost the same node, and is not done
 *	start:2		node 2 is not done
 */
bool vcs_listener_blocked_locked(const struct vcs_listener_state *st, char *wait_cond,
				 size_t size);

#endif /* _VCS_GATE_H */
