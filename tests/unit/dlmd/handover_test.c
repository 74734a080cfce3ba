// SPDX-License-Identifier: GPL-2.0-only
/* Tests the state handover of vcs-dlmd. This test program also acts as the new daemon. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/log.h"
#include "vcs-dlmd/handover.h"
#include "test.h"

enum { TOOK_OVER = 7, CONTINUED };

struct state {
	int number;
	char text[100];
};

static const struct state expected = { 42, "a lock" };

void log_text(int priority, const char *fmt, ...)
{
}

static void save_test_state(struct handover *h)
{
	struct state state = expected;

	if (!handover_open_save(h))
		abort();
	SAVE_OR_RESTORE(h, state.number);
	SAVE_OR_RESTORE(h, state.text);
	fflush(h->file);
}

static bool try_load_state(int fd, struct state *state)
{
	struct handover h;

	handover_open_load(&h, fd);
	SAVE_OR_RESTORE(&h, state->number);
	SAVE_OR_RESTORE(&h, state->text);
	return handover_is_fully_read(&h);
}

static bool load_and_verify_state(int fd)
{
	struct state state;

	return try_load_state(fd, &state) && state.number == expected.number &&
	       !strcmp(state.text, expected.text);
}

static void complete_state_is_accepted(void **state)
{
	struct handover h;

	save_test_state(&h);
	assert_true(load_and_verify_state(dup(fileno(h.file))));
	fclose(h.file);
}

static void truncated_state_is_refused(void **state)
{
	struct handover h;
	long len;

	save_test_state(&h);
	for (len = ftell(h.file) - 1; len >= 0; len--) {
		assert_int_equal(ftruncate(fileno(h.file), len), 0);
		assert_false(load_and_verify_state(dup(fileno(h.file))));
	}
	fclose(h.file);
}

static void state_with_trailing_data_is_refused(void **state)
{
	struct handover h;

	save_test_state(&h);
	fputc(0, h.file);
	fflush(h.file);
	assert_false(load_and_verify_state(dup(fileno(h.file))));
	fclose(h.file);
}

/* The state has the right length, but the layout of another release. */
static void state_with_different_layout_is_refused(void **state)
{
	struct state reordered = expected, read;
	struct handover h;

	assert_true(handover_open_save(&h));
	SAVE_OR_RESTORE(&h, reordered.text);
	SAVE_OR_RESTORE(&h, reordered.number);
	fflush(h.file);
	assert_false(try_load_state(dup(fileno(h.file)), &read));
	fclose(h.file);
}

/* Returns the exit status of a handover in which the "--try" run behaves as @try_mode specifies. */
static int run_handover_in_child(const char *try_mode)
{
	int status, fds[1] = { open("/dev/null", O_RDONLY | O_CLOEXEC) };
	struct handover h;
	pid_t pid = fork();

	if (!pid) {
		setenv("TRY_MODE", try_mode, 1);
		handover_init();
		save_test_state(&h);
		handover_exec(&h, "alpha", fds, 1);
		/* After a failed handover, the descriptors must be close-on-exec again. */
		_exit(fcntl(fds[0], F_GETFD) == FD_CLOEXEC ? CONTINUED : 1);
	}
	close(fds[0]);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void new_daemon_is_executed_only_after_successful_trial_run(void **state)
{
	assert_int_equal(run_handover_in_child("passes"), TOOK_OVER);
	assert_int_equal(run_handover_in_child("fails"), CONTINUED);
	assert_int_equal(run_handover_in_child("crashes"), CONTINUED);
	assert_int_equal(run_handover_in_child("hangs"), CONTINUED);
}

/* Acts as the new daemon when it is run with "--try FD CLUSTER". Returns the exit status. */
static int check_state_as_new_daemon(int fd)
{
	const char *try_mode = getenv("TRY_MODE");

	if (!strcmp(try_mode, "crashes"))
		abort();
	if (!strcmp(try_mode, "hangs"))
		pause();
	return strcmp(try_mode, "passes") || !load_and_verify_state(fd);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(complete_state_is_accepted),
		cmocka_unit_test(truncated_state_is_refused),
		cmocka_unit_test(state_with_trailing_data_is_refused),
		cmocka_unit_test(state_with_different_layout_is_refused),
		cmocka_unit_test(new_daemon_is_executed_only_after_successful_trial_run),
	};

	if (argc == 4 && !strcmp(argv[1], "--try"))
		return check_state_as_new_daemon(atoi(argv[2]));
	if (argc == 5 && !strcmp(argv[2], "--state"))
		return load_and_verify_state(atoi(argv[3])) ? TOOK_OVER : 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
