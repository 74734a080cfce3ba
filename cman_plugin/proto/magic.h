/* SPDX-License-Identifier: GPL-2.0-only */
/* The first four bytes of every cman packet, little endian. Also used by vcsctl. */
#ifndef _CMAN_PROTO_MAGIC_H
#define _CMAN_PROTO_MAGIC_H

#define CMAN_MAGIC		0x6e616d63U	/* "cman" */

#endif /* _CMAN_PROTO_MAGIC_H */
