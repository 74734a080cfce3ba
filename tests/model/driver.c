// SPDX-License-Identifier: GPL-2.0-only
/*
 * The seed driver: command line, one child process for each seed or scripted case, failure reports
 * and coverage counters. tests/model/program.py reads the "ok" and "not ok" lines of --cases.
 */
#include <fnmatch.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "driver.h"

#define COUNTERS_MAX	128
#define OPTIONS_MAX	32
#define CPU_SECONDS_MAX	30	/* CPU time limit per seed, to end a livelock */
#define EXIT_USAGE	2

struct counter {
	const char *event;
	uint64_t count;
	bool required;
};

bool model_verbose;
const struct model_case *model_current_case;

static const struct model *model;
static const char *program;
static struct counter *counters;	/* shared with the child processes */

static struct {
	uint64_t from, seeds;
	const char *only_case;
	bool cases, keep_going, require_coverage;
} args = { .from = 1, .seeds = 100 };

static void print_timestamped_line(const char *prefix, const char *fmt, va_list ap)
{
	if (model->now_ns)
		printf("[%11.6f] ", model->now_ns() / 1e9);
	fputs(prefix, stdout);
	vprintf(fmt, ap);
	putchar('\n');
}

void model_log(const char *fmt, ...)
{
	va_list ap;

	if (!model_verbose)
		return;
	va_start(ap, fmt);
	print_timestamped_line("", fmt, ap);
	va_end(ap);
}

void model_fail(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	print_timestamped_line("FAILED: ", fmt, ap);
	va_end(ap);
	_exit(EXIT_FAILURE);
}

static struct counter *find_or_add_counter(const char *event)
{
	struct counter *counter;

	for (counter = counters; counter < counters + COUNTERS_MAX; counter++) {
		if (!counter->event)
			counter->event = event;
		if (!strcmp(counter->event, event))
			return counter;
	}
	model_fail("more than %d coverage counters", COUNTERS_MAX);
}

void model_cover(const char *event, uint64_t count)
{
	find_or_add_counter(event)->count += count;
}

void model_require_coverage(const char *event)
{
	find_or_add_counter(event)->required = true;
}

/* Returns false if required coverage is missing. */
static bool report_coverage(void)
{
	bool complete = true;
	int i;

	for (i = 0; i < COUNTERS_MAX && counters[i].event; i++) {
		bool missing = args.require_coverage && counters[i].required &&
			       !counters[i].count;

		printf("%10" PRIu64 " x %s%s\n", counters[i].count, counters[i].event,
		       missing ? ": REQUIRED, but never happened" : "");
		complete &= !missing;
	}
	return complete;
}

static void print_replay_command(const char *case_name, uint64_t seed)
{
	const struct model_option *option;

	printf("to replay: %s", program);
	for (option = model->options; option && option->name; option++) {
		if (option->flag && *option->flag)
			printf(" --%s", option->name);
		if (option->number && *option->number)
			printf(" --%s %u", option->name, *option->number);
	}
	if (case_name)
		printf(" --case %s", case_name);
	printf(" --seed %" PRIu64 " -v\n", seed);
}

static bool run_in_child(void (*run)(uint64_t seed), const char *case_name, uint64_t seed)
{
	const struct rlimit cpu_limit = { CPU_SECONDS_MAX, CPU_SECONDS_MAX + 1 };
	pid_t pid = fork();
	int status;

	if (!pid) {
		setrlimit(RLIMIT_CPU, &cpu_limit);
		run(seed);
		exit(EXIT_SUCCESS);
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid) {
		perror("cannot run a child process");
		exit(EXIT_FAILURE);
	}
	if (WIFSIGNALED(status))
		printf("FAILED: %s\n", strsignal(WTERMSIG(status)));
	if (status)
		print_replay_command(case_name, seed);
	return !status;
}

static bool run_cases(void)
{
	const struct model_case *test;
	unsigned int ran = 0, failed = 0;

	for (test = model->cases; test && test->name; test++) {
		bool passed;

		if (args.only_case && fnmatch(args.only_case, test->name, 0))
			continue;
		model_current_case = test;
		passed = run_in_child(test->run, test->name, args.from);
		printf("%s %s\n", passed ? "ok" : "not ok", test->name);
		ran++;
		failed += !passed;
	}
	printf("%u cases, %u failed\n", ran, failed);
	return ran && !failed;
}

static bool run_seeds(void)
{
	uint64_t ran, failed = 0;
	bool complete;

	for (ran = 0; ran < args.seeds && (!failed || args.keep_going); ran++)
		failed += !run_in_child(model->run, NULL, args.from + ran);
	/* Check the coverage only if all seeds have run. */
	complete = ran == args.seeds && report_coverage();
	printf("%" PRIu64 " seeds from %" PRIu64 ", %" PRIu64 " failed\n", ran, args.from, failed);
	return complete && !failed;
}

static _Noreturn void print_usage_and_exit(void)
{
	const struct model_option *option;

	printf("usage: %s [options]\n"
	       "  --seeds N           run N seeds (default: 100)\n"
	       "  --from S            start with seed S (default: 1)\n"
	       "  --seed S            run only seed S\n"
	       "  --keep-going        continue after a failed seed\n"
	       "  --require-coverage  fail if a required event never happens\n"
	       "  --cases             run the scripted cases in place of seeds\n"
	       "  --case PATTERN      run the matching scripted cases\n"
	       "  -v                  log every event\n", program);
	for (option = model->options; option && option->name; option++)
		printf("  --%-17s %s\n", option->name, option->help);
	exit(EXIT_USAGE);
}

static uint64_t parse_number(const char *text)
{
	char *end;
	uint64_t number = strtoull(text, &end, 0);

	if (end == text || *end)
		print_usage_and_exit();
	return number;
}

static void parse_arguments(int argc, char **argv)
{
	enum { FIRST_MODEL_OPTION = 256 };
	struct option options[OPTIONS_MAX] = {
		{ "seeds", required_argument, NULL, 'n' },
		{ "from", required_argument, NULL, 'f' },
		{ "seed", required_argument, NULL, 's' },
		{ "keep-going", no_argument, NULL, 'k' },
		{ "require-coverage", no_argument, NULL, 'r' },
		{ "cases", no_argument, NULL, 'C' },
		{ "case", required_argument, NULL, 'c' },
		{ "help", no_argument, NULL, 'h' },
	};
	const struct model_option *extra;
	struct option *next = options;
	int c;

	while (next->name)
		next++;
	for (extra = model->options; extra && extra->name; extra++)
		*next++ = (struct option){
			.name = extra->name,
			.has_arg = extra->number ? required_argument : no_argument,
			.val = FIRST_MODEL_OPTION + (extra - model->options),
		};

	while ((c = getopt_long(argc, argv, "v", options, NULL)) != -1) {
		switch (c) {
		case 'n':
			args.seeds = parse_number(optarg);
			break;
		case 's':
			args.seeds = 1;
			args.from = parse_number(optarg);
			break;
		case 'f':
			args.from = parse_number(optarg);
			break;
		case 'k':
			args.keep_going = true;
			break;
		case 'r':
			args.require_coverage = true;
			break;
		case 'c':
		case 'C':
			args.cases = true;
			args.only_case = optarg;
			break;
		case 'v':
			model_verbose = true;
			break;
		default:
			if (c < FIRST_MODEL_OPTION)
				print_usage_and_exit();
			extra = &model->options[c - FIRST_MODEL_OPTION];
			if (extra->number)
				*extra->number = parse_number(optarg);
			else
				*extra->flag = true;
		}
	}
	if (optind != argc)
		print_usage_and_exit();
}

int model_main(const struct model *description, int argc, char **argv)
{
	bool passed;

	model = description;
	program = argv[0];
	/* Line buffering keeps fork() and _exit() from repeating or losing output. */
	setvbuf(stdout, NULL, _IOLBF, 0);
	counters = mmap(NULL, COUNTERS_MAX * sizeof(*counters), PROT_READ | PROT_WRITE,
			MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (counters == MAP_FAILED) {
		perror("mmap");
		return EXIT_FAILURE;
	}
	parse_arguments(argc, argv);
	if (model->setup && !model->setup())
		print_usage_and_exit();
	args.cases |= !model->run;
	if (args.cases)
		passed = run_cases();
	else
		passed = run_seeds();
	return passed ? EXIT_SUCCESS : EXIT_FAILURE;
}
