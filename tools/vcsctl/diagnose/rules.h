/* SPDX-License-Identifier: GPL-2.0-only */
/* For the files that define rules. */
#ifndef VCSCTL_RULES_H
#define VCSCTL_RULES_H

#include "lib/sys/table.h"
#include "vcsctl/inspect/inspect.h"
#include "diagnose.h"

#define RULE(code, ...)	void rule_##code(struct diagnosis *d, const struct snapshot *s);
#include "rules.def"
#undef RULE

#define RULE(name, ...)	{ __VA_ARGS__, .code = #name, .apply = rule_##name },

#endif
