/* SPDX-License-Identifier: GPL-2.0-only */
/* Conversion of the nodelist between the state machine, the engine and the core. */
#ifndef _CMAN_NODELIST_H
#define _CMAN_NODELIST_H

#include "engine.h"

/* Update addresses and keys from the state machine's nodelist. Called after each event. */
void cman_engine_apply_nodelist_locked(struct cman_engine *engine);
/* Mark the current nodelist as the version that user space has to store. */
void cman_engine_request_nodelist_store_locked(struct cman_engine *engine);

void cman_engine_get_nodelist(struct cman_engine *engine, struct vcs_nodelist *nodelist);
/* Convert @nodelist into engine->proposed. Errors are as for vcs_nodelist_ops.set. */
int cman_engine_build_proposed_nodelist(struct cman_engine *engine,
					const struct vcs_nodelist *nodelist);
/* Decode a blob from cman_engine_get_nodelist(). Returns false if the blob is corrupt. */
bool cman_nodelist_blob_decode(struct cman_nodelist *nodes, const u8 *blob, size_t len);

#endif /* _CMAN_NODELIST_H */
