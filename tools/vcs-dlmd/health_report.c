// SPDX-License-Identifier: GPL-2.0-only
/* Derives from the members' health reports which node causes a stall, and which nodes to evict. */
#include "evict.h"
#include "health_report.h"

/* The link faults that the members report, as one bitmap of peers for each member. */
struct link_faults {
	uint64_t impaired[GROUP_NODES_MAX];	/* broken or lossy */
	uint64_t broken[GROUP_NODES_MAX];
	uint64_t expired[GROUP_NODES_MAX];
	uint64_t suspects;			/* nodes that any member suspects */
};

/* Fill @faults from the members' reports, with @own as the report of this node. */
static void link_faults_collect(struct link_faults *faults, const struct health_members *group,
				const struct health_report *own)
{
	*faults = (struct link_faults){};
	for (size_t i = 0; i < group->nr; i++) {
		const struct health_report *report = i == group->local ? own : &group->reports[i];

		faults->impaired[i] = report->broken | report->lossy;
		faults->broken[i] = report->broken;
		faults->expired[i] = report->expired;
		faults->suspects |= report->suspects;
	}
}

void health_evict_for_broken_links(const struct health_members *group)
{
	struct link_faults faults;
	uint64_t lossy = 0;

	link_faults_collect(&faults, group, &group->reports[group->local]);
	for (size_t i = 0; i < group->nr; i++)
		if (group->reports[i].lossy)
			lossy |= group->reports[i].lossy | BIT(i);
	evict_partitioned_nodes(group->links, group->nr, group->local, faults.impaired,
				faults.expired, faults.suspects, lossy);
}

void health_evict_first_deadlocked_node(const struct health_members *group)
{
	size_t i = 0;

	while (!group->reports[i].stall_expired)
		i++;
	evict_deadlocked_node(group->links, group->nr, group->local, i);
}

uint32_t health_find_link_fault_suspect(const struct health_members *group,
					const struct health_report *own)
{
	struct link_faults faults;
	uint64_t culprits = 0;

	link_faults_collect(&faults, group, own);
	if (faults.suspects)
		culprits = partition_choose_victims(faults.impaired, faults.broken, group->nr,
						    UINT64_MAX, faults.suspects);
	if (!culprits)
		culprits = faults.broken[group->local];
	for (size_t i = 0; i < group->nr && !culprits; i++)
		culprits = faults.broken[i];
	return culprits ? group->links[__builtin_ctzll(culprits)].nodeid : 0;
}

size_t health_find_worst_stall(const struct health_members *group)
{
	size_t worst = 0;

	for (size_t i = 1; i < group->nr; i++)
		if (group->reports[i].stall > group->reports[worst].stall)
			worst = i;
	return worst;
}
