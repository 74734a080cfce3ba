// SPDX-License-Identifier: GPL-2.0-only
/* Thread creation, and tracking of in-progress disk I/O, which must finish before a handover. */
#include <pthread.h>
#include "thread.h"

/* Protects nr_in_disk_io. Held from a successful disk_io_try_pause() until disk_io_resume(). */
static pthread_mutex_t disk_io_lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned int nr_in_disk_io;

int thread_start(void *(*run)(void *arg), void *arg, size_t stack_size)
{
	pthread_attr_t attr;
	pthread_t thread;
	int err;

	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, stack_size);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	err = pthread_create(&thread, &attr, run, arg);
	pthread_attr_destroy(&attr);
	return err;
}

void disk_io_begin(void)
{
	pthread_mutex_lock(&disk_io_lock);
	nr_in_disk_io++;
	pthread_mutex_unlock(&disk_io_lock);
}

void disk_io_end(void)
{
	pthread_mutex_lock(&disk_io_lock);
	nr_in_disk_io--;
	pthread_mutex_unlock(&disk_io_lock);
}

bool disk_io_try_pause(void)
{
	pthread_mutex_lock(&disk_io_lock);
	if (!nr_in_disk_io)
		return true;
	pthread_mutex_unlock(&disk_io_lock);
	return false;
}

void disk_io_resume(void)
{
	pthread_mutex_unlock(&disk_io_lock);
}
