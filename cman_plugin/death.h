/* SPDX-License-Identifier: GPL-2.0-only */
/* What the engines do when the kernel panics, reboots or powers off. */
#ifndef _CMAN_DEATH_H
#define _CMAN_DEATH_H

#include <linux/types.h>

struct cman_engine;

/* Set for good when the kernel begins to end. Read without a lock. */
extern bool cman_host_is_dying;

int cman_death_init(void);
void cman_death_exit(void);

/* Start and stop announcing the death of @engine's incarnation. Both functions may sleep. */
void cman_death_add_engine(struct cman_engine *engine);
void cman_death_del_engine(struct cman_engine *engine);

#endif /* _CMAN_DEATH_H */
