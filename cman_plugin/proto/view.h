/* SPDX-License-Identifier: GPL-2.0-only */
/* Choice of the next view. */
#ifndef _CMAN_PROTO_VIEW_H
#define _CMAN_PROTO_VIEW_H

#include "state.h"

/*
 * Build the next view in paxos.leader.value, and return true if the view is ready to be proposed.
 * The view omits the @failed members if their removal is allowed, and carries @nodelist if not
 * NULL. *@pending is set if a view change is needed. The caller must then stop proposing batches,
 * because the view must wait until the remaining members have learned all earlier decisions.
 */
bool cman_view_build_next(struct cman_sm *sm, cman_set failed, const struct cman_nodelist *nodelist,
			  bool *pending);

#endif /* _CMAN_PROTO_VIEW_H */
