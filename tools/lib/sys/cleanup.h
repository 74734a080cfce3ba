/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Variables that release their resource at the end of their scope. Each needs an initializer, and
 * errno survives the release:
 *
 *	autofree char *path = format("%s/%s", directory, name);
 *	autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
 *	auto_release(fclose) FILE *file = fopen(path, "re");
 */
#ifndef LIB_CLEANUP_H
#define LIB_CLEANUP_H

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Allow auto_release(@function) for variables of the pointer type @type. NULL is skipped. */
#define DEFINE_RELEASE(type, function)				\
	static inline void release_by_##function(void *variable)	\
	{							\
		type pointer = *(type *)variable;		\
		int saved_errno = errno;			\
								\
		if (pointer)					\
			function(pointer);			\
		errno = saved_errno;				\
	}

DEFINE_RELEASE(void *, free)
DEFINE_RELEASE(FILE *, fclose)

static inline void release_fd(const int *fd)
{
	int saved_errno = errno;

	if (*fd >= 0)
		close(*fd);
	errno = saved_errno;
}

#define auto_release(function)	__attribute__((cleanup(release_by_##function)))
#define autofree		auto_release(free)
#define autoclose		__attribute__((cleanup(release_fd)))

/* Return the value of a variable, which then no longer owns the resource. */
#define take_ptr(variable)	({ auto _at = &(variable); auto _old = *_at; *_at = NULL; _old; })
#define take_fd(variable)	({ int *_at = &(variable), _old = *_at; *_at = -1; _old; })

#endif
