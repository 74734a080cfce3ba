// SPDX-License-Identifier: GPL-2.0-only
/*
 * hog [-t] SECONDS: run a real-time task of the highest priority on every CPU,
 * with real-time throttling disabled. This starves all other tasks, including
 * ksoftirqd and the kworkers. Prints how many seconds the tasks ran.
 *
 * -t: leave throttling as it is. By default, normal tasks get 50 ms per second.
 */
#define _GNU_SOURCE
#include <err.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static void disable_rt_throttling(void)
{
	FILE *f = fopen("/proc/sys/kernel/sched_rt_runtime_us", "r+");
	long limit;

	/* Since Linux 6.12, writing -1 fails if the limit is already -1. */
	if (f && fscanf(f, "%ld", &limit) == 1 && limit == -1) {
		fclose(f);
		return;
	}
	if (!f || fseek(f, 0, SEEK_SET) || fputs("-1\n", f) < 0 || fclose(f))
		err(1, "sched_rt_runtime_us");
}

/* Disable the fair server, which reserves CPU time for normal tasks since Linux 6.12. */
static void disable_fair_server(int cpu)
{
	char path[64];
	FILE *f;

	snprintf(path, sizeof(path),
		 "/sys/kernel/debug/sched/fair_server/cpu%d/runtime", cpu);
	f = fopen(path, "w");
	if (f && (fputs("0\n", f) < 0 || fclose(f)))
		err(1, "%s", path);
}

/*
 * Spin on @cpu. Switch to SCHED_FIFO only after the parent has forked all children and closed @go.
 * Otherwise the first child could starve the parent before the others have started.
 */
static void spin_on_cpu(int cpu, double until, int go)
{
	const struct sched_param fifo = { .sched_priority = 99 };
	cpu_set_t set;
	char byte;

	CPU_ZERO(&set);
	CPU_SET(cpu, &set);
	if (sched_setaffinity(0, sizeof(set), &set) ||
	    read(go, &byte, 1) < 0 || sched_setscheduler(0, SCHED_FIFO, &fifo))
		err(1, "cannot run with SCHED_FIFO on CPU %d", cpu);
	while (now() < until)
		;
	_exit(0);
}

int main(int argc, char **argv)
{
	bool throttled = argc > 1 && !strcmp(argv[1], "-t");
	double seconds = argc == 2 + throttled ? atof(argv[argc - 1]) : 0, start = now();
	int cpus = sysconf(_SC_NPROCESSORS_ONLN);
	int cpu, go[2], status, failed = 0;

	if (seconds <= 0)
		errx(2, "usage: hog [-t] SECONDS");
	if (!throttled) {
		disable_rt_throttling();
		for (cpu = 0; cpu < cpus; cpu++)
			disable_fair_server(cpu);
	}
	if (pipe(go))
		err(1, "pipe");
	for (cpu = 0; cpu < cpus; cpu++)
		if (!fork()) {
			close(go[1]);
			spin_on_cpu(cpu, start + seconds, go[0]);
		}
	close(go[1]);
	while (wait(&status) > 0)
		failed |= status;
	printf("%.1f\n", now() - start);
	return failed != 0;
}
