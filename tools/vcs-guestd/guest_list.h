/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The guest list records which host runs each guest. The list is a replicated state machine: every
 * daemon applies the same messages and recoveries in the same order. This code performs no I/O.
 *
 *              schedule          DEFINED         START             CLAIM by another host
 *   UNASSIGNED -------> ASSIGNED ------> STOPPED <-----> RUNNING <--------------> MIGRATING
 *       |                  ^                     EXITED   ^  |         RUNNING        |
 *       | CLAIM            | EXITED               RUNNING |  '--> STOPPING            | EXITED
 *       '-------------> INCOMING -------------------------'                           |
 *                          ^------------- the peer becomes the host ------------------'
 *
 * Only a guest's @host and @peer may run its QEMU process. A node remains @host or @peer until it
 * reports that QEMU has exited, or a recovery shows that the node has left or is powered off.
 */
#ifndef GUESTD_GUEST_LIST_H
#define GUESTD_GUEST_LIST_H

#include <libvcs.h>

#define HOSTS_MAX	VCS_GROUP_MEMBERS_MAX
#ifndef GUESTS_MAX
#define GUESTS_MAX	1024
#endif
#define NAME_SIZE	64
#define UUID_SIZE	40
#define TEXT_SIZE	320
#define RESTARTS_MAX	3
#define HEALTHY_S	600	/* guest uptime after which guest.crashes is reset */

enum guest_state : uint32_t {
	GUEST_UNASSIGNED,
	GUEST_ASSIGNED,		/* the host must define the guest from its guest file */
	/* Like GUEST_ASSIGNED, but QEMU may already be running on the host. */
	GUEST_INCOMING,
	/* In the following states, libvirt on the guest's host has the authoritative definition. */
	GUEST_STOPPED,
	GUEST_RUNNING,
	/* The guest is migrating to guest.peer. If guest.peer is 0, the migration has failed. */
	GUEST_MIGRATING,
	/* The guest is being shut down so that it can restart on another host. */
	GUEST_STOPPING,
	GUEST_STATES
};

/* Why a guest left its previous host (the node in guest.from). */
enum move_reason : uint32_t {
	/* The guest has not moved since it was discovered or last shut down. */
	MOVE_DISCOVERED,
	MOVE_HOST_FAILED,
	MOVE_HOST_LEFT,
	MOVE_MIGRATED,
	MOVE_DRAINED,
	MOVE_UNAVAILABLE,
	MOVE_START_FAILED,
	MOVE_NO_MEMORY,
	MOVE_REASONS
};

/* An entry of the guest list. @unchecked and @failed_on are bitmaps of guest_list.hosts slots. */
struct guest {
	char name[NAME_SIZE];		/* empty if the slot is free */
	char uuid[UUID_SIZE];
	char error[TEXT_SIZE];		/* last error reported by the guest's host */
	uint64_t since;			/* last state change, in seconds since the epoch */
	uint64_t unchecked;		/* hosts yet to report whether they run the guest */
	uint64_t failed_on;		/* hosts that failed to define or start the guest */
	uint32_t seq;			/* incremented when @host, @peer or @state changes */
	/* Node IDs of the guest's host and of its migration target. 0 means none. */
	uint32_t host, peer;
	enum guest_state state;
	uint32_t last_host;		/* last host on which the guest was defined, or 0 */
	/*
	 * Nonzero if the guest file is outdated because a JOB_SAVE has failed. The value is then
	 * the disks_fingerprint() of the definition that could not be written.
	 */
	uint32_t unsaved;
	enum move_reason reason;
	uint32_t from;
	uint32_t prefer;
	uint32_t memory_mib;
	uint32_t crashes;
	uint8_t want_running;
	uint8_t reserved;		/* the guest's memory is reserved on @host */
	/* @host has permission to start QEMU, but has not yet reported that QEMU is running. */
	uint8_t starting;
	uint8_t interrupted;		/* @last_host failed while the guest was GUEST_RUNNING */
	uint16_t opaque;		/* set by 1.0.0-rc1, which must get the value back */
	/* The guest is being removed, so @host must erase the guest file. */
	uint8_t removed;
};

struct host {
	uint32_t nodeid;		/* 0 if the slot is free */
	uint32_t capacity_mib;		/* total memory available to managed guests */
	uint16_t draining;
	uint16_t storage_failed;	/* a GFS2 filesystem has withdrawn or lost its device */
	char unavailable[TEXT_SIZE];	/* why the host accepts no guests, or empty */
};

struct guest_list {
	uint32_t removals;		/* number of guests removed so far; detects stale scans */
	uint32_t nr_guests;		/* high-water mark of the used slots in @guests */
	struct host hosts[HOSTS_MAX];
	struct guest guests[GUESTS_MAX];

	/* The remaining fields are derived, so that a message need not visit every guest. */
	uint32_t nr_names;
	uint16_t by_name[GUESTS_MAX];	/* the used slots of @guests, sorted by name */
	int64_t free_mib[HOSTS_MAX];	/* of each slot of @hosts; negative if overcommitted */
	uint32_t nr_unplaced;		/* guests that could start, but fit on no host */
};

/* The slots of guest_list.guests from @first up to, but not including, @end. */
struct slots {
	uint32_t first, end;
};

/* These define their pointer, which is const if @list is. */
#define for_each_guest(guest, list) \
	for (auto guest = (list)->guests; guest < (list)->guests + (list)->nr_guests; guest++) \
		if (*guest->name)

#define for_each_host(host, list) \
	for (auto host = (list)->hosts; host < (list)->hosts + HOSTS_MAX; host++) \
		if (host->nodeid)

/* The state of a domain in the local libvirt. */
enum domain_state {
	DOMAIN_ABSENT,
	DOMAIN_SHUT_DOWN,	/* shut down deliberately */
	DOMAIN_MIGRATED,
	DOMAIN_CRASHED,
	DOMAIN_TRANSITION,	/* starting up, or paused for a migration */
	DOMAIN_RUNNING,
};

enum guest_msg_kind {
	/* GMSG_SYNC_*: the oldest member sends these to copy the guest list in a recovery. */
	GMSG_SYNC_HOST,		/* @number is the index in guest_list.hosts */
	GMSG_SYNC_GUEST,	/* @number is the index in guest_list.guests */
	GMSG_SYNC_END,		/* @number is the sender's value of guest_list.removals */

	GMSG_HOST_STATUS,	/* @host is the sender's current status */
	/*
	 * The sender found a guest file. @number is the value that guest_list.removals had at the
	 * start of the scan.
	 */
	GMSG_DISCOVERED,
	GMSG_PREFER,
	GMSG_REMOVE,
	GMSG_START,	/* libvirt requests permission to start the guest */
	/* The sender is running the guest, or is about to receive it by migration. */
	GMSG_CLAIM,

	/* The messages below report libvirt's state. They are ignored if guest.seq is stale. */
	GMSG_RELEASE,	/* the sender, which is not guest.host, is not running the guest */
	GMSG_DEFINED,
	GMSG_RUNNING,
	GMSG_UPDATE,	/* updates guest.memory_mib, .error and .unsaved */
	GMSG_STOPPING,
	GMSG_EXITED,	/* @number is an enum domain_state */
	GMSG_FAILED,
	GMSG_ERASED,	/* the guest file has been erased */
	GMSG_KINDS
};

/* message.c defines the encoding. */
struct guest_msg {
	uint32_t kind;
	/*
	 * The sender's sequence number for this message. In a GMSG_SYNC_* message, this field holds
	 * the sequence number of the recovery instead.
	 */
	uint64_t tag;
	uint64_t time;	/* seconds since the epoch */
	uint64_t number;
	union {
		struct guest guest;
		struct host host;
	};
};

/* A guest name must also be usable as a file name. */
bool guest_name_is_valid(const char *name);

/* Computes guest_list.by_name, for a list whose guests were not added by messages. */
void guest_list_index_names(struct guest_list *list);

/* If the guest or host is not in @list, the lookups return NULL and host_bit() returns 0. */
struct guest *guest_lookup(const struct guest_list *list, const char *name);
struct host *host_lookup(const struct guest_list *list, uint32_t nodeid);
uint64_t host_bit(const struct guest_list *list, uint32_t nodeid);
unsigned int count_available_hosts(const struct guest_list *list);

bool guest_should_run(const struct guest *guest);
void guest_set_state(struct guest *guest, uint32_t host, enum guest_state state, uint64_t time);

/* These return true if GMSG_START or GMSG_CLAIM, respectively, would be accepted from @nodeid. */
bool guest_may_start(const struct guest *guest, uint32_t nodeid);
bool node_may_run_or_receive_guest(const struct guest *guest, uint32_t nodeid);

/* Applies @msg from @nodeid. Returns false and changes nothing if @msg is stale or not allowed. */
bool guest_list_apply_msg(struct guest_list *list, uint32_t nodeid, const struct guest_msg *msg);
/* Removes a host and unassigns its guests. @reason is MOVE_HOST_FAILED or MOVE_HOST_LEFT. */
void guest_list_remove_host(struct guest_list *list, uint32_t nodeid, enum move_reason reason,
			    uint64_t time);
void guest_list_add_host(struct guest_list *list, uint32_t nodeid);

/* schedule.c */

/* Returns the best host outside @excluded that has enough memory for @guest, or 0. */
uint32_t guest_pick_host(const struct guest_list *list, const struct guest *guest,
			 uint64_t excluded);
/* Assigns a host to each guest that is not running. Call after every change to @list. */
void schedule_guests(struct guest_list *list, uint64_t time);
/*
 * Has the effect of guest_list_apply_msg() and schedule_guests(), but usually visits only the guest
 * that @msg names. Sets @visited to the slots that may have changed.
 */
bool guest_list_apply_and_schedule(struct guest_list *list, uint32_t nodeid,
				   const struct guest_msg *msg, struct slots *visited);

/*
 * recovery.c: the oldest member sends the guest list to the joining members, including restarted
 * daemons. If all members are new, the list starts empty. A recovery can be aborted, so existing
 * members change their list only when the recovery finishes.
 */

struct nodeids {
	size_t nr;
	uint32_t ids[2 * HOSTS_MAX];
};

struct recovery {
	/* Sequence number of the recovery, or 0 if no recovery is in progress. */
	uint64_t number;
	uint64_t time;
	bool needs_sync;	/* this member is joining and receives the guest list */
	bool sending;		/* this member has messages left to send */
	/* Index of the next slot to send. The host slots come first, then the guest slots. */
	unsigned int slot;
	struct nodeids members, left, failed;
};

void recovery_start(struct recovery *rec, struct guest_list *list,
		    const struct vcs_change *change);
/* Builds the next GMSG_SYNC_* message. After the send, call recovery_advance_sync(). */
void recovery_build_next_msg(struct recovery *rec, const struct guest_list *list,
			     struct guest_msg *msg);
void recovery_advance_sync(struct recovery *rec, const struct guest_msg *msg);
/* Handles a GMSG_SYNC_* message. Returns true once the whole guest list has been received. */
bool recovery_receive_sync_msg(struct recovery *rec, struct guest_list *list,
			       const struct guest_msg *msg);
void recovery_finish(struct recovery *rec, struct guest_list *list);

#endif
