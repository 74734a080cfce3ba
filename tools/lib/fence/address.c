// SPDX-License-Identifier: GPL-2.0-only
/*
 * The address of a machine is its plug, together with the options that select it.
 *
 * The options of the ClusterLabs agents are known, but an administrator's script may select the
 * machine with an option of any name. So this file lists the options that do not select one.
 */
#include <fnmatch.h>
#include "../../../include/vcs_fnv.h"
#include "address.h"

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
	for_each_of(pattern, other_options)
		if (!fnmatch(*pattern, option->name, 0))
			return false;
	return !option_is_password(option);
}

static const char *current_name(const char *name)
{
	return strcmp(name, "ipaddr") ? name : "ip";
}

/* The node's own options come first, and override an inherited alias. */
static const struct option_pair *find_option(const struct device *device, const char *name)
{
	for_each_option(option, device)
		if (option_names_match(current_name(option->name), current_name(name)))
			return option;
	return NULL;
}

bool device_has_own_address(const struct device *device)
{
	for_each_option(option, device)
		if (!option->shared && selects_machine(option))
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
	for_each_option(option, a) {
		const struct option_pair *ours = find_option(a, option->name);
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

	for_each_of(name, names) {
		const struct option_pair *option = find_option(device, *name);

		if (option && !option->shared)
			return !device->has_plug;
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

static bool has_all_options_of(const struct device *a, const struct device *b)
{
	for_each_option(option, b) {
		const char *value = device_get_option(a, option->name);

		if (!option_is_password(option) && (!value || strcmp(value, option->value)))
			return false;
	}
	return true;
}

bool have_same_agent_and_options(const struct device *a, const struct device *b)
{
	return !strcmp(a->agent, b->agent) && has_all_options_of(a, b) && has_all_options_of(b, a);
}

/* Hashes @text including its NUL, so that "ab","c" and "a","bc" hash differently. */
static uint64_t hash_string(uint64_t hash, const char *text)
{
	return fnv1a_64(hash, text, strlen(text) + 1);
}

uint64_t device_digest(const struct device *device)
{
	uint64_t hash = hash_string(hash_string(FNV64_BASIS, device->agent), device->plug);

	/* A new type requires a new fence test. */
	if (device->storage)
		hash = hash_string(hash, "storage");
	for_each_option(option, device)
		if (!option_is_password(option))
			hash += hash_string(hash_string(0, option->name), option->value);
	return hash;
}

uint64_t device_address_digest(const struct device *device)
{
	/* The parameters that tell the standard fence agents which host to fence. */
	static const char *const names[] = {
		"ip", "ipaddr", "ipport", "plug", "port", "switch", "target", "uuid",
	};
	uint64_t hash = hash_string(hash_string(FNV64_BASIS, device->agent), device->plug);

	for_each_of(name, names)
		hash = hash_string(hash, device_get_option(device, *name) ?: "");
	return hash;
}
