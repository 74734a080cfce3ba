/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The table of who runs what. Each daemon applies the same words and rounds in the same order, so
 * all have the same table. Pure.
 *
 *                place          TAKEN            STARTS          HAS, of another host
 *        WAITS --------> GIVEN -------> STOPPED <------> RUNS <------------------> MOVES
 *          |               ^                     ENDED   ^  |          RUNS          |
 *          | HAS           | ENDED                  RUNS |  '--> STOPS               | ENDED
 *          '----------> ARRIVES -------------------------'                           |
 *                          ^---------- the other host becomes the host --------------'
 *
 * Only "host" and "other" may have a QEMU of a guest. Each of them keeps that right until it says
 * that its QEMU has ended, or until a round says that it is off.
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
#define HEALTHY_S	600	/* a guest that has run so long has its crashes forgiven */

enum guest_state {
	GUEST_UNASSIGNED,	/* it has no host */
	GUEST_ASSIGNED,		/* its host has to define it from the file */
	GUEST_INCOMING,		/* the same, and a QEMU may be there already */
	GUEST_STOPPED,		/* from here on the definition in the libvirt of its host counts */
	GUEST_RUNNING,
	GUEST_MIGRATING,	/* a migration has begun; without "other" it has broken */
	GUEST_STOPPING,		/* its daemon ends it, and it stays wanted */
	GUEST_STATES
};

/* Why it is no longer on the node "from". */
enum move_reason {
	MOVE_DISCOVERED,	/* its file names that node */
	MOVE_HOST_FAILED,
	MOVE_HOST_LEFT,
	MOVE_MIGRATED,
	MOVE_DRAINED,
	MOVE_UNAVAILABLE,
	MOVE_START_FAILED,
	MOVE_NO_MEMORY,
	MOVE_REASONS
};

/* Sets of hosts have a bit for each place in table.hosts. */
struct guest {
	char name[NAME_SIZE];		/* "": the place is free */
	char uuid[UUID_SIZE];
	char error[TEXT_SIZE];		/* what went wrong last */
	uint64_t since;			/* seconds since 1970 */
	uint64_t unchecked;		/* hosts that have not yet said whether they run it */
	uint64_t failed_on;		/* hosts that could not define or start it */
	uint32_t seq;			/* counts the changes of the next three */
	uint32_t host, peer;		/* nodeids, or 0 */
	uint32_t state;
	uint32_t last_host;		/* the last host that had it defined; 0: not known */
	uint32_t unsaved;		/* the fingerprint of its disks while its file is behind */
	uint32_t reason, from;
	uint32_t prefer;
	uint32_t memory_mib;
	uint32_t crashes;
	uint8_t want_running;		/* it is to run */
	uint8_t reserved;		/* memory of its host is set aside for it */
	uint16_t removed;		/* its host has to put the file away */
};

struct host {
	uint32_t nodeid;		/* 0: the place is free */
	uint32_t capacity_mib;		/* for all listed guests together */
	uint16_t draining;
	uint16_t storage_failed;	/* a GFS2 has withdrawn there, or lost its device */
	char unavailable[TEXT_SIZE];	/* why it takes no guests; "": it does */
};

struct guest_list {
	uint32_t removals;
	uint32_t nr_guests;		/* places that have ever been used */
	struct host hosts[HOSTS_MAX];
	struct guest guests[GUESTS_MAX];
};

#define for_each_guest(guest, list) \
	for (guest = (list)->guests; guest < (list)->guests + (list)->nr_guests; guest++) \
		if (*guest->name)

#define for_each_host(host, list) \
	for (host = (list)->hosts; host < (list)->hosts + HOSTS_MAX; host++) \
		if (host->nodeid)

/* What libvirt says of a guest. */
enum domain_state {
	DOMAIN_ABSENT,
	DOMAIN_SHUT_DOWN,	/* on purpose */
	DOMAIN_MIGRATED,
	DOMAIN_CRASHED,
	DOMAIN_TRANSITION,	/* its QEMU starts, or stands still in a migration */
	DOMAIN_RUNNING,
};

enum guest_msg_kind {
	/* In a round, of the oldest member. */
	GMSG_SYNC_HOST,		/* the host in place "number" */
	GMSG_SYNC_GUEST,	/* the guest in place "number" */
	GMSG_SYNC_END,		/* that was all; "number": table.removals */

	GMSG_HOST_STATUS,	/* the sender's own struct host */
	GMSG_DISCOVERED,	/* a file; "number": table.removals before it was read */
	GMSG_PREFER,
	GMSG_REMOVE,
	GMSG_START,	/* libvirt wants to start it */
	GMSG_CLAIM,	/* a QEMU is here, or a migration wants to bring one */

	/* These follow from a look at libvirt. They are void if the turn has changed since. */
	GMSG_RELEASE,	/* no QEMU is here, and the sender is not its host */
	GMSG_DEFINED,	/* it is defined */
	GMSG_RUNNING,
	GMSG_UPDATE,	/* its memory, its trouble, and what is unsaved */
	GMSG_STOPPING,
	GMSG_EXITED,	/* "number": an enum domain_state */
	GMSG_FAILED,
	GMSG_ERASED,	/* the file is put away */
	GMSG_KINDS
};

/*
 * Another layout or rule needs another number.
 * Machines of another byte order read another one, too.
 */
#define GMSG_MAGIC	0x76677536

struct guest_msg {
	uint32_t magic;
	uint32_t kind;
	uint64_t tag;	/* the sender knows its word by it; in a round: the round */
	uint64_t time;	/* seconds since 1970 */
	uint64_t number;
	union {
		struct guest guest;
		struct host host;
	};
};

/* A name is that of a file, too. */
bool guest_name_is_valid(const char *name);
/* Only such a word may be applied. */
bool guest_msg_is_valid(const struct guest_msg *msg);

/* Each NULL, or 0, if there is none. */
struct guest *guest_lookup(const struct guest_list *list, const char *name);
struct host *host_lookup(const struct guest_list *list, uint32_t nodeid);
uint64_t host_bit(const struct guest_list *list, uint32_t nodeid);

bool guest_should_run(const struct guest *guest);
/* Would the table take a word of these two kinds now? */
bool guest_may_start(const struct guest *guest, uint32_t nodeid);
bool guest_may_claim(const struct guest *guest, uint32_t nodeid);

/* False: the word is void, and has changed nothing. */
bool guest_list_apply(struct guest_list *list, uint32_t nodeid, const struct guest_msg *msg);
/* The steps of a round. @reason: MOVE_HOST_FAILED or MOVE_HOST_LEFT. */
void guest_list_remove_host(struct guest_list *list, uint32_t nodeid, enum move_reason reason,
			    uint64_t time);
void guest_list_add_host(struct guest_list *list, uint32_t nodeid);

/* Which host gets a guest that has no QEMU. Pure. */

/* Of each place in table.hosts. People may overbook a host, so it may be negative. */
void hosts_free_memory(const struct guest_list *list, int64_t *free_mib);
/* The host with room that is best for @guest, and not in the set @excluded; 0: there is none. */
uint32_t guest_pick_host(const struct guest_list *list, const struct guest *guest,
			 uint64_t excluded);
/* After each change of the table. */
void schedule_guests(struct guest_list *list, uint64_t time);

/*
 * A round of the group. The oldest member tells the table to those that have joined. A daemon that
 * has restarted counts as one of these. If all have joined, the table is empty.
 *
 * A member that has a table changes it only when the round finishes: a round may become void.
 */

struct nodeids {
	size_t nr;
	uint32_t ids[2 * HOSTS_MAX];
};

struct recovery {
	uint64_t number;	/* 0: none is under way */
	uint64_t time;
	bool needs_sync;	/* this member needs the table */
	bool sending;		/* this member has words left to send */
	unsigned int slot;	/* of the next of them: hosts, then guests */
	struct nodeids members, left, failed;
};

void recovery_start(struct recovery *rec, struct guest_list *list,
		    const struct vcs_group_change *change);
/* The next word, while round.tells; recovery_msg_sent() when it is sent. */
void recovery_next_msg(struct recovery *rec, const struct guest_list *list, struct guest_msg *msg);
void recovery_msg_sent(struct recovery *rec, const struct guest_msg *msg);
/* True: this member is done. */
bool recovery_receive(struct recovery *rec, struct guest_list *list, const struct guest_msg *msg);
void recovery_finish(struct recovery *rec, struct guest_list *list);

#endif
