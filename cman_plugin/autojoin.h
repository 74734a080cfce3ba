/* SPDX-License-Identifier: GPL-2.0-only */
/* Joining clusters at load time through the module parameter "join". */
#ifndef _CMAN_AUTOJOIN_H
#define _CMAN_AUTOJOIN_H

#include <linux/init.h>

/* Validate the "join" parameter, and log an error if it is invalid. */
int __init cman_autojoin_validate_param(void);
void __init cman_autojoin_start(void);
void cman_autojoin_stop(void);

#endif /* _CMAN_AUTOJOIN_H */
