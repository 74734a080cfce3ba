// SPDX-License-Identifier: GPL-2.0-only
/* In a scenario, a module is the file /lib/modules/RELEASE/NAME.ko, with a KEY=VALUE per line. */
#include <libkmod.h>
#include "lib/cluster/conf_edit.h"
#include "lib/sys/array.h"
#include "lib/sys/strbuf.h"

typeof(kmod_new) __real_kmod_new;

static char *directory;

struct kmod_ctx *__wrap_kmod_new(const char *name, const char *const *config)
{
	directory = copy_string(name);
	return __real_kmod_new(name, config);
}

/* An entry of the list is a pointer to its line. */
int __wrap_kmod_module_get_info(const struct kmod_module *module, char **list)
{
	autofree char *path = format("%s/%s.ko", directory, kmod_module_get_name(module));
	char *text = read_regular_file(path, NULL);

	*list = text && *text ? text : NULL;
	return text ? 1 : -ENOENT;
}

char *__wrap_kmod_list_next(char *, char *line)
{
	line = strchr(line, '\n') + 1;
	return *line ? line : NULL;
}

char *__wrap_kmod_module_info_get_key(const char *line)
{
	return strndup(line, strcspn(line, "="));
}

char *__wrap_kmod_module_info_get_value(const char *line)
{
	line = strchr(line, '=') + 1;
	return strndup(line, strcspn(line, "\n"));
}

void __wrap_kmod_module_info_free_list(char *list)
{
	free(list);
}
