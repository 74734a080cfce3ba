/* SPDX-License-Identifier: GPL-2.0-only */
/* Includes cmocka, after the headers that it depends on. */
#ifndef VCS_TOOLS_TEST_H
#define VCS_TOOLS_TEST_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#ifndef ARRAY_SIZE
#define ARRAY_SIZE(array) (sizeof(array) / sizeof(*(array)))
#endif

#endif
