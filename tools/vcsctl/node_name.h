/* SPDX-License-Identifier: GPL-2.0-only */
/* For the callers that still keep their data as JSON. */
#ifndef VCSCTL_NODE_NAME_H
#define VCSCTL_NODE_NAME_H

#include "model/kernel.h"
#include "model/names.h"

/*
 * Look up the node ID in @object[@id_key], and store the node's name, if it has one, in
 * @object[@name_key].
 */
void add_node_name_to_json(struct vcsctl *ctl, const char *cluster, json_t *object,
			   const char *id_key, const char *name_key);
/* Like add_node_name_to_json(), for each object in @array. */
void add_node_names_to_json(struct vcsctl *ctl, const char *cluster, json_t *array,
			    const char *id_key, const char *name_key);
/*
 * The kernel and the daemons know only node IDs, so their texts refer to nodes as "{node 2}" or
 * "{node 2,3}". Replace these references in the string @object[@key] with node_label().
 */
void node_expand_names_in_field(struct vcsctl *ctl, const char *cluster, json_t *object,
				const char *key);
/*
 * Apply node_expand_names_in_field() to all texts in a message from the kernel. @cluster may be
 * NULL if @message contains the cluster name.
 */
void node_expand_names_in_message(struct vcsctl *ctl, const char *cluster, json_t *message);

#endif
