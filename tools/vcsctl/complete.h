/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_COMPLETE_H
#define VCSCTL_COMPLETE_H

#include <jansson.h>
#include "conf.h"

bool complete_before(const struct conf *conf);
void complete_note(const struct conf *conf, const json_t *cluster);

#endif
