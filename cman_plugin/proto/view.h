/* SPDX-License-Identifier: GPL-2.0-only */
/* The coordinator chooses the next view: which nodes go, which come. */
#ifndef _CMAN_VIEW_H
#define _CMAN_VIEW_H

#include "state.h"

/*
 * True: the next view is in paxos.leader.value. @failed: the members to remove, if
 * that is allowed. @nodelist: the next one, or NULL. @pending: there should be a new view
 * soon; nothing else is to be proposed, so that all can catch up.
 */
bool cman_view_build_next(struct cman_sm *sm, cman_set failed, const struct cman_nodelist *nodelist,
			  bool *pending);

#endif /* _CMAN_VIEW_H */
