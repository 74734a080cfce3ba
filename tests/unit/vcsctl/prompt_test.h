/* SPDX-License-Identifier: GPL-2.0-only */
/* The mocks with which prompt_test replaces the terminal and the network. */
#ifndef VCS_TOOLS_PROMPT_TEST_H
#define VCS_TOOLS_PROMPT_TEST_H

#include "vcsctl/probe.h"

int __wrap_isatty(int fd);
int __wrap_icmp_probe_nodes(const struct conf *conf, struct icmp_probe *nodes);

#endif
