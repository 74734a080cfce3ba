// SPDX-License-Identifier: GPL-2.0-only
#include <string.h>
#include "vcsctl.h"

static const char *format_string_list(const json_t *array, char *buf, size_t len)
{
	size_t i, at = 0;

	snprintf(buf, len, "-");
	for (i = 0; i < json_array_size(array) && at < len; i++)
		at += snprintf(buf + at, len - at, "%s%s", i ? ", " : "",
			       json_string_value(json_array_get(array, i)));
	return buf;
}

static void providers_print(const json_t *providers)
{
	static const char *const titles[] = {
		"PROVIDER", "MODULE", ">CLUSTERS", "FEATURES", NULL
	};
	struct table *table = table_new(titles);
	char in_use[16], features[80];
	const json_t *p;
	size_t i;

	json_array_foreach(providers, i, p) {
		snprintf(in_use, sizeof(in_use), "%d",
			 (int)vcs_json_int(p, "in_use"));
		table_row(table, (const char *[]) {
			vcs_json_str(p, "provider"), vcs_json_str(p, "owner"),
			in_use,
			format_string_list(json_object_get(p, "features"), features,
					   sizeof(features)),
		});
	}
	table_print(table, stdout);
	table_free(table);
}

static int providers_main(struct vcsctl *ctl, int argc, char **argv)
{
	json_t *providers;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_limit_arguments(ctl, argc, argv, 0);
	providers = vcsctl_dump(ctl, VCS_CMD_GET_PROVIDER, NULL);
	if (ctl->json)
		vcsctl_print_json(providers);
	else if (json_array_size(providers))
		providers_print(providers);
	else
		puts("no provider is loaded; \"vcsctl join\" loads one on demand");
	json_decref(providers);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_providers = {
	.name = "providers",
	.args = "",
	.summary = "list the loaded membership providers",
	.run = providers_main,
};
