/* SPDX-License-Identifier: GPL-2.0-only */
/* Group messages of local listeners. See vcs_listener_send() for the delivery guarantees. */
#ifndef _VCS_LISTENER_MESSAGE_H
#define _VCS_LISTENER_MESSAGE_H

#include "state.h"

/* Per-listener limit on undelivered messages; recovery messages are counted separately. */
#define VCS_IN_FLIGHT_MAX	64

struct vcs_msg;

/*
 * Submit the messages in the outbox of @st, as far as flow control and the group's recovery state
 * allow (see vcs_group_may_send_msg()).
 */
void vcs_messages_submit_locked(struct vcs_listener_state *st,
				const struct vcs_group *group);
/*
 * True if a recovery message that @st sent in the current recovery is still undelivered. The
 * listener must not report VCS_STEP_DONE yet: if a view change dropped the message, the recovery
 * could finish before the message is resent.
 */
bool vcs_recovery_msg_in_flight_locked(const struct vcs_listener_state *st);
/* Return the next message that @st may receive in its current phase, or NULL. */
struct vcs_group_message *vcs_inbox_peek_locked(const struct vcs_listener_state *st);
/* Return the number of group messages that the listener has read. */
u64 vcs_messages_nr_read_locked(const struct vcs_listener_state *st,
				const struct vcs_group *group);
/* Queue a received message for the local member of @group. On -ENOMEM, nothing is changed. */
int vcs_receive_group_msg_locked(struct vcs_cluster *cluster,
				 const struct vcs_member *from,
				 struct vcs_group *group,
				 const struct vcs_msg *msg);
void vcs_inbox_purge_locked(struct vcs_listener_state *st);
/*
 * Empty the inbox, except for messages whose delivery is deferred until the recovery finishes. If
 * @group is NULL, discard the deferred messages too.
 */
void vcs_inbox_purge_for_resync_locked(struct vcs_listener_state *st,
				       const struct vcs_group *group);
/* Drop the messages of aborted recoveries and departed members. Call before start(). */
void vcs_messages_drop_stale_locked(struct vcs_listener_state *st,
				    const struct vcs_group *group);
/*
 * Call from message() to keep the message valid after the callback has returned, so that a
 * user-space client can fetch the message. Until the message is released, further messages and any
 * subsequent finish() or stop() are held back.
 */
void vcs_listener_hold_message(struct vcs_listener *listener);
/* Free the message that vcs_listener_hold_message() has kept, if there is one. */
void vcs_listener_release_message(struct vcs_listener *listener);

#endif /* _VCS_LISTENER_MESSAGE_H */
