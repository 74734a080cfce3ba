// SPDX-License-Identifier: GPL-2.0-only
/* Lock accounting */
#include <search.h>
#include <stdlib.h>
#include "proc.h"
#include "owners.h"

static int account_compare(const void *a, const void *b)
{
	const struct account *one = a, *other = b;

	return (one->id > other->id) - (one->id < other->id);
}

static struct account *account_find(void *const *root, __u64 id)
{
	const struct account key = { .id = id };
	struct account **found = tfind(&key, root, account_compare);

	return found ? *found : NULL;
}

static struct account *account_find_or_add(void **root, __u64 id)
{
	struct account *account = account_find(root, id);

	if (account)
		return account;
	account = calloc(1, sizeof(*account));
	if (!account)
		return NULL;
	account->id = id;
	if (tsearch(account, root, account_compare))
		return account;
	free(account);
	return NULL;
}

static void account_adjust(void **root, struct account *account, ssize_t delta)
{
	account->nr += delta;
	if (account->nr)
		return;
	tdelete(account, root, account_compare);
	free(account);
}

bool accounts_charge(struct accounts *accounts, const struct dlm_plock_info *request, ssize_t delta)
{
	struct account *owner;

	if (!delta)
		return true;
	owner = account_find_or_add(&accounts->owners, request->owner);
	if (owner && !owner->user)
		owner->user = account_find_or_add(&accounts->users, proc_get_uid(request->pid));
	if (!owner || !owner->user)
		return false;
	account_adjust(&accounts->users, owner->user, delta);
	account_adjust(&accounts->owners, owner, delta);
	return true;
}

struct account *accounts_find_owner(const struct accounts *accounts,
				    const struct dlm_plock_info *request)
{
	return account_find(&accounts->owners, request->owner);
}

void accounts_clear(struct accounts *accounts)
{
	tdestroy(accounts->owners, free);
	tdestroy(accounts->users, free);
	*accounts = (struct accounts){ 0 };
}
