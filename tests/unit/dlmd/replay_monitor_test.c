// SPDX-License-Identifier: GPL-2.0-only
/* Tests which messages in the kernel log count as a journal replay in progress. */
#include <fcntl.h>
#include <stddef.h>
#include "vcs-dlmd/kmsg.h"
#include "vcs-dlmd/replay_monitor.h"
#include "test.h"

#define GFS2(text)	"gfs2: fsid=lab:gfs.0: " text "\n"
#define LOOKING(jid)	GFS2("jid=" #jid ": Looking at journal...")
#define STILL_IN_PROGRESS(...)	in_progress((const char *const[]){ __VA_ARGS__, NULL })
#define IN_PROGRESS(...)	(replay_monitor_reset(&monitor), STILL_IN_PROGRESS(__VA_ARGS__))

static const char *const *messages;
static struct replay_monitor monitor;
static bool log_is_unreadable;

int __wrap_kmsg_open(void)
{
	return open(log_is_unreadable ? "" : "/dev/null", O_RDONLY);
}

void __wrap_kmsg_read(int fd, void (*handle)(uint64_t seq, const char *message, void *arg),
		      void *arg)
{
	for (uint64_t seq = 0; messages[seq]; seq++)
		handle(seq, messages[seq], arg);
}

static bool in_progress(const char *const *log)
{
	messages = log;
	return replay_is_in_progress(&monitor, "lab", "gfs");
}

static void replay_begins_once_the_journal_is_locked(void **state)
{
	assert_false(IN_PROGRESS(GFS2("jid=3: Trying to acquire journal glock...")));
	assert_true(IN_PROGRESS(LOOKING(3), GFS2("jid=3: Replaying journal...0x1 to 0x9")));
}

static void replay_ends_with_any_result(void **state)
{
	assert_false(IN_PROGRESS(LOOKING(3), GFS2("recover jid 3 result success")));
	assert_false(IN_PROGRESS(LOOKING(3), GFS2("jid=3: Done")));
	assert_false(IN_PROGRESS(LOOKING(3), GFS2("jid=3: Failed")));
	assert_true(IN_PROGRESS(LOOKING(3), GFS2("jid=3: Done"), LOOKING(3)));
}

static void journals_and_filesystems_are_distinguished(void **state)
{
	assert_true(IN_PROGRESS(LOOKING(3), LOOKING(2), GFS2("jid=2: Done")));
	assert_true(IN_PROGRESS(LOOKING(3), "gfs2: fsid=lab:gfs2.0: jid=3: Done\n"));
	assert_true(IN_PROGRESS(LOOKING(3), "gfs2: fsid=lab:gfs.1.0: jid=3: Done\n"));
}

static void replay_outlasts_its_first_message(void **state)
{
	replay_monitor_reset(&monitor);
	messages = (const char *const[]){ LOOKING(3), NULL };
	assert_true(replay_monitor_update(&monitor, "lab", "gfs"));
	assert_true(STILL_IN_PROGRESS("an unrelated message\n"));
	assert_false(STILL_IN_PROGRESS(GFS2("jid=3: Done")));
}

/* Waiting would hang every recovery after a second failure. */
static void unreadable_log_shows_no_replay(void **state)
{
	log_is_unreadable = true;
	assert_false(IN_PROGRESS(LOOKING(3)));
	log_is_unreadable = false;
	assert_true(STILL_IN_PROGRESS(LOOKING(3)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replay_begins_once_the_journal_is_locked),
		cmocka_unit_test(replay_ends_with_any_result),
		cmocka_unit_test(journals_and_filesystems_are_distinguished),
		cmocka_unit_test(replay_outlasts_its_first_message),
		cmocka_unit_test(unreadable_log_shows_no_replay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
