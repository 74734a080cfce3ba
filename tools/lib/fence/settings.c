// SPDX-License-Identifier: GPL-2.0-only
/* The settings of one fence device. */
#include "settings.h"

struct device *device_init(struct device *device, const char *name, unsigned int line)
{
	*device = (struct device){
		.name = copy_string(name), .line = line, .timeout = CONFIG_UNSET,
		.verify = CONFIG_UNSET, .storage = CONFIG_UNSET, .trust_lio = CONFIG_UNSET,
	};
	return device;
}

void device_free_contents(struct device *device)
{
	free(device->name);
	free(device->agent);
	free(device->plug);
	free(device->action);
	for_each_option(option, device) {
		free(option->name);
		explicit_bzero(option->value, strlen(option->value));
		free(option->value);
	}
}

struct device *device_find(struct device *devices, size_t nr, const char *name)
{
	for_each_in(device, devices, nr)
		if (device->name && !strcmp(device->name, name))
			return device;
	return NULL;
}

const char *device_get_option(const struct device *device, const char *name)
{
	for_each_option(option, device)
		if (!strcmp(option->name, name))
			return option->value;
	return NULL;
}

bool option_names_match(const char *a, const char *b)
{
	for (; *a && *b; a++, b++)
		if (*a != *b && !(strchr("-_", *a) && strchr("-_", *b)))
			return false;
	return *a == *b;
}

bool is_secret_name(const char *name)
{
	static const char *const secrets[] = {
		"pass", "pwd", "secret", "token", "key", "community",
		"credential", "hexadecimal_kg", "hexadecimal-kg",
	};
	static const char *const endings[] = { "script", "file", "path" };
	size_t len = strlen(name);

	for_each_of(ending, endings)
		if (len > strlen(*ending) && !strcasecmp(name + len - strlen(*ending), *ending))
			return false;
	for_each_of(secret, secrets)
		if (strcasestr(name, *secret))
			return true;
	return false;
}

bool option_is_password(const struct option_pair *option)
{
	return option->secret && strcmp(option->name, "key");
}
