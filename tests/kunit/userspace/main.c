// SPDX-License-Identifier: GPL-2.0-only
/*
 * Runs the linked KUnit suites. Each test case becomes a scripted case of the seed driver. The seed
 * decides the order in which tasks run.
 */
#include <unistd.h>

#include "kunit.h"
#include "tests/model/driver.h"

#define CASES_MAX	512

static struct model_case cases[CASES_MAX + 1];
static struct {
	const struct kunit_suite *suite;
	const struct kunit_case *test_case;
} origins[CASES_MAX];
static int nr_cases;

/* Linked only into the programs that run on the whole core. */
__attribute__((weak)) void core_init(void);

void kunit_fail(struct kunit *test, bool fatal, const char *file, int line,
		const char *format, ...)
{
	va_list args;

	test->failures++;
	printf("%s:%d: ", file, line);
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	putchar('\n');
	if (fatal)
		_exit(EXIT_FAILURE);
}

static void run_case(uint64_t seed)
{
	const struct kunit_suite *suite = origins[model_current_case - cases].suite;
	struct kunit test = { .failures = 0 };

	task_seed_random(seed);
	if (core_init)
		core_init();
	if (suite->init && suite->init(&test))
		model_fail("the init function of the suite failed");
	origins[model_current_case - cases].test_case->run_case(&test);
	if (suite->exit)
		suite->exit(&test);
	_exit(test.failures ? EXIT_FAILURE : EXIT_SUCCESS);
}

void kunit_add(const struct kunit_suite *suite)
{
	const struct kunit_case *test_case;
	char *name;

	for (test_case = suite->test_cases; test_case->run_case; test_case++) {
		if (nr_cases == CASES_MAX ||
		    asprintf(&name, "%s.%s", suite->name, test_case->name) < 0)
			abort();
		origins[nr_cases].suite = suite;
		origins[nr_cases].test_case = test_case;
		cases[nr_cases++] = (struct model_case){ name, run_case };
	}
}

int main(int argc, char **argv)
{
	static const struct model model = { .cases = cases };

	return model_main(&model, argc, argv);
}
