/* SPDX-License-Identifier: GPL-2.0-only */
/* Choice of the next view. */
#ifndef _CMAN_PROTO_VIEW_H
#define _CMAN_PROTO_VIEW_H

#include "state.h"

/*
 * Return true if a new view was encoded into paxos.leader.value. The view omits the @failed members
 * if that is allowed, and carries @nodelist unless that is NULL. *@pending is set if a view change
 * is needed; the caller must then propose nothing else, so that all members can catch up.
 */
bool cman_view_build_next(struct cman_sm *sm, cman_set failed, const struct cman_nodelist *nodelist,
			  bool *pending);

#endif /* _CMAN_PROTO_VIEW_H */
