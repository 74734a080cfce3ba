/* SPDX-License-Identifier: GPL-2.0-only */
/* Conversion of the line syntax of VCS 1.0.0-rc1 and earlier. */
#ifndef UPGRADE_INI_UPGRADE_H
#define UPGRADE_INI_UPGRADE_H

/*
 * Returns a copy of a NAME.conf or fence.conf in which each line that is now refused as ambiguous
 * has the form "key (literal) = value", with the value that 1.0.0-rc1 read. Exits if memory runs
 * out. Apply this only to a file from before the upgrade: in a later file, it would hide a mistake.
 */
char *ini_upgrade_ambiguous_values(const char *text);

#endif
