/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef DLMD_GIVE_UP_H
#define DLMD_GIVE_UP_H

/*
 * Ends the program with lockspaces in use, and says @reason. Nobody can follow: only this program knew
 * what the kernel was granted. So the switch gives up this node, and the machine restarts.
 */
_Noreturn void fatal_error(const char *name, const char *reason);

#endif
