/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _VCS_GATE_H
#define _VCS_GATE_H

#include "registered.h"

/*
 * Return true if an external condition prevents the listener from starting or finishing, and store
 * the first such condition in @wait_cond. It is re-evaluated after vcs_changed_locked().
 *
 * 	join		this node is not a member yet
 * 	provider	the provider is disconnected, or this node is leaving
 * 	sync		state transfer to new members is in progress
 * 	quorum		the cluster is not quorate
 * 	unfence:NAME	this fence method has not unfenced the local node yet
 * 	group		the listener's request to join its group is pending
 * 	recovery	the group must finish its current recovery before admitting the listener
 * 	stop:N		node N has not stopped
 * 	fence:N		node N is not fenced yet; 0 if the node is unknown
 * 	recovery:NAME	this lower-level group is still recovering from the same departure
 * 	start:N		node N has not completed its start
 */
bool vcs_listener_blocked_locked(const struct vcs_listener_state *st, char *wait_cond,
				 size_t size);

#endif /* _VCS_GATE_H */
