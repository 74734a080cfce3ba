/* SPDX-License-Identifier: GPL-2.0-only */
/* Digests of a node's configuration, and their comparison between nodes. */
#ifndef LIB_DIGEST_H
#define LIB_DIGEST_H

#include "lib/net/tcp_probe.h"
#include "conf.h"

/* The parts of the configuration that each have a digest. The values are used on the wire. */
enum config_item : uint8_t {
	CONFIG_ITEM_VERSION,	/* version of the loaded module */
	CONFIG_ITEM_OPTIONS,	/* [cluster] in NAME.conf */
	CONFIG_ITEM_NODELIST,	/* [node N] in NAME.conf */
	CONFIG_ITEM_KEY,	/* NAME.key */
	CONFIG_ITEM_DEVICES,	/* fence.conf, except for the passwords */
	CONFIG_ITEM_PASSWORDS,	/* the passwords in fence.conf */
	NR_CONFIG_ITEMS
};

#define DIGEST_VERSION_SIZE	31
#define DIGEST_NODES_MAX	REACH_MAX

struct config_digest {
	/* The digest of each item, or 0 if the item's file is missing or invalid. */
	uint64_t items[NR_CONFIG_ITEMS];
	char version[DIGEST_VERSION_SIZE];	/* CONFIG_ITEM_VERSION as text */
	bool disks_are_applied;			/* result of disk_list_is_applied() */
};

/* Compute the digests of @conf, and of the key file and fence.conf that belong to it. */
void config_digest_compute(struct config_digest *digest, const struct conf *conf, bool conf_valid);

enum digest_match : uint8_t {
	DIGEST_SKIPPED,		/* not compared, because a related item differs */
	DIGEST_SAME,		/* equal to the most common digest */
	DIGEST_DIFFERENT,
	DIGEST_MISSING,		/* the file is missing or invalid on this node */
};

struct digest_comparison {
	size_t reference;	/* index of the first node that has the most common valid digest */
	bool tie;		/* another digest is as common as the reference */
	enum digest_match matches[DIGEST_NODES_MAX];
};

/* Compare @item between @nr nodes, at most DIGEST_NODES_MAX. */
void config_digest_compare(const struct config_digest *digests, size_t nr, enum config_item item,
			   struct digest_comparison *result);

#endif
