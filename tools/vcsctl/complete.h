/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_COMPLETE_H
#define VCSCTL_COMPLETE_H

#include <jansson.h>
#include "conf.h"

bool bootstrap_is_complete(const struct conf *conf);
void bootstrap_record(const struct conf *conf, const json_t *cluster);

#endif
