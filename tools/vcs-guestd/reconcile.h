/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Decides the next job or message for one guest, without I/O. The decision depends only on the
 * guest list and the current libvirt state, so a restarted daemon can resume the work.
 */
#ifndef GUESTD_RECONCILE_H
#define GUESTD_RECONCILE_H

#include "guest_list.h"

enum job_kind {
	JOB_NONE,
	JOB_QUERY,
	JOB_DEFINE,	/* define the domain from its guest file */
	JOB_SAVE,	/* write the domain's definition to its guest file */
	JOB_ERASE,	/* erase the guest file */
	JOB_UNDEFINE,
	JOB_START,
	JOB_MIGRATE,
	JOB_SHUT_DOWN,
	JOB_DESTROY,
	JOB_SCAN,
	/* The remaining jobs are requested by clients. */
	JOB_ADD,
	JOB_CHECK_MIGRATION,
};

#define JOB_BIT(kind)	(1U << (kind))

struct domain_info {
	enum domain_state state;
	uint32_t memory_mib;
	bool disks_lost;	/* a disk is on a filesystem that has failed here */
};

/* The local, non-replicated state of a guest. */
struct local_status {
	struct domain_info info;
	/* bitmap of the jobs that were started since guest.seq last changed, and have not failed */
	unsigned int done;
	/* Bitmap of the jobs that have failed and must not be retried yet. */
	unsigned int failed;
	uint64_t migration_failed;	/* hosts to which a migration has failed */
	uint64_t age_ms;		/* time since guest.seq changed */
	/* The result of the last JOB_SAVE, which this host reports as guest.unsaved. */
	uint32_t unsaved;
	bool terminated;		/* QEMU has reported SIGTERM since its last start */
	/* The administrator has allowed a drain to shut this guest down. */
	bool may_shut_down;
	char error[TEXT_SIZE];
};

struct self {
	uint32_t nodeid;
	bool draining;
	bool forced;		/* the drain may shut down any guest that cannot migrate */
	bool migrating;		/* the drain is waiting for a migration to finish */
};

/* A job to run or a message to send. @job and @msg are both 0 if there is nothing to do. */
struct step {
	enum job_kind job;
	enum guest_msg_kind msg;
	/* The value for guest_msg.number or, for a migration job, the node ID of the target. */
	uint32_t number;
};

struct step reconcile_guest(const struct guest_list *list, const struct guest *guest,
			    const struct local_status *status, const struct self *self);
/*
 * Returns true if this host is draining and runs @guest, the guest has no host to migrate to, and
 * the drain lacks permission to shut the guest down.
 */
bool drain_is_blocked(const struct guest_list *list, const struct guest *guest,
		      const struct local_status *status, const struct self *self);

#endif
