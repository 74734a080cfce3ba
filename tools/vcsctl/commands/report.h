/* SPDX-License-Identifier: GPL-2.0-only */
/* Redaction of configuration files for "vcsctl report". */
#ifndef VCSCTL_REPORT_H
#define VCSCTL_REPORT_H

#include <stdio.h>

/* Copy a configuration file, replacing each line that may contain a secret with "***". */
void copy_redacted_file(FILE *from, FILE *to);

#endif
