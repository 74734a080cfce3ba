/* SPDX-License-Identifier: GPL-2.0-only */
/* Online changes of the nodelist. The caller installs any nodelist that these functions return. */
#ifndef _CMAN_PROTO_RECONFIG_H
#define _CMAN_PROTO_RECONFIG_H

#include "state.h"

/* Handle a request from the administrator. The status is stored in sm->out->result. */
const struct cman_nodelist *cman_reconfig_request(struct cman_sm *sm,
						  const struct cman_nodelist *requested,
						  bool force);
/* Send our nodelist to a configured or tombstoned node whose HELLO shows an older one. */
void cman_reconfig_recv_hello(struct cman_sm *sm, u32 index, const struct cman_msg *msg);
/* Handle NODELIST or RECONFIG. The sender need not be in the local nodelist. */
enum cman_drop cman_reconfig_recv_nodelist(struct cman_sm *sm, const struct cman_msg *msg,
					   const struct cman_nodelist **adopt);
/* Return the nodelist for the next view, or NULL if no step is possible now. */
const struct cman_nodelist *cman_reconfig_next_nodelist(struct cman_sm *sm);
/* Return the members that have stored nodelist @version or a later one. */
cman_set cman_reconfig_stored_by(const struct cman_sm *sm, u64 version);
/* True if this member lacks quorum and the nodes that could restore it have another nodelist. */
bool cman_reconfig_is_outdated(const struct cman_sm *sm);

#endif /* _CMAN_PROTO_RECONFIG_H */
