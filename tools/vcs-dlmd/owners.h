/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The number of held and requested locks for each local owner and user. The kernel identifies only
 * the owner, whose locks are charged to the user that made its first request.
 */
#ifndef DLMD_OWNERS_H
#define DLMD_OWNERS_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <sys/types.h>

struct accounts {
	void *owners;	/* tsearch() trees of struct account */
	void *users;
};

struct account {
	__u64 id;		/* owner or UID */
	ssize_t nr;
	struct account *user;	/* set in an owner's account */
};

/* Add @delta to the lock count of @request's owner and its user. Returns false if out of memory. */
bool accounts_charge(struct accounts *accounts, const struct dlm_plock_info *request,
		     ssize_t delta);
struct account *accounts_find_owner(const struct accounts *accounts,
				    const struct dlm_plock_info *request);
void accounts_clear(struct accounts *accounts);

#endif
