// SPDX-License-Identifier: GPL-2.0-only
/*
 * Print the frequency of the time stamp counter in kHz, measured against CLOCK_MONOTONIC. QEMU's
 * emulation passes the counter through, but an emulated kernel cannot calibrate the counter while
 * the build machine is busy. The lab therefore passes this value to the kernel as tsc_early_khz.
 */
#include <stdio.h>
#include <time.h>
#include <x86intrin.h>

struct sample {
	unsigned long long tsc, ns;
};

/* Samples both clocks repeatedly, and keeps the sample that took the least time to read. */
static struct sample sample_clocks(void)
{
	unsigned long long before, after, best = ~0ULL;
	struct sample sample = { 0 };
	struct timespec ts;
	int i;

	for (i = 0; i < 200; i++) {
		before = __rdtsc();
		clock_gettime(CLOCK_MONOTONIC, &ts);
		after = __rdtsc();
		if (after - before < best) {
			best = after - before;
			sample.tsc = before + best / 2;
			sample.ns = ts.tv_sec * 1000000000ULL + ts.tv_nsec;
		}
	}
	return sample;
}

int main(void)
{
	struct timespec pause = { .tv_nsec = 250 * 1000 * 1000 };
	struct sample a = sample_clocks(), b;

	nanosleep(&pause, NULL);
	b = sample_clocks();
	printf("%llu\n", (b.tsc - a.tsc) * 1000000 / (b.ns - a.ns));
	return 0;
}
