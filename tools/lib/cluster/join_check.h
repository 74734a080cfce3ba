/* SPDX-License-Identifier: GPL-2.0-only */
/* Finding out, without the kernel, whether a join would refuse a configuration. */
#ifndef LIB_JOIN_CHECK_H
#define LIB_JOIN_CHECK_H

#include "conf.h"

/* Calls @report for each reason to refuse @conf, with a message that names the file and line. */
void conf_find_join_errors(const struct conf *conf, void (*report)(void *arg, const char *message),
			   void *arg);

#endif
