/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * POSIX locks on the files of one filesystem, and who waits for one. The same requests in the same
 * order make the same table. Pure but for the memory.
 */
#ifndef DLMD_PLOCK_H
#define DLMD_PLOCK_H

#include <linux/dlm_plock.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Since Linux 6.6: a request that waits is withdrawn. */
#define PLOCK_CANCEL	4

/*
 * Requests are as the kernel makes them, with the nodeid of the node that asks. An owner of locks
 * is known by that and info.owner.
 */
struct plock_table {
	void *files;		/* of tsearch(), by number */
	size_t nr_held;
	/*
	 * What became of a request, as the kernel wants it: 0 or a negative errno; 1 to a question
	 * whether there is a lock in the way, which is @other. -ECANCELED: it waited, and was
	 * withdrawn by another request, which is answered after it.
	 */
	void (*complete)(const struct dlm_plock_info *request, int rv,
			 const struct dlm_plock_info *other, void *arg);
	void *arg;
};

/* False: no memory, and the table is no longer that of the others. */
bool plock_table_apply(struct plock_table *table, const struct dlm_plock_info *request);
/* It was granted, by a table that knew more than this one. False: no memory. */
bool plock_table_insert(struct plock_table *table, const struct dlm_plock_info *request);
/* The owner of @range holds nothing there any longer. False: no memory. */
bool plock_table_release(struct plock_table *table, const struct dlm_plock_info *range);
/* One of the locks that the owner of @range holds there; NULL: none. */
const struct dlm_plock_info *plock_table_find_owned(const struct plock_table *table,
						    const struct dlm_plock_info *range);
/* The locks that are held: as requests, they are granted at once. */
void plock_table_for_each(const struct plock_table *table,
			  void (*fn)(const struct dlm_plock_info *request, void *arg),
			  void *arg);
/* What waits, and one of the locks in its way. */
void plock_table_for_each_waiter(const struct plock_table *table,
				 void (*fn)(const struct dlm_plock_info *request,
					    const struct dlm_plock_info *lock, void *arg),
				 void *arg);
void plock_table_clear(struct plock_table *table);

#endif
