// SPDX-License-Identifier: GPL-2.0-only
/*
 * The address of a machine is its plug, together with the options that select it.
 *
 * The options of the ClusterLabs agents are known, but an administrator's script may select the
 * machine with an option of any name. So this file lists the options that do not select one.
 */
#include <fnmatch.h>
#include <string.h>
#include "address.h"
#include "metadata.h"

static const char *const other_options[] = {
	/* Timing */
	"*timeout", "*delay*", "*wait", "*sleep", "*retries", "retry?on", "earlyexit",
	/* Logging in */
	"user", "username", "login", "*passw*", "*_script", "identity?file", "token?file", "auth",
	"privlvl", "*sudo", "*cookie*", "email", "msi", "ram?role", "serviceaccount",
	/* The protocol */
	"snmp*", "ssh*", "secure", "insecure", "*ssl*", "*tls*", "cacert", "cipher", "lanplus",
	"inet[46]?only", "proxy*", "*version", "ribcl", "*prompt", "eol", "redfish?uri", "*page",
	"*?path", "exec", "*separator", "*filter", "limit", "*?type", "host?os",
	/* What the agent does to the machine */
	"method", "missing?as?off", "port?as?ip", "boot?option", "force", "graceful", "runon*",
	"load?on?activate", "pve?node*", "node?name", "devices", "aptpl", "readonly", "key?value",
	/* Output */
	"verbose*", "quiet", "*debug*", "logfile", "*logging", "suppress?errors", "help",
};

static bool selects_machine(const struct option_pair *option)
{
	if (option_is_password(option))
		return false;
	for (size_t i = 0; i < sizeof(other_options) / sizeof(*other_options); i++)
		if (!fnmatch(other_options[i], option->name, 0))
			return false;
	return true;
}

static const char *current_name(const char *name)
{
	return strcmp(name, "ipaddr") ? name : "ip";
}

/* The node's own options come first, and override an inherited alias. */
static const struct option_pair *find_option(const struct device *device, const char *name)
{
	for (size_t i = 0; i < device->nr_options; i++)
		if (option_names_match(current_name(device->options[i].name), current_name(name)))
			return &device->options[i];
	return NULL;
}

bool device_has_own_address(const struct device *device)
{
	for (size_t i = 0; i < device->nr_options; i++)
		if (!device->options[i].shared && selects_machine(&device->options[i]))
			return true;
	return false;
}

/* Skips what does not change the value of a number, as in the key 0x0a1 or the outlet 07. */
static const char *significant_part(const char *text)
{
	text += strspn(text, " ");
	if (!strncasecmp(text, "0x", 2))
		text += 2;
	while (text[0] == '0' && text[1] && text[1] != ',')
		text++;
	return text;
}

static bool address_is_part_of(const struct device *a, const struct device *b)
{
	for (size_t i = 0; i < a->nr_options; i++) {
		const struct option_pair *ours = find_option(a, a->options[i].name);
		const struct option_pair *theirs = find_option(b, ours->name);

		if ((!theirs ||
		     strcasecmp(significant_part(ours->value), significant_part(theirs->value))) &&
		    selects_machine(ours))
			return false;
	}
	return true;
}

/* Returns the next entry of a list of plugs, and advances @list, to NULL at its end. */
static const char *next_plug(const char **list, size_t *len)
{
	const char *plug = significant_part(*list);

	/* In a chain of PDUs, UNIT:OUTLET, the first unit is the default. */
	if (!strncmp(plug, "1:", 2))
		plug = significant_part(plug + 2);
	*len = strcspn(plug, ",");
	*list = plug[*len] ? plug + *len + 1 : NULL;
	while (*len && plug[*len - 1] == ' ')
		--*len;
	return plug;
}

static bool plugs_overlap(const char *list_a, const char *list_b)
{
	size_t len_a, len_b;

	while (list_a) {
		const char *a = next_plug(&list_a, &len_a);

		for (const char *rest = list_b; rest;) {
			const char *b = next_plug(&rest, &len_b);

			if (len_a && len_a == len_b && !strncmp(a, b, len_a))
				return true;
		}
	}
	return false;
}

/* Without one of these options, the agent may tell the nodes apart by the default plug, the ID. */
static bool needs_no_plug(const struct device *device)
{
	static const char *const names[] = {
		"ip", "ipport", "key", "systems_uri", "target", "uuid",
	};

	for (size_t i = 0; !device->has_plug && i < sizeof(names) / sizeof(*names); i++) {
		const struct option_pair *option = find_option(device, names[i]);

		if (option && !option->shared)
			return true;
	}
	return false;
}

bool devices_switch_same_machine(const struct device *a, const struct device *b)
{
	/* An IP address means the same to every agent. */
	if (!find_option(a, "ip") &&
	    (strcmp(a->agent, b->agent) || strcmp(a->name ?: "", b->name ?: "")))
		return false;
	return (plugs_overlap(a->plug, b->plug) || (needs_no_plug(a) && needs_no_plug(b))) &&
	       address_is_part_of(a, b) && address_is_part_of(b, a);
}
