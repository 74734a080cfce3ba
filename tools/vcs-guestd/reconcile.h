/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What a host does next for one guest. It follows from the table and from a fresh look at libvirt,
 * so a daemon that has just started goes on where the last one has ended. Pure.
 */
#ifndef GUESTD_RECONCILE_H
#define GUESTD_RECONCILE_H

#include "guest_list.h"

enum job_kind {
	JOB_NONE,
	JOB_QUERY,
	JOB_DEFINE,	/* from the file to libvirt */
	JOB_SAVE,	/* from libvirt to the file */
	JOB_ERASE,	/* the file */
	JOB_UNDEFINE,
	JOB_START,
	JOB_MIGRATE,
	JOB_SHUT_DOWN,
	JOB_DESTROY,
	JOB_SCAN,
	/* A client waits for these. */
	JOB_ADD,
	JOB_CHECK_MIGRATION,
};

#define JOB_BIT(kind)	(1U << (kind))

struct domain_info {
	enum domain_state state;
	uint32_t memory_mib;
	bool disks_lost;	/* one is on a filesystem that has failed on this host */
};

/* What this host knows of a guest, besides the table. */
struct local_status {
	struct domain_info info;
	unsigned int done;		/* jobs that have begun in this turn, and have not failed */
	unsigned int failed;		/* jobs that are not to be tried again yet */
	uint64_t migration_failed;	/* hosts to which it could not migrate */
	uint64_t age_ms;		/* of this turn */
	uint32_t unsaved;		/* as in struct guest */
	bool may_shut_down;		/* the administrator allows the drain to shut it down */
	char error[TEXT_SIZE];
};

struct self {
	uint32_t nodeid;
	bool draining;
	bool forced;		/* the drain may shut down any guest that cannot migrate */
	bool migrating;		/* a drain moves one guest at a time */
};

/* A job, or a word, or nothing: then both are 0. */
struct step {
	enum job_kind job;
	enum guest_msg_kind msg;
	uint32_t number;	/* of the word; the host to migrate to */
};

struct step reconcile_guest(const struct guest_list *list, const struct guest *guest,
			    const struct local_status *status, const struct self *self);
/* Does the drain need permission to shut this guest down, because it cannot migrate? */
bool drain_is_blocked(const struct guest_list *list, const struct guest *guest,
		      const struct local_status *status, const struct self *self);

#endif
