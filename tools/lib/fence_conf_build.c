// SPDX-License-Identifier: GPL-2.0-only
/*
 * Makes the list of devices that fence a node. For each word about a device the
 * section of the node comes first, then that of the device, then [default].
 */
#include <err.h>
#include <linux/vcs.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "fence_agent.h"

static char *copy(const char *text)
{
	char *new = text ? strdup(text) : NULL;

	if (text && !new)
		errx(1, "out of memory");
	return new;
}

__attribute__((format(printf, 3, 4)))
static bool refuse(struct build_error *error, unsigned int line,
		   const char *fmt, ...)
{
	va_list ap;

	error->line = line;
	va_start(ap, fmt);
	vsnprintf(error->text, sizeof(error->text), fmt, ap);
	va_end(ap);
	return false;
}

static void inherit_word(char **to, const char *from)
{
	if (!*to)
		*to = copy(from);
}

static void inherit_number(int *to, int from)
{
	if (*to == CONFIG_UNSET)
		*to = from;
}

/* How a device is used, whichever it is. */
static void inherit_use(struct device *to, const struct device *from)
{
	inherit_word(&to->action, from->action);
	inherit_number(&to->timeout, from->timeout);
	inherit_number(&to->verify, from->verify);
	inherit_number(&to->storage, from->storage);
}

static bool has_option(const struct device *device, const char *name)
{
	size_t i;

	for (i = 0; i < device->nr_options; i++)
		if (!strcmp(device->options[i].name, name))
			return true;
	return false;
}

/* False: there is no room for all options. */
static bool inherit_all(struct device *to, const struct device *from)
{
	size_t i;

	inherit_use(to, from);
	inherit_word(&to->agent, from->agent);
	inherit_word(&to->plug, from->plug);
	for (i = 0; i < from->nr_options; i++) {
		if (has_option(to, from->options[i].name))
			continue;
		if (to->nr_options == CONFIG_OPTIONS_MAX)
			return false;
		to->options[to->nr_options++] = (struct option_pair){
			.name = copy(from->options[i].name),
			.value = copy(from->options[i].value),
			.secret = from->options[i].secret,
		};
	}
	return true;
}

static const struct device *find_device(const struct device *devices,
					size_t nr, const char *name)
{
	while (nr--)
		if (!strcmp(devices[nr].name, name))
			return &devices[nr];
	return NULL;
}

static struct device *add_device(struct target *target, unsigned int level,
				 unsigned int line)
{
	struct device *devices = reallocarray(target->devices,
					      target->nr_devices + 1,
					      sizeof(*devices));
	struct device *device;

	if (!devices)
		errx(1, "out of memory");
	target->devices = devices;
	device = &devices[target->nr_devices++];
	*device = (struct device){
		.level = level, .line = line, .timeout = CONFIG_UNSET,
		.verify = CONFIG_UNSET, .storage = CONFIG_UNSET,
	};
	return device;
}

static const char *agent_name(const struct device *device)
{
	return strrchr(device->agent, '/') + 1;
}

bool device_restarts(const struct device *device)
{
	return !strcmp(agent_name(device), "fence_sbd");
}

/* Its success says nothing about the power. */
static bool is_for_storage(const struct device *device)
{
	static const char *const names[] = {
		"fence_scsi", "fence_mpath", "fence_brocade", "fence_cisco_mds",
		"fence_ifmib", "fence_sanbox2",
	};
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (!strcmp(agent_name(device), names[i]))
			return true;
	return false;
}

/* The words of a section for the device @name; NULL: for the node's only device. */
static const struct device *said_of(const struct section *section,
				    const char *name)
{
	return name ? find_device(section->devices, section->nr_devices, name) :
		      &section->own;
}

/*
 * Is it forgotten? Other nodes have one at this device, and this one has nothing of its own there,
 * as the address of its management board would be.
 */
static bool lacks_plug(const struct device *device,
		       const struct section *section, const struct config *config)
{
	const struct device *own = said_of(section, device->name), *other;
	const struct section *node = config->nodes;

	if (device->plug || (section != &config->defaults && own &&
			     (own->agent || own->nr_options)))
		return false;
	for (; node < config->nodes + config->nr_nodes; node++) {
		other = said_of(node, device->name);
		if (other && other->plug && !other->agent)
			return true;
	}
	return false;
}

/* fence_sbd waits until the node has read its message: so long as the device says. */
static bool prepare_sbd(struct device *device, struct build_error *error)
{
	char seconds[16];

	if (strcmp(device->action, "reboot"))
		return refuse(error, device->line,
			      "fence_sbd needs action = reboot: it takes an \"off\" for done that the node has not read");
	snprintf(seconds, sizeof(seconds), "%d", device->timeout);
	if (!has_option(device, "power_timeout") &&
	    device->nr_options < CONFIG_OPTIONS_MAX)
		device->options[device->nr_options++] = (struct option_pair){
			.name = copy("power_timeout"), .value = copy(seconds),
		};
	return true;
}

static bool complete(struct device *device, const struct section *section,
		     const struct config *config, uint32_t nodeid,
		     struct build_error *error)
{
	static const struct device builtin = {
		.action = (char *)"off", .timeout = 60, .verify = 0, .storage = 0,
	};
	char plug[16];

	inherit_use(device, &section->own);
	inherit_use(device, &config->defaults.own);
	if (!device->agent)
		return refuse(error, device->line, "[device %s] has no agent",
			      device->name);
	if (device->storage == CONFIG_UNSET && is_for_storage(device))
		return refuse(error, device->line,
			      "%s leaves the node running: write type = storage",
			      agent_name(device));
	inherit_use(device, &builtin);
	/* 0: what other nodes have in common is only checked. */
	if (nodeid && lacks_plug(device, section, config))
		return refuse(error, device->line,
			      "node %u has no %s%splug, and others have one: without it another machine may be switched off",
			      nodeid, device->name ?: "", device->name ? "." : "");
	snprintf(plug, sizeof(plug), "%u", nodeid);
	inherit_word(&device->plug, plug);
	return !device_restarts(device) || prepare_sbd(device, error);
}

static bool add_named(struct target *target, unsigned int level,
		      const char *name, unsigned int line,
		      const struct section *section,
		      const struct config *config, struct build_error *error)
{
	const struct device *said = find_device(section->devices,
						section->nr_devices, name);
	const struct device *of_all = find_device(config->devices,
						  config->nr_devices, name);
	struct device *device;

	if (!of_all)
		return refuse(error, line,
			      "level: a name in it has no section [device NAME]");
	device = add_device(target, level, line);
	device->name = copy(name);
	if ((said && !inherit_all(device, said)) ||
	    !inherit_all(device, of_all))
		return refuse(error, line,
			      "device %.31s has more than %d options, with those of its section",
			      name, CONFIG_OPTIONS_MAX);
	return complete(device, section, config, target->nodeid, error);
}

/* The node's only device: its words have no name before them. */
static bool add_own(struct target *target, const struct section *section,
		    const struct config *config, struct build_error *error)
{
	struct device *device = add_device(target, 1, section->line);

	if (!inherit_all(device, &section->own) ||
	    !inherit_all(device, &config->defaults.own))
		return refuse(error, section->line, "more than %d options, with those of [default]",
			      CONFIG_OPTIONS_MAX);
	return complete(device, section, config, target->nodeid, error);
}

/* Words that would mean nothing where devices have names. */
static bool check_own(const struct section *section, struct build_error *error)
{
	const struct device *own = &section->own;

	if (own->agent)
		return refuse(error, own->line,
			      "agent and level in one section: give each device a section [device NAME]");
	if (own->plug || own->nr_options)
		return refuse(error, own->line,
			      "of which device? With levels write NAME.option.ip, NAME.plug");
	return true;
}

static bool add_levels(struct target *target, const struct section *from,
		       const struct section *section,
		       const struct config *config, struct build_error *error)
{
	char *names, *name, *rest;
	bool good = true;
	size_t i;

	if (!check_own(from, error) || !check_own(section, error))
		return false;
	for (i = 0; i < from->nr_levels && good; i++) {
		names = copy(from->levels[i].names);
		for (name = strtok_r(names, " ,", &rest); name && good;
		     name = strtok_r(NULL, " ,", &rest))
			good = add_named(target, i + 1, name,
					 from->levels[i].line, section, config,
					 error);
		free(names);
	}
	return good;
}

/* The nearest section that says which devices, says it alone. */
static bool add_devices(struct target *target, const struct section *section,
			const struct config *config, struct build_error *error)
{
	const struct section *defaults = &config->defaults;

	if (section->nr_levels)
		return add_levels(target, section, section, config, error);
	if (!section->own.agent && defaults->nr_levels)
		return add_levels(target, defaults, section, config, error);
	if (section->own.agent || defaults->own.agent)
		return add_own(target, section, config, error);
	*error->text = '\0';
	return false;
}

static bool is_used(const struct target *target, const char *name)
{
	size_t i;

	for (i = 0; i < target->nr_devices; i++)
		if (target->devices[i].name &&
		    !strcmp(target->devices[i].name, name))
			return true;
	return false;
}

static bool check(const struct target *target, const struct section *section,
		  struct build_error *error)
{
	const struct device *device;
	size_t i;

	for (i = 0; i < section->nr_devices; i++) {
		device = &section->devices[i];
		if (!is_used(target, device->name))
			return refuse(error, device->line,
				      "device %.31s is in no level of this node",
				      device->name);
	}

	for (i = 0; i < target->nr_devices; i++) {
		device = &target->devices[i];
		if (device->verify && device_restarts(device))
			return refuse(error, device->line,
				      "verify=1 asks whether the node is off, and fence_sbd restarts it");
	}
	if (target_try_ms(target) > VCS_FENCE_TIMEOUT_MAX_MS)
		return refuse(error, target->devices->line,
			      "the time limits of all devices together are longer than an hour");
	return true;
}

struct target *target_build(const struct config *config,
			    const struct section *section, uint32_t nodeid,
			    struct build_error *error)
{
	struct target *target = calloc(1, sizeof(*target));

	if (!target)
		errx(1, "out of memory");
	target->nodeid = nodeid;
	target->cluster = copy(section->cluster);
	target->retries = section->retries;
	inherit_number(&target->retries, config->defaults.retries);
	inherit_number(&target->retries, 2);
	target->retry_delay = section->retry_delay;
	inherit_number(&target->retry_delay, config->defaults.retry_delay);
	inherit_number(&target->retry_delay, 1);
	if (add_devices(target, section, config, error) &&
	    check(target, section, error))
		return target;
	target_free(target);
	return NULL;
}

bool target_cuts_storage(const struct target *target, size_t device)
{
	unsigned int level = target->devices[device].level;
	size_t i;

	for (i = 0; i < target->nr_devices; i++)
		if (target->devices[i].level == level &&
		    !target->devices[i].storage)
			return false;
	return true;
}

const char *target_action(const struct target *target, size_t i)
{
	return device_restarts(&target->devices[i]) ? "reboot" : "off";
}

uint64_t target_try_ms(const struct target *target)
{
	const struct device *device;
	uint64_t ms = 0;
	size_t i;

	for (i = 0; i < target->nr_devices; i++) {
		device = &target->devices[i];
		ms += (device->timeout * 1000ULL + 2 * AGENT_GRACE_MS) *
		      (device->verify ? 2 : 1);
	}
	return ms;
}

void device_clear(struct device *device)
{
	size_t i;

	free(device->name);
	free(device->agent);
	free(device->plug);
	free(device->action);
	for (i = 0; i < device->nr_options; i++) {
		free(device->options[i].name);
		explicit_bzero(device->options[i].value,
			       strlen(device->options[i].value));
		free(device->options[i].value);
	}
}

void target_free(struct target *target)
{
	size_t i;

	if (!target)
		return;
	for (i = 0; i < target->nr_devices; i++)
		device_clear(&target->devices[i]);
	free(target->devices);
	free(target->cluster);
	free(target);
}
