/* SPDX-License-Identifier: GPL-2.0-only */
/* This host's records of the nodes that an administrator has declared powered off. */
#ifndef LIB_DECLARED_OFF_H
#define LIB_DECLARED_OFF_H

#include <stdbool.h>
#include <stdint.h>

/*
 * Make other processes treat the node as recorded until this process exits. Returns false and sets
 * errno on failure.
 */
bool declared_off_hold(const char *cluster, uint32_t nodeid);
/* Returns false and sets errno if the record cannot be stored. */
bool declared_off_add(const char *cluster, uint32_t nodeid);
void declared_off_remove_record(const char *cluster, uint32_t nodeid);
bool declared_off_is_recorded(const char *cluster, uint32_t nodeid);

#endif
