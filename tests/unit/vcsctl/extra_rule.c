// SPDX-License-Identifier: GPL-2.0-only
/* The table of rules with more rows, for the scenarios "new-finding" and "new-probe". */
#include "vcsctl/diagnose/rules.h"

static void rule_heavy_voter(struct diagnosis *d, const struct snapshot *s)
{
	for_each(node, s->nodes) {
		if (node->votes < 2)
			continue;
		report(d, WARN, node->nodeid, "has %u votes", node->votes);
		advise(d, "give it one");
	}
}

static void inspect_loudly(const struct snapshot *s)
{
	vcsctl_say(s->ctl, "probing\n");
}

static void rule_probed(struct diagnosis *d, const struct snapshot *)
{
	report(d, OK, 0, "probed");
}

const struct rule all_rules[] = {
#include "vcsctl/diagnose/rules.def"
	RULE(heavy_voter, "state", IF_JOINED)
	RULE(probed, "first", ALWAYS, inspect_loudly)
	RULE(probed, "second", ALWAYS, inspect_loudly)
	{}
};
