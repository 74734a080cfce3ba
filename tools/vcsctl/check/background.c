// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: threads for the probes that wait for other nodes, so that their waits overlap. */
#include <signal.h>
#include <stdlib.h>
#include "check.h"

void *check_alloc(size_t nr, size_t size)
{
	void *memory = calloc(nr ?: 1, size);

	if (!memory)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	return memory;
}

void background_start(struct background *task, void *(*run)(void *arg), void *arg)
{
	sigset_t all, old;

	/* Leave signals to the main thread, which runs the fence agents. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	task->has_thread = !pthread_create(&task->thread, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (!task->has_thread)
		run(arg);
}

void background_wait(struct background *task)
{
	if (task->has_thread)
		pthread_join(task->thread, NULL);
	task->has_thread = false;
}
