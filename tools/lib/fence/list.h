/* SPDX-License-Identifier: GPL-2.0-only */
/* The reply of a fence agent to the action "list": one line "ID,ALIAS" for each plug. */
#ifndef LIB_FENCE_LIST_H
#define LIB_FENCE_LIST_H

#include "settings.h"

enum plug_listing {
	PLUG_LISTED,
	PLUG_ABSENT,		/* a number that is missing from a list of numbers */
	PLUG_NAME_UNLISTED,	/* some agents accept names that they do not list */
	PLUG_NOT_COMPARABLE,	/* a UUID or a path, or the agent cannot list its plugs */
	PLUG_NO_LIST,		/* the reply is blank */
};

/* Looks for @input->plug in @list. */
enum plug_listing list_find_plug(const char *list, const struct device *input);

#endif
