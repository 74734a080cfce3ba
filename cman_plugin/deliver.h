/* SPDX-License-Identifier: GPL-2.0-only */
/* The work item that delivers the state machine's actions to the core. */
#ifndef _CMAN_DELIVER_H
#define _CMAN_DELIVER_H

struct work_struct;

void cman_deliver_workfn(struct work_struct *work);

#endif /* _CMAN_DELIVER_H */
