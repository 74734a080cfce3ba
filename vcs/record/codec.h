/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The core's own records on the wire: a byte each for the kind, the format and the
 * newest format that the sender reads, then the fields that the kind has, little
 * endian. Pure: no lock, no allocation.
 */
#ifndef _VCS_RECORD_CODEC_H
#define _VCS_RECORD_CODEC_H

#include <linux/vcs_provider.h>

/* Formats that this release reads and writes. */
#define VCS_FORMAT_FIRST	1
#define VCS_FORMAT_LAST		1

enum vcs_msg_type {
	VCS_MSG_NONE,
	VCS_MSG_FENCE_REQUEST,		/* fence this incarnation of a member */
	VCS_MSG_FENCE_CAPABLE,		/* can the sender fence others? */
	VCS_MSG_FENCE_BEGIN,		/* it is the sender's turn, and it begins */
	VCS_MSG_FENCE_RESULT,		/* what came of it */
	VCS_MSG_FENCE_TIMEOUT,		/* the actor had its time */
	VCS_MSG_FENCE_CONFIRM,		/* an administrator vouches for it */
	VCS_MSG_GROUP_JOIN,		/* listeners of the sender want to join */
	VCS_MSG_GROUP_LEAVE,		/* listeners of the sender have let go */
	VCS_MSG_GROUP_STEPS,		/* how far the sender is, in many groups */
	VCS_MSG_GROUP_RESYNC,		/* another program stands for a listener */
	VCS_MSG_GROUP_MESSAGE,		/* of a listener, to its group */
	VCS_MSG_GROUP_READ,		/* how many messages a listener has read */
	VCS_MSG_SYNC_CAPABLE,		/* state transfer: one member that can fence */
	VCS_MSG_SYNC_FENCE,		/* state transfer: one entry */
	VCS_MSG_SYNC_GROUP,		/* state transfer: a group */
	VCS_MSG_SYNC_SLOTS,		/* state transfer: some of its places */
	VCS_MSG_SYNC_END,		/* state transfer: that was all */
	VCS_MSG_FENCE_ALIVE,		/* the sender runs, and a disk of it is silent */
	VCS_MSG_FENCE_LEASE,		/* a node that the sender has cut off is soon off */
	VCS_MSG_NR_TYPES
};

/* A record has one flag, and its kind says which. */
#define VCS_SYNC_INCOMPLETE		1	/* SYNC_END: the sender does not know all */
#define VCS_SYNC_STORAGE_FENCED		1	/* SYNC_FENCE: and nothing else */
#define VCS_SYNC_STORAGE_FENCE_OK	1	/* SYNC_GROUP: members share nothing else */

/* Not its own: after decoding it points into what was decoded. */
struct vcs_bytes {
	const u8 *data;
	u32 len;
};

/* All fields of all kinds; the ones that a kind does not have are zero. */
struct vcs_msg {
	enum vcs_msg_type type;
	u32 format;			/* decoded: in which it came */
	u32 max_format;			/* decoded: the newest one that its sender reads */
	enum vcs_fence_state state;
	enum vcs_fence_result result;
	u32 flags;			/* one of the above */
	u32 capable;			/* 0 or 1 */
	u32 nodeid;
	u32 actor;
	u32 last_actor;
	u32 attempt;
	u32 failures;
	u32 time_ms;
	u64 incarnation;
	u64 actor_incarnation;
	u64 order;
	u64 generation;			/* in which it was sent */
	u32 index;			/* of a group */
	u32 level;
	u32 listener;
	u32 failed;			/* 0 or 1 */
	u64 recovery_seq;
	u64 finished_seq;
	u64 messages;
	u32 held;
	char name[VCS_LISTENER_NAME_MAX + 1];
	char method[VCS_NAME_MAX + 1];
	char reason[VCS_REASON_MAX + 1];
	struct vcs_bytes bytes;		/* packed by its owner */
};

int vcs_msg_encode(const struct vcs_msg *msg, u8 format, void *data,
		   size_t size);
int vcs_msg_decode(struct vcs_msg *msg, const void *data, size_t len);
const char *vcs_msg_type_str(enum vcs_msg_type type);

#endif /* _VCS_RECORD_CODEC_H */
