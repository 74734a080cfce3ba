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
	GUEST_WAITS,	/* it has no host */
	GUEST_GIVEN,	/* its host has to define it from the file */
	GUEST_ARRIVES,	/* the same, and a QEMU may be there already */
	GUEST_STOPPED,	/* from here on the definition in the libvirt of its host counts */
	GUEST_RUNS,
	GUEST_MOVES,	/* a migration has begun; without "other" it has broken */
	GUEST_STOPS,	/* its daemon ends it, and it stays wanted */
	GUEST_STATES
};

/* Why it is no longer on the node "from". */
enum guest_why {
	WHY_FOUND,	/* its file names that node */
	WHY_FAILED,
	WHY_LEFT,
	WHY_MIGRATED,
	WHY_DRAINED,
	WHY_CLOSED,
	WHY_REFUSED,
	WHY_FULL,
	WHYS
};

/* Sets of hosts have a bit for each place in table.hosts. */
struct guest {
	char name[NAME_SIZE];		/* "": the place is free */
	char uuid[UUID_SIZE];
	char trouble[TEXT_SIZE];	/* what went wrong last */
	uint64_t since;			/* seconds since 1970 */
	uint64_t unsure;		/* hosts that have not yet said whether they run it */
	uint64_t refused;		/* hosts that could not define or start it */
	uint32_t turn;			/* counts the changes of the next three */
	uint32_t host, other;		/* nodeids, or 0 */
	uint32_t state;
	uint32_t keeper;		/* the last host that had it defined; 0: not known */
	uint32_t unsaved;		/* the fingerprint of its disks while its file is behind */
	uint32_t why, from;
	uint32_t prefer;
	uint32_t memory_mib;
	uint32_t crashes;
	uint8_t wanted;			/* it is to run */
	uint8_t placed;			/* memory of its host is set aside for it */
	uint16_t removed;		/* its host has to put the file away */
};

struct host {
	uint32_t nodeid;		/* 0: the place is free */
	uint32_t room_mib;		/* for all listed guests together */
	uint16_t drains;
	uint16_t storage_failed;	/* a GFS2 has withdrawn there, or lost its device */
	char closed[TEXT_SIZE];		/* why it takes no guests; "": it does */
};

struct table {
	uint32_t removals;
	uint32_t nr_guests;		/* places that have ever been used */
	struct host hosts[HOSTS_MAX];
	struct guest guests[GUESTS_MAX];
};

#define for_each_guest(guest, table) \
	for (guest = (table)->guests; guest < (table)->guests + (table)->nr_guests; guest++) \
		if (*guest->name)

#define for_each_host(host, table) \
	for (host = (table)->hosts; host < (table)->hosts + HOSTS_MAX; host++) \
		if (host->nodeid)

/* What libvirt says of a guest. */
enum sight {
	SIGHT_ABSENT,
	SIGHT_SHUT_DOWN,	/* on purpose */
	SIGHT_MIGRATED,
	SIGHT_CRASHED,
	SIGHT_BETWEEN,		/* its QEMU starts, or stands still in a migration */
	SIGHT_RUNNING,
};

enum word_kind {
	/* In a round, of the oldest member. */
	WORD_HOST,	/* the host in place "number" */
	WORD_GUEST,	/* the guest in place "number" */
	WORD_END,	/* that was all; "number": table.removals */

	WORD_ROOM,	/* the sender's own struct host */
	WORD_FOUND,	/* a file; "number": table.removals before it was read */
	WORD_PREFER,
	WORD_REMOVE,
	WORD_STARTS,	/* libvirt wants to start it */
	WORD_HAS,	/* a QEMU is here, or a migration wants to bring one */

	/* These follow from a look at libvirt. They are void if the turn has changed since. */
	WORD_GONE,	/* no QEMU is here, and the sender is not its host */
	WORD_TAKEN,	/* it is defined */
	WORD_RUNS,
	WORD_SEEN,	/* its memory, its trouble, and what is unsaved */
	WORD_STOPS,
	WORD_ENDED,	/* "number": an enum sight */
	WORD_REFUSE,
	WORD_FORGET,	/* the file is put away */
	WORD_KINDS
};

/*
 * Another layout or rule needs another number.
 * Machines of another byte order read another one, too.
 */
#define WORD_MAGIC	0x76677536

struct word {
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
bool name_is_valid(const char *name);
/* Only such a word may be applied. */
bool word_is_valid(const struct word *word);

/* Each NULL, or 0, if there is none. */
struct guest *table_guest(const struct table *table, const char *name);
struct host *table_host(const struct table *table, uint32_t nodeid);
uint64_t table_bit(const struct table *table, uint32_t nodeid);

bool guest_should_run(const struct guest *guest);
/* Would the table take a word of these two kinds now? */
bool guest_may_start(const struct guest *guest, uint32_t nodeid);
bool guest_may_come(const struct guest *guest, uint32_t nodeid);

/* False: the word is void, and has changed nothing. */
bool table_apply(struct table *table, uint32_t nodeid, const struct word *word);
/* The steps of a round. @why: WHY_FAILED or WHY_LEFT. */
void table_depart(struct table *table, uint32_t nodeid, enum guest_why why, uint64_t time);
void table_admit(struct table *table, uint32_t nodeid);

/* Which host gets a guest that has no QEMU. Pure. */

/* Of each place in table.hosts. People may overbook a host, so it may be negative. */
void place_free(const struct table *table, int64_t *free_mib);
/* The host with room that is best for @guest, and not in the set @out; 0: there is none. */
uint32_t place_pick(const struct table *table, const struct guest *guest, uint64_t out);
/* After each change of the table. */
void place_all(struct table *table, uint64_t time);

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

struct round {
	uint64_t number;	/* 0: none is under way */
	uint64_t time;
	bool listens;		/* this member needs the table */
	bool tells;		/* this member has words left to send */
	unsigned int place;	/* of the next of them: hosts, then guests */
	struct nodeids members, left, failed;
};

void round_start(struct round *round, struct table *table, const struct vcs_group_change *change);
/* The next word, while round.tells; round_told() when it is sent. */
void round_word(struct round *round, const struct table *table, struct word *word);
void round_told(struct round *round, const struct word *word);
/* True: this member is done. */
bool round_hear(struct round *round, struct table *table, const struct word *word);
void round_finish(struct round *round, struct table *table);

#endif
