/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Examines the devices that underlie a link's network interface, such as bonds, VLANs and bridges.
 */
#ifndef VCSCTL_INTERFACE_H
#define VCSCTL_INTERFACE_H

#include <net/if.h>
#include <stdint.h>

#define BOND_ADVICE_MAX	512

/*
 * Returns true if the interfaces @a and @b are the same or share an underlying interface. In that
 * case, @common receives the name of the shared interface.
 */
bool interfaces_overlap(const char *a, const char *b, char common[IF_NAMESIZE]);

/*
 * Returns true if @interface is, or depends on, a bond that may need @timeout_ms or longer to fail
 * over. @advice then describes the problem, and says what to set.
 */
bool bond_failover_is_too_slow(const char *interface, uint32_t timeout_ms,
			       char advice[BOND_ADVICE_MAX]);
/* Returns the failure timeout of this host's default timing profile. */
uint32_t default_failure_timeout_ms(void);

#endif
