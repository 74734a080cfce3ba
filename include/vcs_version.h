/* SPDX-License-Identifier: GPL-2.0-only OR LGPL-2.1-or-later */
/*
 * Version of the modules, the tools and the library. debian/changelog must have the same version,
 * but with a tilde in place of each hyphen, so that a release candidate sorts before its release.
 */
#ifndef _VCS_VERSION_H
#define _VCS_VERSION_H

#define VCS_VERSION "1.0.0-rc2-dev"

#endif
