/* SPDX-License-Identifier: GPL-2.0-only WITH Linux-syscall-note */
/*
 * Virtual Cluster Switch: the generic netlink family "vcs".
 *
 * Every command acts in the network namespace of the socket. Mutating
 * commands (marked "admin") need CAP_SYS_ADMIN and CAP_NET_ADMIN in the initial
 * user namespace: each could have a node counted as harmless that still writes.
 * A refusal carries an extended ack that names the attribute and the remedy.
 *
 * VCS_CMD_JOIN (admin)
 *	CLUSTER (string), PROVIDER (string), OPTIONS (string, optional:
 *	comma-separated key=value words), KEY (binary, optional, 32 bytes),
 *	NODE (nested, optional, once for each node of the cluster): NODEID,
 *	ADDRESS (4 or 16 bytes), PORT (u16, optional), VOTES (optional: 1).
 *	IMAGE (optional): what GET_TABLE gave to be stored last; it takes the place
 *	of the NODEs. An empty one says that the NODEs are stored, as table 0.
 *	Accepted at once (0); the provider may first have to be loaded. The
 *	outcome is a CLUSTER_STATE event: MEMBER, or LEFT with ERROR and REASON.
 *	After LEFT there is no such cluster any more, but the GET commands still
 *	show the last one of a name until the name is joined again, four others
 *	have ended after it, or the network namespace goes.
 *	-EEXIST the name is in use here; -EALREADY it is, and was joined by the
 *	same PROVIDER, OPTIONS, KEY and NODEs; -EINVAL a word in OPTIONS;
 *	-EBUSY stateful listeners of an earlier incarnation have not let go.
 *
 * VCS_CMD_LEAVE (admin)
 *	CLUSTER, FORCE (flag, optional). Outcome as for JOIN.
 *	-EBUSY a stateful listener is registered; -EAGAIN during recovery;
 *	-ESHUTDOWN it is being left already.
 *
 * VCS_CMD_GET_PROVIDER (dump)
 *	One message each: PROVIDER, FEATURES, OWNER (module), IN_USE.
 *
 * VCS_CMD_GET_CLUSTER (do: CLUSTER; dump: STATE, optional, only LEFT)
 *	CLUSTER, PROVIDER, STATE, TIME_NS (CLOCK_REALTIME; since when it is in
 *	that state), LIFETIME, GENERATION, QUORATE, REASON, VOTES, EXPECTED_VOTES,
 *	QUORUM, LOCAL_NODE, INCARNATION, NR_MEMBERS, ERROR (of an end that has
 *	begun, or 0), WAITING_FOR, OVERDUE_MS (what overdue= says),
 *	GRACE_LEFT_MS (while frozen: until those stop that need quorum, if the
 *	provider stays away). A dump lists the clusters that there are; with
 *	STATE those that are over and can still be shown.
 *
 * VCS_CMD_GET_NODE (dump: CLUSTER)
 *	NODEID, INCARNATION, VOTES, JOINED_GENERATION, NODE_STATE, ADDRESS
 *	(where the other nodes reach it, if the provider knows).
 *
 * VCS_CMD_GET_LISTENER (dump: CLUSTER)
 *	LISTENER, LEVEL, PHASE, WAITING_FOR, SINCE_MS, ROUND.
 *
 * VCS_CMD_GET_GROUP (dump: CLUSTER)
 *	One message for each member of each group of the cluster: LISTENER (the
 *	group's name), ROUND, NODEID, INCARNATION, GROUP_PHASE. Those that have
 *	departed are shown until the others are done with it.
 *
 * VCS_CMD_GET_FENCE (dump: CLUSTER)
 *	NODEID, INCARNATION, FENCE_STATE, ACTOR, METHOD, REASON, TRIES,
 *	SINCE_MS, REQUEST, TIMEOUT_MS (how long the attempt under way on this
 *	node may still take; 0 none).
 *
 * VCS_CMD_GET_LOG (dump: CLUSTER)
 *	LOG_SEQ, TIME_NS (CLOCK_REALTIME), LOG_CODE, NODEID, INCARNATION,
 *	GENERATION, TEXT. It goes on when the same name is joined again.
 *
 * VCS_CMD_GET_TABLE (admin)
 *	CLUSTER. The reply has the table of nodes: TABLE (its number; odd while a
 *	change is under way), STORED (the number of the one on this node's disk, if
 *	there is any), LOCAL_NODE, TWO_NODE, DELAY_MS (the head start of the lower
 *	of the two; 0: as the join says), NR_KEYS, KEY (if the table has one), NOTES,
 *	and a NODE for each that there is or was: NODEID, ADDRESS, PORT, VOTES,
 *	STANDING, and HAS_STORED for a member that has this table on its disk.
 *	IMAGE, if the table is to be stored: write these bytes to a disk, for root
 *	alone, and send TABLE_STORED. Look after each event, and now and then.
 *	-EOPNOTSUPP the provider has none to show; -ENOTCONN it does not run.
 *
 * VCS_CMD_SET_TABLE (admin)
 *	CLUSTER, TABLE, TWO_NODE, DELAY_MS, NR_KEYS, NOTES, NODE: as GET_TABLE gave them, with
 *	what is to change; new nodes come last. NR_KEYS 2 has a new key drawn, which
 *	is accepted beside the old one; then 1 gives up the old one. NOTES mean nothing
 *	to the kernel. FORCE: no majority is there, and all machines are off but
 *	the nodes that stay. 0 says that the change is tried for a moment: look, and
 *	ask again. Errors are those of struct vcs_provider_ops; -EAGAIN a node is to
 *	be GONE, and its fence is pending.
 *
 * VCS_CMD_TABLE_STORED (admin)
 *	CLUSTER, TABLE. Its IMAGE is on this node's disk, and the sender will store
 *	the next ones. -ESTALE there was no such table to be stored.
 *
 * VCS_CMD_FENCE (admin)
 *	CLUSTER, NODEID, INCARNATION (optional), REASON (string, optional). Ask
 *	the cluster to fence the current incarnation of a node, if it is the
 *	one that is meant. -ENOENT no such member; -ESTALE another incarnation
 *	is the member; -EINVAL this node itself, which must leave instead;
 *	-EOPNOTSUPP the provider carries no records; -ENOTCONN this node is not
 *	a member; -ESHUTDOWN the cluster is being left; -EAGAIN too many
 *	requests are under way.
 *
 * VCS_CMD_FENCE_CONFIRM (admin)
 *	CLUSTER, NODEID, INCARNATION (optional). The administrator states that
 *	the node can no longer do I/O: of what is pending now, or of the fence
 *	with this INCARNATION and those before it alone. -ENOENT no fence of
 *	that node is pending; -ESTALE not this one, but another; -ENOTCONN this
 *	node is out of the cluster; -EAGAIN too many requests are under way.
 *
 * VCS_CMD_AGENT_ARMED (admin)
 *	CLUSTER, INCARNATION (of this node). The fence agents of this node have
 *	given it its storage, after this incarnation had become a member. With
 *	arm_agent=1 it enters no group before. -ESTALE it is no member.
 *
 * VCS_CMD_FENCE_ACCEPT (admin, from a fence daemon)
 *	CLUSTER, REQUEST, TIMEOUT_MS (optional, VCS_FENCE_TIMEOUT_MAX_MS at
 *	most: how long the agents may take; the attempt gets that time when
 *	fence_timeout= is shorter). Take a request announced by
 *	VCS_CMD_FENCE_READY. The reply carries NODEID, INCARNATION, REASON,
 *	TIMEOUT_MS (the time it has) and COOKIE; and FORCE, when it is not enough
 *	to cut the node off from its storage.
 *	-ENOENT nothing to do; -EBUSY somebody else has it.
 *
 * VCS_CMD_FENCE_DONE (admin, from the daemon that accepted, same socket)
 *	CLUSTER, REQUEST, COOKIE, RESULT, TEXT (optional: what the agent said).
 *	Without RESULT the request goes on, and the decision log has what a try
 *	came to, by its TEXT.
 *	-ESTALE the request is over: nothing changes, but when it was cancelled
 *	the answer goes into the decision log; -EPERM not the acceptor.
 *
 * VCS_CMD_FENCE_READY (group "fence", needs CAP_SYS_ADMIN)
 *	CLUSTER, REQUEST, NODEID: a request waits for ACCEPT. After ENOBUFS,
 *	dump.
 *
 * VCS_CMD_FENCE_CANCELLED (group "fence")
 *	CLUSTER, REQUEST, NODEID: a request is over without an answer, accepted
 *	or not: settled in another way, quorum or time is lost, the cluster
 *	ends. Kill its agent at once: the node may be let in again. GET_FENCE
 *	lists a request until then; look there before each further try.
 *
 * VCS_CMD_LISTEN (admin, in the initial network namespace)
 *	CLUSTER, LISTENER, LEVEL (optional: USER), TIMEOUT_MS (optional: 10000;
 *	1000 at least), RESULT (optional: SUCCESS; STORAGE: what a fence has to
 *	achieve before the others recover for a node), IN_USE (optional: 1; 0: see
 *	VCS_WORD_HOLD), CANNOT_STOP (flag: see struct vcs_listener).
 *	This program takes part in a group, as a kernel consumer does by
 *	vcs_register_listener(). The listener stays when the socket is closed:
 *	another program that asks for the same takes its place, within
 *	TIMEOUT_MS, or this node leaves the cluster, as one that has failed. So it
 *	does for a program that stands still: one for which something is due, and
 *	which says nothing for so long. Who was never told to start, or holds
 *	nothing, only loses its place. The reply carries COOKIE, which proves
 *	who speaks from then on, from any socket; and ROUND and a MEMBER for each,
 *	as the program before was told to start last. -EBUSY a program has that
 *	place; -EEXIST the kernel has such a listener; -EINVAL the group is on
 *	another LEVEL, or needs another RESULT; -EPERM CANNOT_STOP, and this machine
 *	may not be restarted; -ESHUTDOWN the cluster is being
 *	left; -EOPNOTSUPP its provider carries no records; -EAGAIN it just lets go: ask again.
 *
 * VCS_CMD_LISTENER_READY (to the socket that sent LISTEN)
 *	CLUSTER, LISTENER: something is due; NEXT tells what.
 *
 * VCS_CMD_LISTENER_NEXT (admin)
 *	COOKIE, REQUEST (the last one that it has received, if any). The reply is
 *	what the listener is told next: CALL, its REQUEST, and what belongs to it; or
 *	again the last one, if that was not received. A message counts as read when
 *	it was received.
 *	A MEMBER has NODEID, INCARNATION and GROUP_PHASE: WAITS it has come in
 *	since the last round that finished; STOPPED it was there; LEFT, FAILED,
 *	WITHDRAWN it is gone. The first two have ROUND, with which they came in, and ADDRESS, where
 *	the other nodes reach them, if the provider knows.
 *	-ESTALE the cookie is not that of a program, or no longer.
 *
 * VCS_CMD_LISTENER_SAY (admin)
 *	COOKIE, WORD, and what belongs to it. -ESTALE as for NEXT, or the round is
 *	void; -EINVAL no stop is under way; -EAGAIN eight messages are on their way.
 *
 * VCS_CMD_EVENT (group "events")
 *	EVENT_SEQ, EVENT, TIME_NS, CLUSTER and what belongs to the event. After
 *	a gap in EVENT_SEQ or ENOBUFS: dump again.
 */
#ifndef _UAPI_LINUX_VCS_H
#define _UAPI_LINUX_VCS_H

#define VCS_GENL_NAME		"vcs"
#define VCS_GENL_VERSION	1
#define VCS_GENL_GROUP_EVENTS	"events"
#define VCS_GENL_GROUP_FENCE	"fence"

/* Longest names, without the terminating zero. */
#define VCS_NAME_MAX		31
#define VCS_LISTENER_NAME_MAX	80
#define VCS_MESSAGE_MAX		900	/* bytes, to a group */
#define VCS_OPTIONS_MAX		4095
#define VCS_REASON_MAX		127
#define VCS_TEXT_MAX		191
#define VCS_KEY_LEN		32
#define VCS_LIFETIME_LEN	16
#define VCS_TABLE_NODES_MAX	64	/* in a table that can change */
#define VCS_NOTES_MAX		2048	/* bytes, in a table of nodes */
#define VCS_IMAGE_MAX		4096	/* bytes: a table, as it is stored */

#define VCS_GROUP_MEMBERS_MAX	64

/* The longest that an attempt to fence may take. */
#define VCS_FENCE_TIMEOUT_MAX_MS	3600000

enum vcs_cmd {
	VCS_CMD_UNSPEC,
	VCS_CMD_JOIN,
	VCS_CMD_LEAVE,
	VCS_CMD_GET_PROVIDER,
	VCS_CMD_GET_CLUSTER,
	VCS_CMD_GET_NODE,
	VCS_CMD_GET_LISTENER,
	VCS_CMD_GET_FENCE,
	VCS_CMD_GET_LOG,
	VCS_CMD_FENCE,
	VCS_CMD_FENCE_CONFIRM,
	VCS_CMD_FENCE_ACCEPT,
	VCS_CMD_FENCE_DONE,
	VCS_CMD_FENCE_READY,
	VCS_CMD_EVENT,
	VCS_CMD_FENCE_CANCELLED,
	VCS_CMD_GET_GROUP,
	VCS_CMD_LISTEN,
	VCS_CMD_LISTENER_READY,
	VCS_CMD_LISTENER_NEXT,
	VCS_CMD_LISTENER_SAY,
	VCS_CMD_GET_TABLE,
	VCS_CMD_SET_TABLE,
	VCS_CMD_TABLE_STORED,
	VCS_CMD_AGENT_ARMED,

	__VCS_CMD_MAX,
	VCS_CMD_MAX = __VCS_CMD_MAX - 1
};

/* Documentation/netlink/specs/vcs.yaml says what they mean. */
enum vcs_attr {
	VCS_A_UNSPEC,
	/* scripts/netlink-generate: the set "vcs" of vcs.yaml */
	VCS_A_PAD,			/* pad */
	VCS_A_CLUSTER,			/* string, up to VCS_NAME_MAX */
	VCS_A_PROVIDER,			/* string, up to VCS_NAME_MAX */
	VCS_A_OPTIONS,			/* string, up to VCS_OPTIONS_MAX */
	VCS_A_KEY,			/* binary, VCS_KEY_LEN */
	VCS_A_FORCE,			/* flag */
	VCS_A_FEATURES,			/* u32, VCS_FEATURE_* */
	VCS_A_OWNER,			/* string */
	VCS_A_IN_USE,			/* u32 */
	VCS_A_STATE,			/* u32, enum vcs_cluster_state */
	VCS_A_LIFETIME,			/* binary, VCS_LIFETIME_LEN */
	VCS_A_GENERATION,		/* u64 */
	VCS_A_QUORATE,			/* u8 */
	VCS_A_REASON,			/* string, up to VCS_REASON_MAX */
	VCS_A_VOTES,			/* u32 */
	VCS_A_EXPECTED_VOTES,		/* u32 */
	VCS_A_QUORUM,			/* u32 */
	VCS_A_LOCAL_NODE,		/* u32 */
	VCS_A_NODEID,			/* u32 */
	VCS_A_INCARNATION,		/* u64 */
	VCS_A_JOINED_GENERATION,	/* u64 */
	VCS_A_NR_MEMBERS,		/* u32 */
	VCS_A_NODE_STATE,		/* u32, enum vcs_node_state */
	VCS_A_ERROR,			/* s32 */
	VCS_A_WAITING_FOR,		/* string */
	VCS_A_LISTENER,			/* string */
	VCS_A_LEVEL,			/* u32, enum vcs_level */
	VCS_A_PHASE,			/* u32, enum vcs_phase */
	VCS_A_SINCE_MS,			/* u64 */
	VCS_A_FENCE_STATE,		/* u32, enum vcs_fence_state */
	VCS_A_ACTOR,			/* u32 */
	VCS_A_METHOD,			/* string */
	VCS_A_TRIES,			/* u32 */
	VCS_A_REQUEST,			/* u64 */
	VCS_A_COOKIE,			/* u64 */
	VCS_A_RESULT,			/* u32, enum vcs_fence_result */
	VCS_A_TIMEOUT_MS,		/* u32 */
	VCS_A_TEXT,			/* string, up to VCS_TEXT_MAX */
	VCS_A_LOG_SEQ,			/* u64 */
	VCS_A_LOG_CODE,			/* u32, enum vcs_log_code */
	VCS_A_TIME_NS,			/* u64 */
	VCS_A_EVENT_SEQ,		/* u64 */
	VCS_A_EVENT,			/* u32, enum vcs_event_kind */
	VCS_A_GRACE_LEFT_MS,		/* u64 */
	VCS_A_NODE,			/* nest */
	VCS_A_ADDRESS,			/* binary */
	VCS_A_PORT,			/* u16 */
	VCS_A_DELAY_MS,			/* u32 */
	VCS_A_GROUP_PHASE,		/* u32, enum vcs_group_phase */
	VCS_A_ROUND,			/* u64 */
	VCS_A_MEMBER,			/* nest */
	VCS_A_CALL,			/* u32, enum vcs_listener_call */
	VCS_A_WORD,			/* u32, enum vcs_listener_word */
	VCS_A_FIRST,			/* flag */
	VCS_A_DATA,			/* binary, up to VCS_MESSAGE_MAX */
	VCS_A_CANNOT_STOP,		/* flag */
	VCS_A_OVERDUE_MS,		/* u32 */
	VCS_A_TABLE,			/* u64 */
	VCS_A_STORED,			/* u64 */
	VCS_A_STANDING,			/* u32, enum vcs_standing */
	VCS_A_HAS_STORED,		/* flag */
	VCS_A_TWO_NODE,			/* flag */
	VCS_A_NR_KEYS,			/* u32 */
	VCS_A_NOTES,			/* binary, up to VCS_NOTES_MAX */
	VCS_A_IMAGE,			/* binary, up to VCS_IMAGE_MAX */

	__VCS_A_MAX,
	VCS_A_MAX = __VCS_A_MAX - 1
};

/* What a provider offers. */
#define VCS_FEATURE_RECORDS	(1U << 0)	/* ordered records */
#define VCS_FEATURE_FENCE_FIRST	(1U << 1)	/* may ask for a fence before a removal */
#define VCS_FEATURE_NODES	(1U << 2)	/* takes a table of nodes with the join */

enum vcs_cluster_state {
	VCS_CLUSTER_LOADING,	/* waiting for the provider module */
	VCS_CLUSTER_JOINING,	/* the provider is at it; no view yet */
	VCS_CLUSTER_MEMBER,	/* the local node is in the view */
	VCS_CLUSTER_FROZEN,	/* the provider is lost; it may recover */
	VCS_CLUSTER_LEAVING,
	VCS_CLUSTER_EVICTED,	/* removed by the others; listeners must let go */
	VCS_CLUSTER_LEFT,	/* over; only to be looked at */
};

enum vcs_node_state {
	VCS_NODE_MEMBER,
	VCS_NODE_SUSPECT,	/* a member, but its provider doubts it */
};

/* Of a node in the table. */
enum vcs_standing {
	VCS_STANDING_IN,
	VCS_STANDING_REMOVED,	/* has no vote and is not let in, but is still fenced */
	VCS_STANDING_GONE,	/* was removed, and has left */
};

/* After a failure the groups of lower levels recover first. */
enum vcs_level {
	VCS_LEVEL_LOCK,
	VCS_LEVEL_FS,
	VCS_LEVEL_USER,
	VCS_LEVEL_OBSERVER,
};

enum vcs_phase {
	VCS_PHASE_STOPPING,	/* stop() called, not yet complete */
	VCS_PHASE_GATES,	/* stopped; waits for what WAITING_FOR says */
	VCS_PHASE_STARTING,	/* start() called, not yet done */
	VCS_PHASE_DONE,		/* done; waits for the others of its group */
	VCS_PHASE_RUNNING,	/* finished; nothing to do */
	VCS_PHASE_EVICTED,
	VCS_PHASE_WITHDRAWN,	/* ended its I/O; the others recover what it left */
};

/* How far a member of a group is. */
enum vcs_group_phase {
	VCS_GROUP_WAITS,	/* to come in when the round has finished */
	VCS_GROUP_STOPPING,
	VCS_GROUP_STOPPED,	/* or it has started, and is not done */
	VCS_GROUP_DONE,
	VCS_GROUP_RUNNING,
	VCS_GROUP_LEFT,		/* the others are not done with it */
	VCS_GROUP_FAILED,	/* the others have not recovered what it left */
	VCS_GROUP_WITHDRAWN,	/* the same; and it may still be a member of the cluster */
};

/* The callbacks of a listener in user space: see struct vcs_listener_ops. */
enum vcs_listener_call {
	VCS_LISTENER_NONE,	/* nothing; READY will come */
	VCS_LISTENER_STOP,	/* SAY STOPPED answers it */
	VCS_LISTENER_START,	/* ROUND, FIRST, MEMBER; SAY DONE answers it */
	VCS_LISTENER_FINISH,	/* ROUND */
	VCS_LISTENER_MESSAGE,	/* NODEID, DATA */
	VCS_LISTENER_EVICTED,	/* SAY LEAVE answers it */
};

/* Answers of a program to the callbacks of its listener. */
enum vcs_listener_word {
	VCS_WORD_STOPPED,
	VCS_WORD_DONE,		/* ROUND */
	VCS_WORD_SEND,		/* DATA: a message to the group; ROUND: in this start */
	VCS_WORD_WITHDRAW,	/* as vcs_listener_withdraw() */
	VCS_WORD_LEAVE,		/* it has let go, and left nothing */
	VCS_WORD_HOLD,		/* IN_USE: 1 it is about to hold what others want, 0 it does not */
	VCS_WORD_WAITS,		/* WAITING_FOR: shown to people; up to 31 letters, "": nothing */
};

enum vcs_fence_state {
	VCS_FENCE_PENDING,	/* nobody has claimed it */
	VCS_FENCE_CLAIMED,	/* ACTOR is at it */
	VCS_FENCE_FENCED,	/* explicit success; the gate is open */
	VCS_FENCE_CUT,		/* the same, but it may run, without its storage */
};

/* Only SUCCESS is a success; everything but STORAGE else means "unknown". */
enum vcs_fence_result {
	VCS_FENCE_UNKNOWN,
	VCS_FENCE_SUCCESS,
	VCS_FENCE_FAILED,
	VCS_FENCE_STORAGE,	/* it no longer reaches its storage, and may run on */
};

/* Why a node is no longer a member. */
enum vcs_leave_reason {
	VCS_LEAVE_CLEAN,
	VCS_LEAVE_FAILED,
	VCS_LEAVE_REMOVED,	/* evicted to keep the rest whole */
	VCS_LEAVE_INCONSISTENT,
	VCS_LEAVE_ABSENT,	/* configured, but not there at formation */
	VCS_LEAVE_OFF,		/* absent, and off, as an administrator stated */
	VCS_LEAVE_WITHDRAWN,	/* from a group alone: the node may still be a member */
};

enum vcs_event_kind {
	VCS_EVENT_CLUSTER_STATE,	/* STATE, ERROR, REASON */
	VCS_EVENT_VIEW,			/* GENERATION, NR_MEMBERS, LIFETIME */
	VCS_EVENT_QUORUM,		/* QUORATE, REASON */
	VCS_EVENT_NODE_JOINED,		/* NODEID, INCARNATION */
	VCS_EVENT_NODE_LEFT,		/* NODEID, INCARNATION, REASON */
	VCS_EVENT_NODE_FAILED,		/* NODEID, INCARNATION, REASON */
	VCS_EVENT_SUSPECT,		/* NODEID, NODE_STATE, TEXT */
	/* NODEID, INCARNATION, FENCE_STATE, ACTOR, TEXT */
	VCS_EVENT_FENCE,
	/* LISTENER, LEVEL, PHASE, ROUND, WAITING_FOR */
	VCS_EVENT_LISTENER,
	/* LOG_SEQ, LOG_CODE, NODEID, INCARNATION, GENERATION, TEXT */
	VCS_EVENT_LOG,
};

/* Reason codes of the decision log. */
enum vcs_log_code {
	VCS_LOG_JOIN,
	VCS_LOG_LEAVE,
	VCS_LOG_STATE,
	VCS_LOG_VIEW,
	VCS_LOG_MEMBER_JOINED,
	VCS_LOG_MEMBER_LEFT,
	VCS_LOG_MEMBER_FAILED,
	VCS_LOG_QUORUM,
	VCS_LOG_SUSPECT,
	VCS_LOG_FENCE_REQUEST,
	VCS_LOG_FENCE_CLAIM,
	VCS_LOG_FENCE_ATTEMPT,
	VCS_LOG_FENCE_RESULT,
	VCS_LOG_FENCE_SETTLED,
	VCS_LOG_LISTENER,
	VCS_LOG_OVERDUE,
	VCS_LOG_EVICTED,
	VCS_LOG_REFUSED,	/* an illegal upcall or record */
	VCS_LOG_PROVIDER,	/* the provider's own words */
	VCS_LOG_SYNC,
};

#endif /* _UAPI_LINUX_VCS_H */
