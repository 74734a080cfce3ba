/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The owners of POSIX locks on this node, and their users: how many each has, held and waited for.
 * The kernel names only the owner. An owner counts for the user of its first request.
 */
#ifndef DLMD_OWNERS_H
#define DLMD_OWNERS_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <sys/types.h>

struct accounts {
	void *owners;	/* accounts, of tsearch() */
	void *users;
};

struct account {
	__u64 id;		/* an owner, or a uid */
	ssize_t nr;
	struct account *user;	/* of an owner */
};

/* The owner of @request has @delta locks, or fewer. False: no memory. */
bool accounts_charge(struct accounts *accounts, const struct dlm_plock_info *request,
		     ssize_t delta);
/* NULL: the owner of @request has no lock, and waits for none. */
struct account *accounts_find_owner(const struct accounts *accounts,
				    const struct dlm_plock_info *request);
void accounts_clear(struct accounts *accounts);

#endif
