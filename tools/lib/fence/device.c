// SPDX-License-Identifier: GPL-2.0-only
/*
 * Decides what a fence agent is told, and what its success means (safety.rst, S3).
 *
 * The ClusterLabs agents ignore an option that they do not know, let the last of two aliases win,
 * take a boolean of "0" as set, and do not all handle a list of plugs. Each of these can switch off
 * the wrong machine, so an agent only gets input that has one possible meaning.
 */
#include <fnmatch.h>
#include <inttypes.h>
#include <stdarg.h>
#include <sys/param.h>
#include "lib/sys/text.h"
#include "agent.h"
#include "device.h"
#include "keys.h"

#define FENCES_NOTHING		"does not stop a node: use a power or storage agent"
#define GUEST_NAME_CHARACTERS \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+:@"
/* The time that an agent gets to start and to log in, on top of its own limits. */
#define STARTUP_S		20

/* What the metadata of an agent does not reveal. */
static const struct exception {
	const char *agent;	/* a shell pattern */
	const char *refusal;
	const char *option;	/* if set, @refusal applies only with this boolean option */
	bool is_heuristic, needs_crash, uses_keys;
	bool takes_plug;	/* although the agent has the option port_as_ip */
	bool plug_is_optional;
	bool runs_virsh, off_is_ambiguous;
} exceptions[] = {
	{ "fence_sbd", .refusal =
	  "reports success even if no sbd daemon runs on the node: use a power or storage agent" },
	{ "fence_dummy", .refusal = FENCES_NOTHING },
	{ "fence_compute", .refusal = FENCES_NOTHING },
	{ "fence_evacuate", .refusal = FENCES_NOTHING },
	{ "fence_crosslink", .refusal =
	  "takes a node that does not answer a ping for off: use a power or storage agent" },
	{ "fence_azure_arm", .option = "network_fencing",
	  .refusal = "leaves the node running with network_fencing: delete that option" },
	{ "fence_skalar", .option = "graceful",
	  .refusal = "cannot stop a hung node with graceful: delete that option" },
	{ "fence_heuristics_*", .is_heuristic = true },
	{ "fence_kdump", .needs_crash = true },
	{ "fence_scsi", .uses_keys = true },
	{ "fence_mpath", .refusal =
	  "relies on multipathd, which can undo a fence: use fence_scsi on the same disks" },
	{ "fence_powerman", .takes_plug = true },
	{ "fence_vmware", .takes_plug = true },
	{ "fence_drac5", .plug_is_optional = true },
	{ "fence_openstack", .plug_is_optional = true },
	{ "fence_virsh", .runs_virsh = true },
	{ "fence_lpar", .off_is_ambiguous = true },
};

static const char *agent_name(const struct fence_device *device)
{
	return device->metadata->name ?: basename(device->input.agent);
}

/* A link to an agent reports the name of the link, so the name of the file counts as well. */
static const struct exception *find_exception(const struct fence_device *device)
{
	static const struct exception none;
	autofree char *file = realpath(device->input.agent, NULL);

	for_each_of(exception, exceptions)
		if (!fnmatch(exception->agent, agent_name(device), 0) ||
		    (file && !fnmatch(exception->agent, basename(file), 0)))
			return exception;
	return &none;
}

[[gnu::format(printf, 2, 3)]]
static void refuse(struct fence_device *device, const char *fmt, ...)
{
	va_list ap;
	int len;

	if (*device->error)
		return;
	len = snprintf(device->error, sizeof(device->error), "%.40s ", agent_name(device));
	va_start(ap, fmt);
	vsnprintf(device->error + len, sizeof(device->error) - len, fmt, ap);
	va_end(ap);
}

/* Returns 1 or 0 for the words that the agents accept, and otherwise -1. */
static int parse_boolean(const char *value)
{
	static const char *const words[] = { "0", "1", "no", "yes", "off", "on", "false", "true" };

	for_each_of(word, words)
		if (value && !strcasecmp(value, *word))
			return (word - words) % 2;
	return -1;
}

bool device_treats_missing_as_off(const struct device *conf)
{
	for_each_option(option, conf)
		if (option_names_match(option->name, "missing_as_off"))
			return parse_boolean(option->value) == 1;
	return false;
}

/* @conf lists the node's own options before the inherited ones, so the first alias wins. */
static void add_option(struct fence_device *device, const struct device *conf, size_t i)
{
	struct option_pair option = conf->options[i];
	const struct agent_parameter *parameter = agent_find_parameter(device->metadata,
								       option.name);

	/* A verbose agent logs its command lines and dialogs, passwords included. */
	if (!strcmp(option.name, "verbose") || option_names_match(option.name, "verbose_level"))
		return;
	if (!parameter && device->metadata->name && option.for_other_agent)
		return;
	if (!strncmp(option.name, "pcmk_", 5))
		refuse(device, "ignores Pacemaker's %s: see vcs-fence.conf(5) for its equivalent",
		       ini_file_safe_name(option.name));
	else if (!parameter && device->metadata->name)
		refuse(device, "has no option \"%s\": see its manual page",
		       ini_file_safe_name(option.name));
	for (size_t j = 0; parameter && j < i; j++) {
		if (agent_find_parameter(device->metadata, conf->options[j].name) != parameter)
			continue;
		if (conf->options[j].inherited == option.inherited)
			refuse(device, "takes %s and %s as the same option: delete one",
			       conf->options[j].name, option.name);
		return;
	}
	if (parameter && parameter->is_boolean) {
		if (parse_boolean(option.value) < 0)
			refuse(device, "expects 0 or 1 for the option %s", option.name);
		if (!parse_boolean(option.value) && parse_boolean(parameter->fallback) != 1)
			return;
	}
	if (parameter)
		option.name = parameter->name;
	device->input.options[device->input.nr_options++] = option;
}

static const char *option_or_default(const struct fence_device *device, const char *name)
{
	const struct agent_parameter *parameter = agent_find_parameter(device->metadata, name);

	return device_get_option(&device->input, name) ?: parameter ? parameter->fallback : NULL;
}

static uint32_t option_seconds(const struct fence_device *device, const char *name)
{
	uint32_t seconds;

	return text_parse_u32(option_or_default(device, name) ?: "", 0, 3600, &seconds) ? seconds :
											  0;
}

/* power_timeout counts status queries, with a pause of one second after each. */
static int default_timeout(const struct fence_device *device)
{
	int wait = MAX(2 * option_seconds(device, "power_timeout"),
		       option_seconds(device, "timeout"));

	return MAX(device->input.timeout, wait + STARTUP_S) + option_seconds(device, "delay");
}

static void split_plugs(struct fence_device *device, const char *text, const char *separator)
{
	char *plug = device->plug_text, *next, *end;

	if (strlen(text) >= sizeof(device->plug_text)) {
		refuse(device, "has a plug that is too long");
		return;
	}
	strcpy(plug, text);
	for (device->nr_plugs = 0; plug && device->nr_plugs < DEVICE_PLUGS_MAX; plug = next) {
		next = *separator ? strstr(plug, separator) : NULL;
		end = next ?: strchr(plug, '\0');
		if (next)
			next += strlen(separator);
		while (end > plug && end[-1] == ' ')
			end--;
		*end = '\0';
		plug += strspn(plug, " ");
		if (!*plug)
			refuse(device, "has an empty entry in its list of plugs");
		device->plugs[device->nr_plugs++] = plug;
	}
	if (plug)
		refuse(device, "has more than %d plugs for one node", DEVICE_PLUGS_MAX);
}

static bool has_parameter(const struct fence_device *device, const char *name)
{
	return agent_find_parameter(device->metadata, name);
}

/* In the OpenStack agent, "uuid" is another name for the plug. */
static bool plug_may_be_omitted(const struct fence_device *device,
				const struct exception *exception)
{
	return exception->plug_is_optional &&
	       (!has_parameter(device, "uuid") || device_get_option(&device->input, "uuid"));
}

static void choose_plugs(struct fence_device *device, const struct device *conf,
			 const struct exception *exception)
{
	const char *separator = option_or_default(device, "plug_separator") ?: ",";
	struct device *input = &device->input;

	if (!device->metadata->name) {
		split_plugs(device, conf->plug, separator);
		return;
	}
	/* The agent of a BMC lists a plug, but uses it only in place of the address. */
	if (has_parameter(device, "plug") &&
	    (!has_parameter(device, "port_as_ip") || device_get_option(input, "port_as_ip") ||
	     exception->takes_plug))
		input->plug_option = has_parameter(device, "port") ? "port" : "plug";
	else if (has_parameter(device, "port") && !has_parameter(device, "plug"))
		input->plug_option = "port";
	else if (has_parameter(device, "nodename"))
		input->plug_option = "nodename";

	if (!conf->has_plug && plug_may_be_omitted(device, exception))
		input->plug_option = NULL;
	if (conf->has_plug && exception->plug_is_optional && device_get_option(input, "uuid"))
		refuse(device, "ignores the plug if option.uuid is set: delete one");

	if (conf->has_plug && input->plug_option) {
		/* fence_kdump takes a list of the node's addresses, and needs only one to match. */
		split_plugs(device, conf->plug, device->needs_crash ? "" : separator);
	} else if (conf->has_plug && device->kind != FENCE_KIND_NONE) {
		refuse(device, "ignores the plug: delete it, and give each node its own option.ip");
	} else if (has_parameter(device, "nodeid")) {
		input->plug_option = "nodeid";
		device->plugs[0] = conf->plug;
	} else if (input->plug_option) {
		refuse(device, "needs a plug: set it in [node %s]", conf->plug);
	} else if (device->kind != FENCE_KIND_NONE && !device_has_own_address(input)) {
		refuse(device, "would fence one host for all nodes: set option.%s in [node %s]",
		       has_parameter(device, "uuid") ? "uuid" : "ip", conf->plug);
	}
}

static void set_option(struct fence_device *device, const char *name, const char *value)
{
	struct device *input = &device->input;
	size_t i = 0;

	while (i < input->nr_options && strcmp(input->options[i].name, name))
		i++;
	if (i == CONFIG_OPTIONS_MAX) {
		refuse(device, "has too many options");
		return;
	}
	input->options[i] = (struct option_pair){ .name = (char *)name, .value = (char *)value };
	input->nr_options = MAX(input->nr_options, i + 1);
}

/*
 * fence_virsh takes every reply to "virsh domstate" that it does not know for "off", and then does
 * not destroy the guest: "pmsuspended", "in shutdown", a translation, or a refusal by sudo. It puts
 * sudo_path in front of each command for the hypervisor's shell, so that is where a function can
 * reduce the replies to "shut off", "running" and errors. The agent also reads the echo of the
 * command, which therefore must not contain the word "error" with a colon.
 */
static void filter_virsh_replies(struct fence_device *device)
{
	const char *sudo = device_get_option(&device->input, "use_sudo") ?
			   option_or_default(device, "sudo_path") ?: "sudo" : "";
	size_t len = snprintf(device->virsh_prefix, sizeof(device->virsh_prefix),
			      "v() { r=$(LC_ALL=C %s \"$@\" 2>&1) || r=\"$r error\"':'; %s; }; v",
			      sudo,
			      "case $2/$r in *'shut off'*|*error[:]*) ;; domstate/*) r=running;; esac; echo \"$r\"");

	if (len >= sizeof(device->virsh_prefix))
		refuse(device, "has a sudo_path that is too long");
	set_option(device, "use_sudo", "1");
	set_option(device, "sudo_path", device->virsh_prefix);
}

/*
 * The agent does not quote the name of a guest, and takes the shell's syntax error for "off". virsh
 * takes a number for an ID, which belongs to another guest after a restart of the hypervisor.
 */
static void check_guest_names(struct fence_device *device)
{
	for (size_t i = 0; i < device->nr_plugs && device->plugs[i]; i++) {
		const char *name = device->plugs[i];

		if (name[strspn(name, GUEST_NAME_CHARACTERS)] || !name[strspn(name, "+0123456789")])
			refuse(device, "would misread the plug \"%.80s\": use the guest's UUID",
			       name);
	}
}

/* Returns the node's reservation key, or 0. */
static uint64_t parse_key(const struct device *conf)
{
	const char *text = device_get_option(conf, "key") ?: "";
	size_t digits;

	if (!strncasecmp(text, "0x", 2))
		text += 2;
	digits = strspn(text, "0123456789abcdefABCDEF");
	return text[digits] || digits > 16 ? 0 : strtoull(text, NULL, 16);
}

/* The fence_scsi of Debian 12 would take a space for part of a disk's name. */
static char *join_disks_with_commas(struct fence_device *device, const char *list)
{
	size_t len = 0;

	for_each_word(name, list, DISK_SEPARATORS)
		if (len < sizeof(device->disks))
			len += snprintf(device->disks + len, sizeof(device->disks) - len, "%s%s",
					len ? "," : "", name);
	if (len >= sizeof(device->disks))
		refuse(device, "has too many characters in option.devices");
	return device->disks;
}

/* The agent compares keys as text, and would report 0xA1 as off while a1 is registered. */
static void check_keys(struct fence_device *device, const struct device *conf)
{
	struct device *input = &device->input;

	input->key = parse_key(conf);
	if (!input->key)
		refuse(device, "needs option.key for each node, with 1 to 16 hexadecimal digits");
	if (!device_get_option(input, "devices"))
		refuse(device, "needs option.devices, the list of the shared disks");
	if (!device_get_option(input, "aptpl"))
		refuse(device,
		       "needs option.aptpl = 1, or the array forgets the keys when it loses power");
	snprintf(device->key, sizeof(device->key), "%" PRIx64, input->key);
	for_each_option(option, input) {
		if (!strcmp(option->name, "key"))
			option->value = device->key;
		else if (!strcmp(option->name, "devices"))
			option->value = join_disks_with_commas(device, option->value);
	}
	input->plug_option = "port";
	device->plugs[0] = device->key;
}

void fence_device_init(struct fence_device *device, const struct device *conf,
		       const struct agent_metadata *metadata)
{
	static const struct agent_metadata unknown;
	const struct exception *exception;

	metadata = metadata ?: agent_metadata_lookup(conf->agent) ?: &unknown;
	*device = (struct fence_device){ .metadata = metadata, .input = *conf, .nr_plugs = 1 };
	exception = find_exception(device);
	device->kind = exception->is_heuristic ? FENCE_KIND_NONE :
		       conf->storage ? FENCE_KIND_STORAGE : FENCE_KIND_POWER;
	device->has_status = metadata->name ? metadata->has_status : conf->verify;
	device->needs_crash = exception->needs_crash;
	device->uses_keys = exception->uses_keys;
	device->off_is_ambiguous = exception->off_is_ambiguous;

	if (exception->refusal && !exception->option)
		refuse(device, "%s", exception->refusal);
	if (metadata->name && !metadata->has_off)
		refuse(device, "has no action \"off\", so it cannot show that a node has stopped");
	if ((metadata->unfences || exception->uses_keys) && !conf->storage)
		refuse(device, "does not power off the node: set type = storage");
	device->input.nr_options = 0;
	for (size_t i = 0; i < conf->nr_options; i++)
		add_option(device, conf, i);
	if (exception->option && device_get_option(&device->input, exception->option))
		refuse(device, "%s", exception->refusal);
	if (!conf->has_timeout)
		device->input.timeout = default_timeout(device);
	if (device->uses_keys)
		check_keys(device, conf);
	else
		choose_plugs(device, conf, exception);
	if (exception->runs_virsh) {
		check_guest_names(device);
		filter_virsh_replies(device);
	}
}

enum fence_kind device_kind(const struct device *conf)
{
	struct fence_device device;

	fence_device_init(&device, conf, NULL);
	return device.kind;
}

bool target_level_is_storage(const struct target *target, size_t device)
{
	for_each_device(conf, target)
		if (conf->level == target->devices[device].level &&
		    device_kind(conf) == FENCE_KIND_POWER)
			return false;
	return true;
}

uint64_t target_max_attempt_ms(const struct target *target)
{
	struct fence_device device;
	uint64_t ms = 0;

	for_each_device(conf, target) {
		fence_device_init(&device, conf, NULL);

		size_t runs = device.nr_plugs * (1 + device.has_status + device.metadata->has_list);

		/* Without stored metadata, allow for asking the agent and for its "status". */
		if (!agent_metadata_lookup(conf->agent))
			runs = 1 + 2 * device.nr_plugs;
		ms += runs * (device.input.timeout * 1000ULL + 2 * AGENT_GRACE_MS);
	}
	return ms;
}

static void find_known_keys(struct target *target, const struct config *config, const char *cluster)
{
	struct fence_device device;
	size_t nr = 0;

	for_each_in(section, config->nodes, config->nr_nodes) {
		auto_release(target_free) struct target *node =
			config_resolve_node(config, cluster, section->nodeid);

		for (size_t i = 0; node && i < node->nr_devices; i++) {
			fence_device_init(&device, &node->devices[i], NULL);
			if (device.input.key)
				*array_add(target->known_keys, nr) = device.input.key;
		}
	}
	*array_add(target->known_keys, nr) = 0;
	for_each_device(conf, target)
		conf->known_keys = target->known_keys;
}

void target_find_own_keys(struct target *target, const struct config *config, const char *cluster,
			  uint32_t self)
{
	auto_release(target_free) struct target *own =
		target && self ? config_resolve_node(config, cluster, self) : NULL;
	struct fence_device device;

	for (size_t i = 0; own && i < own->nr_devices; i++) {
		fence_device_init(&device, &own->devices[i], NULL);
		if (device.uses_keys && !target->known_keys)
			find_known_keys(target, config, cluster);
		for_each_device(other, target)
			if (!strcmp(other->agent, device.input.agent) &&
			    (!other->own_key ||
			     !strcmp(other->name ?: "", device.input.name ?: "")))
				other->own_key = device.input.key;
	}
}
