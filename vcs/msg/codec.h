/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Wire format of the core's agreed messages. A three-byte header (type, format version, and the
 * newest version that the sender can decode) is followed by the type's fields, in little endian.
 * msg.c appends a struct vcs_order_stamp.
 */
#ifndef _VCS_MSG_CODEC_H
#define _VCS_MSG_CODEC_H

#include <linux/vcs_provider.h>

/*
 * The range of format versions that this release supports. Nodes without a common format would
 * ignore each other's groups, so raising VCS_FORMAT_FIRST also requires a new protocol version in
 * each provider.
 */
#define VCS_FORMAT_FIRST	2
#define VCS_FORMAT_LAST		3
/* The first format in which a group can have a version; see listener/group_proto.c. */
#define VCS_FORMAT_VERSIONS	3

/*
 * A VCS_MSG_DIVERGED with exactly this reason evicts only the nodes that lack VCS_FORMAT_VERSIONS,
 * which log the text. It is part of the wire format.
 */
#define VCS_REASON_TOO_OLD	"a group in this cluster needs a newer release; upgrade this node"

/* Bytes before the slots in a SYNC_SLOTS message: header, generation and index. */
#define VCS_SYNC_SLOTS_HEADER_LEN	(3 + 8 + 4)

enum vcs_msg_type {
	VCS_MSG_NONE,
	VCS_MSG_FENCE_REQUEST,		/* request to fence an incarnation */
	VCS_MSG_FENCE_CAPABLE,		/* whether the sender can fence other nodes */
	VCS_MSG_FENCE_BEGIN,		/* the fence actor has started its attempt */
	VCS_MSG_FENCE_RESULT,		/* result of a fence attempt */
	VCS_MSG_FENCE_TIMEOUT,		/* a fence attempt has timed out */
	VCS_MSG_FENCE_CONFIRM,		/* an administrator confirmed the fence */
	VCS_MSG_GROUP_JOIN,		/* batch of requests by listeners to join their groups */
	VCS_MSG_GROUP_LEAVE,		/* batch of requests by listeners to leave their groups */
	VCS_MSG_GROUP_STEPS,		/* batch of recovery progress reports */
	VCS_MSG_GROUP_RESYNC,		/* a listener has a new user-space client */
	VCS_MSG_GROUP_MESSAGE,		/* a group message from vcs_listener_send() */
	VCS_MSG_GROUP_READ,		/* number of group messages a listener has read */
	VCS_MSG_SYNC_CAPABLE,		/* state transfer: a member that can fence */
	VCS_MSG_SYNC_FENCE,		/* state transfer: a fence list entry */
	VCS_MSG_SYNC_GROUP,		/* state transfer: a group */
	VCS_MSG_SYNC_SLOTS,		/* state transfer: some of a group's slots */
	VCS_MSG_SYNC_END,		/* state transfer: end marker */
	VCS_MSG_FENCE_ALIVE,		/* delivery confirms that the sender is not being fenced */
	VCS_MSG_FENCE_LEASE,		/* remaining lease time of a storage-fenced node */
	VCS_MSG_DIVERGED,		/* the members' message sequences differ */
	VCS_MSG_NR_TYPES
};

/* Values of vcs_msg.flags; the meaning depends on the message type. */
#define VCS_SYNC_INCOMPLETE		1	/* SYNC_END: the sender's state is incomplete */
#define VCS_SYNC_STORAGE_FENCED		1	/* SYNC_FENCE: the target is storage-fenced */
#define VCS_SYNC_STORAGE_FENCE_OK	1	/* SYNC_GROUP: storage fencing is sufficient */

/* A reference to bytes owned by the caller. After decoding, @data points into the input. */
struct vcs_bytes {
	const u8 *data;
	u32 len;
};

/* A decoded message of any type. Fields that the type does not use are zero. */
struct vcs_msg {
	enum vcs_msg_type type;
	/* Format version of the message. Set by the decoder; a sender may set a minimum. */
	u32 format;
	/* Newest format version that the sender supports. Set by the decoder. */
	u32 max_format;
	enum vcs_fence_state state;
	enum vcs_fence_result result;
	u32 flags;			/* VCS_SYNC_INCOMPLETE or another flag defined above */
	u32 capable;			/* 1 if the sender can fence */
	u32 nodeid;
	u32 actor;
	u32 last_actor;
	u32 attempt;
	u32 failures;
	u32 time_ms;
	u64 incarnation;
	u64 actor_incarnation;
	/*
	 * Depending on the message type, this is the sort key of a fence list entry, the number of
	 * a group message, or the time in ms at which a FENCE_ALIVE was sent.
	 */
	u64 order;
	/* In SYNC messages: the generation of the view that the state transfer belongs to. */
	u64 generation;
	u32 index;			/* index in vcs_groups.groups */
	u32 level;
	u32 version;
	u32 listener;
	u32 failed;			/* 1 if the fence target has already failed */
	u64 recovery_seq;
	u64 finished_seq;
	u64 messages;
	u32 held;
	char name[VCS_LISTENER_NAME_MAX + 1];
	char hostname[VCS_NAME_MAX + 1];	/* the sender's host name */
	char method[VCS_NAME_MAX + 1];
	char reason[VCS_REASON_MAX + 1];
	struct vcs_bytes bytes;		/* opaque payload, parsed by the message's handler */
};

int vcs_msg_encode(const struct vcs_msg *msg, u8 format, void *data, size_t size);
int vcs_msg_decode(struct vcs_msg *msg, const void *data, size_t len);
const char *vcs_msg_type_str(enum vcs_msg_type type);

#endif /* _VCS_MSG_CODEC_H */
