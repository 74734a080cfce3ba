/* SPDX-License-Identifier: GPL-2.0-only */
/* The state machine's table of nodes, for the rest of the module and for user space. */
#ifndef _CMAN_NODELIST_H
#define _CMAN_NODELIST_H

#include "engine.h"

/* After each event: addresses and keys are those of the table. */
void cman_table_follow_locked(struct cman_engine *engine);
/* The table of now is one to be stored. */
void cman_table_due_locked(struct cman_engine *engine);

/* Process context. */
void cman_table_get(struct cman_engine *engine, struct vcs_nodelist *table);
/* Into engine->wanted: 0, or an error of vcs_provider_ops.set_table. */
int cman_table_wanted(struct cman_engine *engine, const struct vcs_nodelist *table);
/* The image that cman_table_get() gave. False: it is damaged. */
bool cman_table_read(struct cman_nodelist *nodes, const u8 *image, size_t len);

#endif /* _CMAN_NODELIST_H */
