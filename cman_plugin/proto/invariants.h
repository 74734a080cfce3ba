/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_INVARIANTS_H
#define _CMAN_INVARIANTS_H

#include "state.h"

/* After each event: NULL, or which rule between the sets of nodes is broken. */
const char *cman_check_invariants(const struct cman_sm *sm);

#endif /* _CMAN_INVARIANTS_H */
