/* SPDX-License-Identifier: GPL-2.0-only OR LGPL-2.1-or-later */
/* Version of the modules, the tools and the library. Must match debian/changelog. */
#ifndef _VCS_VERSION_H
#define _VCS_VERSION_H

#define VCS_VERSION "0.6.0"

#endif
