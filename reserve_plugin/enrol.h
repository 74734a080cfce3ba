/* SPDX-License-Identifier: GPL-2.0-only */
/* How a path gets the key; see enrol.c. */
#ifndef RESERVE_ENROL_H
#define RESERVE_ENROL_H

#include "reserve.h"

/* One step of a path that has no key. 0; -ENODATA none is due; else it has failed. */
int reserve_enrol_relock(struct reserve_path *path);
/* A path that has the key, or the majority, may have answered a question. */
void reserve_enrol_answered(void);

#endif
