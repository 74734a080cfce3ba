// SPDX-License-Identifier: GPL-2.0-only
/* The skeleton of a daemon. */
#include <err.h>
#include <fcntl.h>
#include <getopt.h>
#include <limits.h>
#include <malloc.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <systemd/sd-daemon.h>
#include "daemon.h"
#include "file.h"

#define EXIT_USAGE	2
#define STACK_SIZE	(512 << 10)	/* of a thread; small, because it is locked into RAM */
#define OPTIONS_MAX	(DAEMON_OPTIONS_MAX + 2)

static const struct daemon *self;
static struct loop *loop;
static bool in_foreground;
static int exit_status = -1;	/* until daemon_stop() */

void daemon_usage_error(const char *fmt, ...)
{
	va_list args;

	va_start(args);
	vwarnx(fmt, args);
	va_end(args);
	fputs(self->usage, stderr);
	exit(EXIT_USAGE);
}

char **daemon_parse_args(const struct daemon *daemon, int argc, char **argv)
{
	struct daemon_option own[OPTIONS_MAX + 1] = {
		{ .name = "help", .letter = 'h' },
		{ "foreground", 'f', .flag = &in_foreground },
	};
	struct option options[OPTIONS_MAX + 1] = {};
	char letters[2 * OPTIONS_MAX + 1] = "", *end = letters;
	int c;

	self = daemon;
	/* A socket must not become descriptor 0 to 2, which children redirect. */
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) < 0)
			err(1, "/dev/null");
	/* If SIGCHLD were inherited as ignored, the exit statuses of children would be lost. */
	signal(SIGCHLD, SIG_DFL);

	memcpy(own + 2, daemon->options, sizeof(daemon->options));
	for (int i = 0; own[i].name; i++) {
		options[i] = (struct option){
			own[i].name, !!own[i].value, NULL, own[i].letter ?: UCHAR_MAX + 1 + i,
		};
		if (own[i].letter)
			end += sprintf(end, own[i].value ? "%c:" : "%c", own[i].letter);
	}
	while ((c = getopt_long(argc, argv, letters, options, NULL)) != -1) {
		int i = 0;

		if (c == 'h' || c == '?') {
			fputs(daemon->usage, c == 'h' ? stdout : stderr);
			exit(c == 'h' ? 0 : EXIT_USAGE);
		}
		while (options[i].val != c)
			i++;
		if (own[i].value)
			*own[i].value = optarg;
		else
			*own[i].flag = true;
	}
	if (optind < argc && !daemon->has_operands)
		daemon_usage_error("unexpected argument \"%s\"", argv[optind]);
	return argv + optind;
}

bool fd_is_journal(int fd)
{
	const char *stream = getenv("JOURNAL_STREAM");
	char name[48];
	struct stat st;

	if (!stream || fstat(fd, &st))
		return false;
	snprintf(name, sizeof(name), "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
	return !strcmp(stream, name);
}

void daemon_protect_from_starvation(void)
{
	if (!file_write_value("-1000", "/proc/self/oom_score_adj"))
		log_text(LOG_WARNING, "cannot exempt the daemon from the OOM killer: %m");
	/* Each thread's own arena would be locked into RAM. */
	mallopt(M_ARENA_MAX, 1);
	if (mlockall(MCL_CURRENT | MCL_FUTURE))
		log_text(LOG_WARNING, "cannot lock memory: %m");
	if (prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0))
		log_text(LOG_WARNING,
			 "cannot set PR_SET_IO_FLUSHER; memory allocations may block on cluster I/O: %m");
	/*
	 * Nice -20 is the priority of the workqueues of vcs.ko. A real-time policy would be worse.
	 * Real-time throttling guarantees some CPU time to normal tasks only, so other real-time
	 * tasks could starve the daemon until systemd's watchdog and the kernel's timeout expired.
	 */
	if (sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){}) ||
	    setpriority(PRIO_PROCESS, 0, PRIO_MIN))
		log_text(LOG_WARNING, "cannot raise the scheduling priority: %m");
}

static int open_signalfd(bool hangup)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	if (hangup)
		sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigprocmask(SIG_BLOCK, &set, NULL);
	signal(SIGPIPE, SIG_IGN);
	fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (fd < 0)
		err(1, "signalfd");
	return fd;
}

/*
 * Sends a message without sd_notify(), for two reasons. sd_notify() blocks if systemd stalls and
 * the socket's queue fills up, which would halt recovery. It also looks up the socket's path on
 * each call, and so fails if the file in /run has been deleted. systemd would then kill the daemon.
 */
static bool notify_without_blocking(const char *text)
{
	static int fd = -1;
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	const char *path = getenv("NOTIFY_SOCKET") ?: "";
	size_t len = strlen(path);

	if ((*path != '/' && *path != '@') || len >= sizeof(to.sun_path))
		return false;
	memcpy(to.sun_path, path, len);
	if (*path == '@')
		to.sun_path[0] = '\0';

	bool is_connected = fd >= 0;

	if (!is_connected) {
		fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
		is_connected = !connect(fd, (struct sockaddr *)&to,
					offsetof(struct sockaddr_un, sun_path) + len);
	}
	if (is_connected && send(fd, text, strlen(text), MSG_NOSIGNAL) >= 0)
		return true;
	if (!is_connected || errno != EAGAIN)
		close(take_fd(fd));
	return false;
}

/* A failure is not logged, because systemd itself reports a missed keep-alive. */
static void send_keepalive(struct watch *timer)
{
	uint64_t limit_us;

	if (sd_watchdog_enabled(0, &limit_us) <= 0)
		return;
	notify_without_blocking("WATCHDOG=1");
	loop_start_timer(loop, timer, limit_us / 6000, send_keepalive);
}

void daemon_set_status(const char *fmt, ...)
{
	static char last[256];
	char text[sizeof(last)] = "STATUS=";
	va_list args;

	va_start(args);
	vsnprintf(text + strlen(text), sizeof(text) - strlen(text), fmt, args);
	va_end(args);
	if (strcmp(last, text) && notify_without_blocking(text))
		strcpy(last, text);
}

static void on_signal(struct watch *watch)
{
	struct signalfd_siginfo info;

	if (read(watch->fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo == SIGHUP) {
		if (self->reload)
			self->reload();
	} else if (self->terminate) {
		self->terminate(info.ssi_signo);
	} else {
		daemon_stop(0);
	}
}

static void detach_and_protect(void)
{
	/* If stderr is connected to the journal, logging to it would duplicate each message. */
	bool terminal = in_foreground && !fd_is_journal(STDERR_FILENO);

	if (!in_foreground && daemon(0, 0))
		err(1, "daemon");
	log_open(self->name, LOG_SOCKET, terminal);
	daemon_protect_from_starvation();
}

struct loop *daemon_start(void)
{
	static struct watch signals, keepalive;
	/* A SIGHUP must not end the daemon while it locks its memory. */
	int fd = open_signalfd(true);

	detach_and_protect();
	loop = loop_new();
	loop_watch(loop, &signals, fd, on_signal);
	loop_start_timer(loop, &keepalive, 0, send_keepalive);
	return loop;
}

bool daemon_start_thread(void *(*run)(void *arg), void *arg)
{
	pthread_attr_t attr;
	pthread_t thread;

	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_SIZE);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	errno = pthread_create(&thread, &attr, run, arg);
	pthread_attr_destroy(&attr);
	return !errno;
}

int daemon_start_without_loop(void)
{
	detach_and_protect();
	return open_signalfd(false);
}

void daemon_ready(void)
{
	sd_notify(0, "READY=1");
}

void daemon_stop(int status)
{
	if (exit_status < 0)
		exit_status = status;
}

int daemon_run(void)
{
	while (exit_status < 0) {
		int ms = self->work ? self->work() : -1;

		if (exit_status < 0)
			loop_run_once(loop, ms);
	}
	if (!exit_status)
		sd_notify(0, "STOPPING=1");
	return exit_status;
}
