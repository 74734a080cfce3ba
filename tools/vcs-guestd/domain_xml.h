/* SPDX-License-Identifier: GPL-2.0-only */
/* Queries on libvirt domain XML. A NULL document matches nothing. */
#ifndef GUESTD_DOMAIN_XML_H
#define GUESTD_DOMAIN_XML_H

#include <libxml/xpath.h>
#include <stdbool.h>
#include <stdint.h>
#include "storage.h"

/* Returns NULL if @text is not well-formed. Free the result with xmlFreeDoc(). */
xmlDocPtr xml_parse(const char *text);
/* Returns the text of @doc, which the caller frees, or NULL. */
char *xml_serialize(xmlDoc *doc);

/* Returns the @index-th match of @xpath under @node (an xmlNode or xmlDoc), or NULL. */
xmlNode *xml_find_node(void *node, const char *xpath, int index);
/* Returns the string value of @xpath, which the caller frees, or NULL for an empty value. */
char *xml_query(void *node, const char *xpath);
/* Like xml_query(), for XML that has not been parsed yet. */
char *xml_parse_and_query(const char *text, const char *xpath);

/*
 * Below, @live is the XML of the running domain, which describes the images that QEMU has open. The
 * persistent definition may differ from @live.
 */

/* XPath for the writable disks. Transient disks are omitted: libvirt discards their changes. */
#define WRITABLE_DISKS	"/domain/devices/disk[not(readonly | transient)][source]"
/* Name of the XML attribute that marks, in a guest file, each writable disk that QEMU had open. */
#define OPEN_MARK	"vcs-open"

/*
 * Checks that another host can safely run the domain @xml. Sets @root, even on failure, to the
 * mount point of the first disk that is on shared storage, or to NULL if there is no such disk.
 */
bool disks_check_can_fail_over(const struct shared_mounts *shared, const char *xml,
			       const char **root, char *error);
/* Returns true if a writable disk is on a filesystem that has failed on this host. */
bool disks_use_failed_fs(const struct shared_mounts *shared, const char *xml);

/*
 * Returns true if a writable disk of @live has a different image or backing chain in @xml, or if
 * either XML is invalid.
 */
bool disks_use_different_images(const char *xml, const char *live);
/*
 * Returns a copy of @xml whose disks use the images of @live, or NULL if out of memory.
 *
 * @for_failover: if true, also include hot-plugged disks, the targets of running block jobs and, if
 * the domain is running, each disk's OPEN_MARK.
 */
char *disks_merge_from_live_xml(const char *xml, const char *live, bool for_failover);
/* Fails if @xml records a running block job, which may have switched the guest to a new image. */
bool disks_check_no_block_job(const char *xml, char *error);
/* Returns a nonzero hash of the writable disks, their images and their block jobs. */
uint32_t disks_fingerprint(const char *xml);

#endif
