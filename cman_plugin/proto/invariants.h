/* SPDX-License-Identifier: GPL-2.0-only */
/* Consistency checks for tests. */
#ifndef _CMAN_PROTO_INVARIANTS_H
#define _CMAN_PROTO_INVARIANTS_H

#include "state.h"

/* Call after each event. Return a description of a violated invariant, or NULL. */
const char *cman_check_invariants(const struct cman_sm *sm);

#endif /* _CMAN_PROTO_INVARIANTS_H */
