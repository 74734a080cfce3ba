/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The POSIX locks (plocks) of one filesystem, granted and waiting. The table is deterministic: the
 * same requests in the same order give the same result. Functions that return bool fail only when
 * out of memory. After such a failure, the table no longer matches those of the other nodes.
 */
#ifndef DLMD_PLOCK_H
#define DLMD_PLOCK_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* DLM_PLOCK_OP_CANCEL, since Linux 6.6: cancel a waiting request. */
#define PLOCK_CANCEL	4

/* A lock table. Requests must have nodeid set, because (nodeid, owner) identifies a lock owner. */
struct plock_table {
	void *files;		/* tsearch() tree, by inode number */
	size_t nr_held;
	/*
	 * Called with the result of a request, in the kernel's convention: 0, a negative errno, or
	 * 1 if DLM_PLOCK_OP_GET found the conflicting lock @other. A cancelled request completes
	 * with -ECANCELED, before the request that cancelled it.
	 */
	void (*complete)(const struct dlm_plock_info *request, int rv,
			 const struct dlm_plock_info *other, void *arg);
	void *arg;
};

bool plock_table_apply(struct plock_table *table, const struct dlm_plock_info *request);
/* Insert a lock that has already been granted, without checking for conflicts. */
bool plock_table_insert(struct plock_table *table, const struct dlm_plock_info *request);
/* Remove the locks that @range's owner holds within @range, without granting waiting requests. */
bool plock_table_release(struct plock_table *table, const struct dlm_plock_info *range);
/* Return any lock that the owner of @range holds in that range, or NULL. */
const struct dlm_plock_info *plock_table_find_owned(const struct plock_table *table,
						    const struct dlm_plock_info *range);
void plock_table_walk(const struct plock_table *table,
		      void (*fn)(const struct dlm_plock_info *request, void *arg), void *arg);
/* Call @fn for each waiting request, with one of the locks that block it. */
void plock_table_walk_waiters(const struct plock_table *table,
			      void (*fn)(const struct dlm_plock_info *request,
					 const struct dlm_plock_info *lock, void *arg),
			      void *arg);
void plock_table_clear(struct plock_table *table);

#endif
