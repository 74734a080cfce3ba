// SPDX-License-Identifier: GPL-2.0-only
/*
 * The lab's agent in a host, usually process 1.
 *
 *   agent PORT      serve the lab on this serial port
 *   agent -r TEXT   send TEXT to the lab's power switch and print the reply
 *
 * The agent runs commands, and streams their output and the kernel log. It has
 * real-time priority and is locked in memory, so a starved host can still be
 * observed. Each message is a header line, which LEN bytes may follow.
 *
 *   lab -> agent   run ID LEN            a script for /bin/sh
 *                  put ID MODE LEN PATH  write a file
 *                  get ID PATTERN        read files, which must not block
 *                  list ID PATTERN       the paths that match, one on each line
 *                  seed ID LEN           reseed the random number generator
 *                  kill ID SIGNAL        signal the process group of a script
 *                  now ID                exits at once, to sample the clock
 *                  reply FD LEN          the reply to a "request" message
 *   agent -> lab   ready BYTES NS 0      at the start, and to acknowledge input
 *                  out ID NS LEN         standard output and standard error
 *                  exit ID NS STATUS     128 + signal, if killed
 *                  kmsg 0 NS LEN         one record of /dev/kmsg
 *                  request FD NS LEN     from "agent -r"
 *
 * NS is CLOCK_MONOTONIC. Output may follow an exit, because processes that a
 * script leaves in the background keep the script's output pipe open.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/random.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#define MAX_JOBS	256
#define CHUNK		65536
#define ACK_BYTES	1024

/* A job entry stays in use until the script has exited and its output pipe is closed. */
struct job {
	unsigned long id;
	pid_t pid;		/* 0 once the script has exited */
	int pipe;		/* 0 after the end of the output */
};

enum { POLL_PORT, POLL_KMSG, POLL_CHILDREN, POLL_REQUESTS, POLL_JOBS };

/* The socket for "agent -r". It is in /dev because all namespaces share /dev, but not /run. */
static const struct sockaddr_un request_address = { AF_UNIX, "/dev/lab" };

static struct job jobs[MAX_JOBS];
static int port, kmsg, children, requests;
static char chunk[CHUNK];
static char input[CHUNK];
static size_t input_start, input_end;

#define for_each_job(job) for ((job) = jobs; (job) < jobs + MAX_JOBS; (job)++)

/*
 * While the host shuts down, the serial port accepts no data. Sleep between retries, because
 * spinning at real-time priority would delay the shutdown.
 */
static bool write_all(int fd, const char *data, size_t len)
{
	ssize_t done;

	while (len) {
		done = write(fd, data, len);
		if (done < 0 && errno != EINTR && errno != EAGAIN)
			return false;
		if (done <= 0) {
			usleep(10000);
			continue;
		}
		data += done;
		len -= done;
	}
	return true;
}

static void send_header(const char *type, unsigned long id, long value)
{
	struct timespec now;
	char line[128];

	clock_gettime(CLOCK_MONOTONIC, &now);
	write_all(port, line, snprintf(line, sizeof(line), "%s %lu %lld %ld\n", type, id,
				       now.tv_sec * 1000000000LL + now.tv_nsec, value));
}

static void send_chunk(const char *type, unsigned long id, ssize_t len)
{
	send_header(type, id, len);
	write_all(port, chunk, len);
}

/* Blocks until input arrives. The lab never sends a partial message, so the wait is short. */
static char read_byte(void)
{
	static unsigned long unacknowledged;
	ssize_t len;

	while (input_start == input_end) {
		len = read(port, input, sizeof(input));
		if (len <= 0) {
			usleep(100000);
			continue;
		}
		input_start = 0;
		input_end = len;
		unacknowledged += len;
		if (unacknowledged >= ACK_BYTES) {
			send_header("ready", unacknowledged, 0);
			unacknowledged = 0;
		}
	}
	return input[input_start++];
}

/* The result is NUL-terminated, and valid until the next call. */
static char *read_body(size_t len)
{
	static char *body;
	size_t i;

	body = realloc(body, len + 1);
	if (!body)
		err(1, "cannot allocate %zu bytes for a message", len);
	for (i = 0; i < len; i++)
		body[i] = read_byte();
	body[len] = '\0';
	return body;
}

/* Starting a shell costs more than most commands do. Returns if the script needs a shell. */
static void exec_simple_command(const char *script)
{
	char *words[64], *rest;
	size_t count = 0;

	if (strpbrk(script, "\t\n!\"#$&'()*;<>?[\\`{|~"))
		return;
	rest = strdup(script + (strncmp(script, "exec ", 5) ? 0 : 5));
	while (count < 64 && (words[count] = strtok_r(rest, " ", &rest)))
		count++;
	if (count && count < 64)
		execvp(words[0], words);
}

static void exec_script(int output, const char *script)
{
	struct sched_param normal = { .sched_priority = 0 };
	sigset_t none;

	setsid();
	sched_setscheduler(0, SCHED_OTHER, &normal);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
	dup2(output, STDOUT_FILENO);
	dup2(output, STDERR_FILENO);
	exec_simple_command(script);
	execl("/bin/sh", "sh", "-c", script, NULL);
	err(127, "/bin/sh");
}

static bool start_job(unsigned long id, const char *script)
{
	struct job *job;
	int fds[2];
	pid_t pid;

	for_each_job(job)
		if (!job->pid && !job->pipe)
			break;
	if (job == jobs + MAX_JOBS || pipe2(fds, O_CLOEXEC))
		return false;
	pid = fork();
	if (!pid)
		exec_script(fds[1], script);
	close(fds[1]);
	if (pid < 0) {
		close(fds[0]);
		return false;
	}
	fcntl(fds[0], F_SETFL, O_NONBLOCK);
	*job = (struct job){ .id = id, .pid = pid, .pipe = fds[0] };
	return true;
}

static bool put_file(const char *path, mode_t mode, const char *data, size_t len)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
	bool ok;

	if (fd < 0)
		return false;
	fchmod(fd, mode);
	ok = write_all(fd, data, len);
	return !close(fd) && ok;
}

static bool send_file_contents(unsigned long id, const char *pattern)
{
	ssize_t len = 0;
	glob_t found;
	size_t i;
	int fd;

	if (glob(pattern, 0, NULL, &found))
		return false;
	for (i = 0; i < found.gl_pathc && !len; i++) {
		fd = open(found.gl_pathv[i], O_RDONLY | O_CLOEXEC);
		while ((len = read(fd, chunk, sizeof(chunk))) > 0)
			send_chunk("out", id, len);
		close(fd);
	}
	globfree(&found);
	return !len;
}

static void send_matching_paths(unsigned long id, const char *pattern)
{
	glob_t found;

	if (glob(pattern, 0, NULL, &found))
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		send_chunk("out", id, snprintf(chunk, sizeof(chunk), "%s\n", found.gl_pathv[i]));
	globfree(&found);
}

/*
 * Without a reseed, hosts that are restored from the same snapshot would generate identical random
 * numbers for a minute.
 */
static bool reseed_random(const char *data, size_t len)
{
	struct rand_pool_info *pool = (void *)chunk;
	int fd = open("/dev/urandom", O_RDWR | O_CLOEXEC);
	bool ok;

	pool->entropy_count = 8 * len;
	pool->buf_size = len;
	memcpy(pool->buf, data, len);
	ok = !ioctl(fd, RNDADDENTROPY, pool) && !ioctl(fd, RNDRESEEDCRNG);
	close(fd);
	return ok;
}

static void read_and_run_command(void)
{
	char line[512], path[400], byte;
	unsigned long id;
	unsigned int arg;
	struct job *job;
	size_t len = 0;

	while ((byte = read_byte()) != '\n')
		if (len < sizeof(line) - 1)
			line[len++] = byte;
	line[len] = '\0';
	if (sscanf(line, "now %lu", &id) == 1) {
		send_header("exit", id, 0);
	} else if (sscanf(line, "run %lu %zu", &id, &len) == 2) {
		if (!start_job(id, read_body(len)))
			send_header("exit", id, 126);
	} else if (sscanf(line, "put %lu %o %zu %399s", &id, &arg, &len, path) == 4) {
		send_header("exit", id, !put_file(path, arg, read_body(len), len));
	} else if (sscanf(line, "get %lu %399s", &id, path) == 2) {
		send_header("exit", id, !send_file_contents(id, path));
	} else if (sscanf(line, "list %lu %399s", &id, path) == 2) {
		send_matching_paths(id, path);
		send_header("exit", id, 0);
	} else if (sscanf(line, "seed %lu %zu", &id, &len) == 2) {
		send_header("exit", id, !reseed_random(read_body(len), len));
	} else if (sscanf(line, "reply %u %zu", &arg, &len) == 2) {
		send(arg, read_body(len), len, MSG_NOSIGNAL);
		close(arg);
	} else if (sscanf(line, "kill %lu %u", &id, &arg) == 2) {
		for_each_job(job)
			if (job->pid && job->id == id)
				kill(-job->pid, arg);
	}
}

static void forward_output(struct job *job)
{
	ssize_t len = -1;

	while (job->pipe && (len = read(job->pipe, chunk, sizeof(chunk))) > 0)
		send_chunk("out", job->id, len);
	if (!len) {
		close(job->pipe);
		job->pipe = 0;
	}
}

static void reap_children(void)
{
	struct signalfd_siginfo info;
	struct job *job;
	int status;
	pid_t pid;

	while (read(children, &info, sizeof(info)) > 0)
		;
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		for_each_job(job) {
			if (job->pid != pid)
				continue;
			forward_output(job);
			send_header("exit", job->id, WIFEXITED(status) ? WEXITSTATUS(status) :
				    128 + WTERMSIG(status));
			job->pid = 0;
		}
	}
}

static void forward_kernel_log(void)
{
	ssize_t len;

	/* EPIPE: records were overwritten; continue with the oldest one left. */
	while ((len = read(kmsg, chunk, sizeof(chunk))) > 0 || (len < 0 && errno == EPIPE))
		if (len > 0)
			send_chunk("kmsg", 0, len);
}

/* Forwards an "agent -r" request. Its connection stays open until the lab replies, if ever. */
static void forward_request(void)
{
	int fd = accept4(requests, NULL, NULL, SOCK_CLOEXEC);
	ssize_t len = read(fd, chunk, sizeof(chunk));

	if (len > 0)
		send_chunk("request", fd, len);
	else
		close(fd);
}

static void poll_once(void)
{
	struct pollfd fds[POLL_JOBS + MAX_JOBS] = {
		[POLL_PORT] = { port, POLLIN, 0 },
		[POLL_KMSG] = { kmsg, POLLIN, 0 },
		[POLL_CHILDREN] = { children, POLLIN, 0 },
		[POLL_REQUESTS] = { requests, POLLIN, 0 },
	};
	bool buffered = input_start < input_end;
	int i;

	for (i = 0; i < MAX_JOBS; i++)
		fds[POLL_JOBS + i] = (struct pollfd){ jobs[i].pipe ?: -1, POLLIN, 0 };
	if (poll(fds, POLL_JOBS + MAX_JOBS, buffered ? 0 : -1) < 0)
		return;
	if (fds[POLL_KMSG].revents)
		forward_kernel_log();
	for (i = 0; i < MAX_JOBS; i++)
		if (fds[POLL_JOBS + i].revents)
			forward_output(&jobs[i]);
	if (fds[POLL_CHILDREN].revents)
		reap_children();
	if (fds[POLL_REQUESTS].revents)
		forward_request();
	if (fds[POLL_PORT].revents || buffered)
		read_and_run_command();
}

static int send_request(const char *text)
{
	int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0);
	ssize_t len;

	if (connect(fd, (const void *)&request_address, sizeof(request_address)) ||
	    !write_all(fd, text, strlen(text)))
		err(1, "%s", request_address.sun_path);
	len = read(fd, chunk, sizeof(chunk));
	return len < 0 || !write_all(STDOUT_FILENO, chunk, len);
}

static void open_descriptors(const char *path)
{
	struct termios mode;
	sigset_t child;

	port = open(path, O_RDWR | O_NOCTTY | O_CLOEXEC);
	if (port < 0)
		err(1, "%s", path);
	if (!tcgetattr(port, &mode)) {
		cfmakeraw(&mode);
		tcsetattr(port, TCSANOW, &mode);
	}
	kmsg = open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	sigprocmask(SIG_BLOCK, &child, NULL);
	children = signalfd(-1, &child, SFD_NONBLOCK | SFD_CLOEXEC);
	requests = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	if (bind(requests, (const void *)&request_address, sizeof(request_address)) ||
	    listen(requests, 16))
		err(1, "%s", request_address.sun_path);
}

int main(int argc, char **argv)
{
	struct sched_param highest = { .sched_priority = sched_get_priority_max(SCHED_RR) };

	if (argc == 3 && !strcmp(argv[1], "-r"))
		return send_request(argv[2]);
	if (argc != 2)
		errx(2, "usage: agent PORT | agent -r TEXT");
	open_descriptors(argv[1]);
	mlockall(MCL_CURRENT | MCL_FUTURE);
	sched_setscheduler(0, SCHED_RR, &highest);
	send_header("ready", 0, 0);
	while (true)
		poll_once();
}
