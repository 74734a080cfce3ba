/* SPDX-License-Identifier: GPL-2.0-only */
/* The ordered work that tells the core what the state machine has decided. */
#ifndef _CMAN_UPCALL_H
#define _CMAN_UPCALL_H

struct work_struct;

void cman_upcalls_run(struct work_struct *work);

#endif /* _CMAN_UPCALL_H */
