// SPDX-License-Identifier: GPL-2.0-only
/*
 * Preloaded into User-mode Linux, so that it runs on a CPU with AMX.
 *
 * PTRACE_SETREGSET accepts only a complete XSAVE area, and with AMX that is larger than the
 * fixed-size area of User-mode Linux 6.1. Pad it with zeros; the kernel ignores any excess.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

static typeof(ptrace) *libc_ptrace;

__attribute__((constructor)) static void find_libc_ptrace(void)
{
	libc_ptrace = dlsym(RTLD_NEXT, "ptrace");
}

long ptrace(enum __ptrace_request request, ...)
{
	static char xsave_area[32768];
	struct iovec padded = { xsave_area, sizeof(xsave_area) }, *data;
	va_list args;
	void *addr;
	pid_t pid;

	va_start(args, request);
	pid = va_arg(args, pid_t);
	addr = va_arg(args, void *);
	data = va_arg(args, void *);
	va_end(args);
	if (request == PTRACE_SETREGSET && (uintptr_t)addr == NT_X86_XSTATE) {
		memcpy(xsave_area, data->iov_base, data->iov_len);
		data = &padded;
	}
	return libc_ptrace(request, pid, addr, data);
}
