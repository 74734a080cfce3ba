/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Converts what earlier releases of vcs-guestd have left behind.
 *
 * Every host reads a guest file, but only the guest's host may write it. A file of 0.5.0 is
 * therefore converted in memory whenever it is read, until the guest's host next saves the guest.
 * That needs no lock, and no host can replace a newer definition with a converted one.
 */
#ifndef GUESTD_UPGRADE_H
#define GUESTD_UPGRADE_H

/* The guest's host keeps a copy of a converted guest file under this suffix. */
#define UPGRADE_ORIGINAL_SUFFIX	".orig"

/* If the guest file *@text is from 0.5.0, reallocates and converts it, and returns true. */
bool upgrade_guest_file(char **text);
/*
 * 0.5.0 required a guest's UEFI variables to be on GFS2. Returns a copy of @xml that names a local
 * file instead, or NULL if @xml is invalid. @old_path is the file that @xml names.
 */
[[nodiscard]] char *upgrade_nvram_path(const char *xml, const char *old_path);

#endif
