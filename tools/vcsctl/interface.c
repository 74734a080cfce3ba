// SPDX-License-Identifier: GPL-2.0-only
/* Examines stacked network interfaces and bonds through /sys/class/net. */
#include "../../cman_plugin/proto/profile.h"
#include "lib/sys/array.h"
#include "lib/sys/file.h"
#include "lib/sys/virtual_host.h"
#include "interface.h"

#define NET_DIR		"/sys/class/net"
#define STACK_MAX	256

/* LACP takes a port out of the bond after three missed LACPDUs. */
#define LACP_FAST_MS	3000
#define LACP_SLOW_MS	90000
#define LACP_REMEDY	"run \"vcsctl cluster set failure_timeout=4000\""

/* A network interface and its lower devices, such as a VLAN, its bond and the bond's ports. */
struct stack {
	size_t nr;
	char names[STACK_MAX][IF_NAMESIZE];
};

static void collect_lower_interfaces(struct stack *stack, const char *top)
{
	snprintf(stack->names[0], IF_NAMESIZE, "%s", top);
	stack->nr = 1;
	for (size_t i = 0; i < stack->nr; i++)
		for_each_file(lower, NET_DIR "/%s/lower_*", stack->names[i])
			if (stack->nr < STACK_MAX)
				snprintf(stack->names[stack->nr++], IF_NAMESIZE, "%s",
					 basename(lower) + strlen("lower_"));
}

bool interfaces_overlap(const char *a, const char *b, char common[IF_NAMESIZE])
{
	struct stack first, second;

	collect_lower_interfaces(&first, a);
	collect_lower_interfaces(&second, b);
	for_each_in(name, first.names, first.nr)
		for_each_in(other, second.names, second.nr)
			if (!strcmp(*name, *other))
				return strcpy(common, *name);
	return false;
}

/*
 * Read a bonding setting from sysfs. Returns false if @name is not a bond. sysfs prints a symbolic
 * value together with its number, as in "802.3ad 4".
 */
static bool bond_read_setting(char value[32], const char *name, const char *setting)
{
	return file_read_line(value, 32, NET_DIR "/%s/bonding/%s", name, setting);
}

static uint32_t bond_read_u32(const char *name, const char *setting)
{
	char value[32];

	bond_read_setting(value, name, setting);
	return strtoul(value, NULL, 10);
}

/* Returns the worst-case failover time of bond @name. Sets @remedy to advice on shortening it. */
static uint32_t bond_failover_ms(const char *name, const char *mode, const char **remedy)
{
	uint32_t arp_interval = bond_read_u32(name, "arp_interval");
	uint32_t miimon = bond_read_u32(name, "miimon");
	char rate[32];

	if (!strncmp(mode, "802.3ad", strlen("802.3ad"))) {
		bond_read_setting(rate, name, "lacp_rate");
		if (!strncmp(rate, "fast", strlen("fast"))) {
			*remedy = LACP_REMEDY;
			return LACP_FAST_MS;
		}
		*remedy = "set lacp_rate=fast on the bond, and " LACP_REMEDY;
		return LACP_SLOW_MS;
	}
	if (arp_interval) {
		*remedy = "set arp_interval=100 on the bond";
		return ((bond_read_u32(name, "arp_missed_max") ?: 2) + 1) * arp_interval;
	}
	*remedy = "set miimon=100 and downdelay=0 on the bond";
	return miimon ? miimon + bond_read_u32(name, "downdelay") : UINT32_MAX;
}

bool bond_failover_is_too_slow(const char *interface, uint32_t timeout_ms,
			       char advice[BOND_ADVICE_MAX])
{
	char mode[32], needs[48] = "never fails over";
	const char *remedy;
	struct stack stack;
	uint32_t ms;

	collect_lower_interfaces(&stack, interface);
	for (size_t i = 0; i < stack.nr; i++) {
		if (!bond_read_setting(mode, stack.names[i], "mode"))
			continue;
		ms = bond_failover_ms(stack.names[i], mode, &remedy);
		if (ms < timeout_ms)
			continue;
		if (ms != UINT32_MAX)
			snprintf(needs, sizeof(needs), "can take %g s to fail over", ms / 1000.0);
		snprintf(advice, BOND_ADVICE_MAX,
			 "%.*s %s, but a node is fenced after %g s without heartbeats. Add a second link with \"vcsctl link add\", or %s",
			 IF_NAMESIZE, stack.names[i], needs, timeout_ms / 1000.0, remedy);
		return true;
	}
	return false;
}

uint32_t default_failure_timeout_ms(void)
{
	const struct cman_profile *profile = cman_profiles;
	char type[32];

	if (host_is_virtual(type, sizeof(type)))
		while (strcmp(profile->name, "virtual"))
			profile++;
	return profile->heartbeat_ms * profile->dead;
}
