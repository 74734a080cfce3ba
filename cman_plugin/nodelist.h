/* SPDX-License-Identifier: GPL-2.0-only */
/* The state machine's table of nodes, for the rest of the module and for user space. */
#ifndef _CMAN_NODELIST_H
#define _CMAN_NODELIST_H

#include "engine.h"

/* After each event: addresses and keys are those of the table. */
void cman_engine_apply_nodelist_locked(struct cman_engine *engine);
/* The table of now is one to be stored. */
void cman_engine_request_store_locked(struct cman_engine *engine);

/* Process context. */
void cman_engine_get_nodelist(struct cman_engine *engine, struct vcs_nodelist *nodelist);
/* Into engine->wanted: 0, or an error of vcs_provider_ops.set_table. */
int cman_engine_prepare_nodelist(struct cman_engine *engine, const struct vcs_nodelist *nodelist);
/* The image that cman_engine_get_nodelist() gave. False: it is damaged. */
bool cman_blob_decode(struct cman_nodelist *nodes, const u8 *blob, size_t len);

#endif /* _CMAN_NODELIST_H */
