/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A node without history that found a cluster: it asks to be let in, answers
 * challenges, and waits for a view with its incarnation.
 */
#ifndef _CMAN_JOIN_H
#define _CMAN_JOIN_H

#include "state.h"

/* A node with history was heard. */
void cman_join_cluster_found(struct cman_sm *sm, u32 index);
void cman_join_tick(struct cman_sm *sm);
/* CHALLENGE, REFUSED. */
enum cman_drop cman_join_recv(struct cman_sm *sm,
			      const struct cman_from *from,
			      const struct cman_msg *msg);
/* NONE: this is the first view of this node. It is in sm->next then. */
enum cman_drop cman_join_check_first_view(struct cman_sm *sm,
					  const struct cman_msg *msg);

#endif /* _CMAN_JOIN_H */
