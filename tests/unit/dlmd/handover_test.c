// SPDX-License-Identifier: GPL-2.0-only
/* The state that a vcs-dlmd hands over, and the program that follows: this one, in other roles. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/log.h"
#include "vcs-dlmd/handover.h"
#include "test.h"

enum { TOOK_OVER = 7, GOES_ON };

struct state {
	int number;
	char text[100];
};

static const struct state told = { 42, "a lock" };

void log_text(int priority, const char *fmt, ...)
{
}

static void write_state(struct handover *h)
{
	struct state state = told;

	if (!handover_open_save(h))
		abort();
	TRANSFER(h, state.number);
	TRANSFER(h, state.text);
	fflush(h->file);
}

static bool is_whole(int fd, struct state *state)
{
	struct handover h;

	handover_open_load(&h, fd);
	TRANSFER(&h, state->number);
	TRANSFER(&h, state->text);
	return handover_is_complete(&h);
}

static bool read_state(int fd)
{
	struct state state;

	return is_whole(fd, &state) && state.number == told.number &&
	       !strcmp(state.text, told.text);
}

static void whole_test(void **state)
{
	struct handover h;

	write_state(&h);
	assert_true(read_state(dup(fileno(h.file))));
	fclose(h.file);
}

/* Wherever it ends. */
static void cut_off_test(void **state)
{
	struct handover h;
	long len;

	write_state(&h);
	for (len = ftell(h.file) - 1; len >= 0; len--) {
		assert_int_equal(ftruncate(fileno(h.file), len), 0);
		assert_false(read_state(dup(fileno(h.file))));
	}
	fclose(h.file);
}

static void longer_test(void **state)
{
	struct handover h;

	write_state(&h);
	fputc(0, h.file);
	fflush(h.file);
	assert_false(read_state(dup(fileno(h.file))));
	fclose(h.file);
}

/* As long as a whole, but of another release. */
static void other_layout_test(void **state)
{
	struct state of_then = told, read;
	struct handover h;

	assert_true(handover_open_save(&h));
	TRANSFER(&h, of_then.text);
	TRANSFER(&h, of_then.number);
	fflush(h.file);
	assert_false(is_whole(dup(fileno(h.file)), &read));
	fclose(h.file);
}

/* How the process ends in which a daemon hands over to a program with this trial. */
static int hand_over(const char *trial)
{
	int status, fds[1] = { open("/dev/null", O_RDONLY | O_CLOEXEC) };
	struct handover h;
	pid_t pid = fork();

	if (!pid) {
		setenv("TRIAL", trial, 1);
		handover_init();
		write_state(&h);
		handover_exec(&h, "alpha", fds, 1);
		/* What it keeps is closed when something else is executed. */
		_exit(fcntl(fds[0], F_GETFD) == FD_CLOEXEC ? GOES_ON : 1);
	}
	close(fds[0]);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static void trial_test(void **state)
{
	assert_int_equal(hand_over("passes"), TOOK_OVER);
	assert_int_equal(hand_over("fails"), GOES_ON);
	assert_int_equal(hand_over("crashes"), GOES_ON);
	assert_int_equal(hand_over("hangs"), GOES_ON);
}

/* "--try FD CLUSTER" */
static int try_state(int fd)
{
	const char *trial = getenv("TRIAL");

	if (!strcmp(trial, "crashes"))
		abort();
	if (!strcmp(trial, "hangs"))
		pause();
	return strcmp(trial, "passes") || !read_state(fd);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(whole_test),
		cmocka_unit_test(cut_off_test),
		cmocka_unit_test(longer_test),
		cmocka_unit_test(other_layout_test),
		cmocka_unit_test(trial_test),
	};

	if (argc == 4 && !strcmp(argv[1], "--try"))
		return try_state(atoi(argv[2]));
	if (argc == 5 && !strcmp(argv[2], "--state"))
		return read_state(atoi(argv[3])) ? TOOK_OVER : 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
