/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * One daemon without its descriptors. The functions below note what has happened, and node_run()
 * acts on it by the functions of outside.h. None of them waits. The model in tests/model runs
 * several nodes in one process.
 */
#ifndef GUESTD_NODE_H
#define GUESTD_NODE_H

#include "reconcile.h"

#define JOBS_MAX	16	/* libvirtd has 20 workers */
#define ASKS_MAX	64

struct job {
	enum job_kind kind;
	struct guest guest;
	uint32_t target;		/* JOB_MIGRATE, JOB_CHECK_MIGRATION */
	uint32_t place;			/* of the guest in the table */
	bool storage_failed;		/* JOB_LOOK: as the last survey has found */

	/* Results. */
	char trouble[TEXT_SIZE];	/* "": it has succeeded */
	struct look look;		/* JOB_LOOK */
	struct survey {
		uint32_t room_mib;
		uint32_t nr_members;	/* of the cluster */
		bool storage_failed;
		bool has_unknown_qemu;	/* a guest runs here that is not among the files */
		char left_out[TEXT_SIZE];	/* a file that cannot be read, or "" */
		size_t nr_files;
		struct guest *files;	/* the node frees them */
	} survey;
};

/* One for each place in the table. */
struct local {
	struct guest known;	/* the entry when it was last compared */
	struct facts facts;
	bool fresh;		/* nothing has happened since the last look began */
	bool works;		/* a job runs */
	uint64_t tag;		/* of a word on its way, or 0 */
	uint64_t again_ms;	/* when to look again, and to forget failures; 0: never */
	uint64_t turn_ms;	/* when its turn began */
	uint64_t comes_ms;	/* until then a start is that of a migration */
};

/* Somebody waits for the table to take a word. */
struct ask {
	int id;			/* 0: the place is free */
	uint64_t tag;
	uint64_t end_ms;
	struct word word;
};

struct node {
	struct self self;
	uint64_t now_ms, time;
	uint64_t begin_ms;
	uint64_t migrates_ms;		/* until then a drain waits for its migration */
	uint64_t tag, heard_tag;	/* of the last word that was sent, and that came back */
	uint64_t room_tag;		/* of the last WORD_ROOM */
	bool has_table;
	bool is_stopped;		/* between a stop and a finish */
	bool is_blocked;		/* the group takes no word now */
	unsigned int nr_jobs;
	struct round round;

	char libvirt[TEXT_SIZE];	/* why libvirt cannot be trusted with guests, or "" */
	char surveyed[TEXT_SIZE];	/* why the last survey has failed, or "" */
	struct survey survey;		/* the files that are yet to be told */
	uint32_t survey_removals;
	uint64_t survey_ms;		/* when the next one is due */
	bool surveys;			/* one runs */
	bool is_settled;		/* it no longer waits for the daemons of other nodes */
	bool knows_all_guests;		/* the files of a complete survey have been told */
	bool says_room;
	bool has_room;			/* a survey has ended */

	struct ask asks[ASKS_MAX];
	struct local locals[GUESTS_MAX];
	struct table table;
};

/* @node is zeroed. Its words get the tags after @tag, which no daemon before has used. */
void node_begin(struct node *node, uint64_t tag, uint64_t now_ms);
/* After everything that happens. Returns in how many ms it wants to run again. */
int node_run(struct node *node, uint64_t now_ms, uint64_t time);

/* Of the group. */
void node_stop(struct node *node);
void node_start(struct node *node, const struct vcs_group_change *change);
void node_finish(struct node *node);
/* False: it cannot be read. */
bool node_hear(struct node *node, uint32_t nodeid, const void *data, size_t len);

/* A job of outside_work() has ended. */
void node_worked(struct node *node, const struct job *job);
/* Something has happened to this guest in libvirt; NULL: to any of them. */
void node_notice(struct node *node, const char *name);
void node_libvirt(struct node *node, const char *trouble);
/* A person has added a guest. */
void node_added(struct node *node);

/* Begins a drain, or retries its failed migrations. @forced is as in struct self. */
void node_drain(struct node *node, bool forced);
/* The name of a guest that keeps this node; "": something else does; NULL: it may leave. */
const char *node_kept_by(const struct node *node);

struct local *node_local(struct node *node, const struct guest *guest);

/*
 * Questions that the table decides: those of libvirt's hook, and those of people. Each becomes a
 * word, and gets its outside_answer() when that word has come back.
 */

/* @id: not 0. @kind: WORD_STARTS, WORD_REMOVE, or WORD_PREFER with @prefer. */
void ask_begin(struct node *node, int id, enum word_kind kind, const char *name, uint32_t prefer);
/* The next start of this guest is that of an incoming migration. Returns the verdict on it. */
enum verdict ask_expect(struct node *node, const char *name);

/* What a node needs of the world. The daemon has these functions, and the model has its own. */

enum verdict {
	VERDICT_YES,
	VERDICT_NO,
	VERDICT_UNKNOWN,	/* the table has no such guest */
};

/* As vcs_group_send() and vcs_group_done(). */
int outside_send(struct node *node, uint64_t round, const struct word *word);
void outside_done(struct node *node, uint64_t round);
/* Copies the job. node_worked() follows later, unless this returns false. */
bool outside_work(struct node *node, const struct job *job);
/* To an ask of ask.h. @text says why not. */
void outside_answer(struct node *node, int id, enum verdict verdict, const char *text);
/* An entry of the table has changed. One of the two may be a free place. */
void outside_changed(struct node *node, const struct guest *before, const struct guest *guest);

#endif
