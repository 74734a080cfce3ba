/* SPDX-License-Identifier: GPL-2.0-only */
/* How a path gets the key; see enrol.c. */
#ifndef RESERVE_REGISTER_H
#define RESERVE_REGISTER_H

#include "reserve.h"

/* One step of a path that has no key. 0; -ENODATA none is due; else it has failed. */
int reserve_register_step_relock(struct reserve_path *path);
/* R5. May the path have a key that it has got after a fence? */
bool reserve_key_is_unverified_locked(const struct reserve_path *path);
/* R5. The path has the key, or has gone: the next answer of a witness ends the doubt. */
void reserve_request_verify_locked(struct reserve_path *path);
/* R5. Returns when this disk may get a new device. Without reserve_lock. */
void reserve_wait_for_verify(const char *name);
/* A path has got the key: tells the switch if that was the last disk. */
void reserve_check_unfenced_locked(struct reserve_ctx *ctx);
/* Now and then: tells the switch what is wrong, and searches for missing paths. */
void reserve_report_status_locked(struct reserve_ctx *ctx);

#endif
