/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Messages between the members of a group: what the listeners of this node have sent, and
 * what they have to read. group.h has the rules; see vcs_listener_send().
 */
#ifndef _VCS_MESSAGE_H
#define _VCS_MESSAGE_H

#include "group.h"
#include "registered.h"

struct vcs_msg;

/* All under cluster.lock. */

/* Submits what @st has sent, as far as the group lets it. */
void vcs_messages_submit_locked(struct vcs_listener_state *st,
				const struct vcs_group *group);
/*
 * The node whose unread messages have blocked the outbox of @st for at least a second, or 0.
 * Sets @since to when the oldest message was queued.
 */
u32 vcs_messages_blocked_by_locked(const struct vcs_listener_state *st, ktime_t *since);
/*
 * Has one of the round under way not come back yet? A provider may carry what is said after it
 * into the next view, and not the message.
 */
bool vcs_messages_in_flight_locked(const struct vcs_listener_state *st);
/* The next one that @st may read, in the phase that it is in; NULL: there is none. */
struct vcs_group_message *vcs_message_next_locked(const struct vcs_listener_state *st);
/* How many of group->messages has it read? */
u64 vcs_messages_nr_read_locked(const struct vcs_listener_state *st,
				const struct vcs_group *group);
/* A member of @group has sent one. 0 or -ENOMEM: nothing has changed. */
int vcs_message_deliver_locked(struct vcs_cluster *cluster,
			       const struct vcs_member *from,
			       struct vcs_group *group,
			       const struct vcs_msg *msg);
/* Forgets what @st has not begun to read. */
void vcs_messages_purge_locked(struct vcs_listener_state *st);
/* Forgets them, but for those that wait for the end of the round of @group, which may be NULL. */
void vcs_messages_resync_locked(struct vcs_listener_state *st,
				const struct vcs_group *group);
/* It is told to start: messages of earlier rounds, and of nodes that have gone, are dropped. */
void vcs_messages_drop_stale_locked(struct vcs_listener_state *st,
				    const struct vcs_group *group);

#endif /* _VCS_MESSAGE_H */
