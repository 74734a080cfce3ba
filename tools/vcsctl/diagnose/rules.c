// SPDX-License-Identifier: GPL-2.0-only
/* The table of rules. */
#include "rules.h"

const struct rule all_rules[] = {
#include "rules.def"
	{}
};
