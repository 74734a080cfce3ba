// SPDX-License-Identifier: GPL-2.0-only
/*
 * Runs vcsctl's main() on the host of a scenario: scenario ROOT ARGUMENTS...
 *
 * test_scenarios.py starts this in namespaces of its own, and has written the host's files and
 * ROOT/state. No function of vcsctl is replaced. Waiting takes almost no real time: it
 * advances the clock of the calling thread.
 */
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/sysinfo.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <systemd/sd-event.h>
#include <time.h>
#include "lib/cluster/guestd_client.h"
#include "lib/sys/array.h"
#include "lib/sys/strbuf.h"
#include "fake_kernel.h"
#include "scenario.h"

#define NOW		1800014400	/* 2027-01-15 12:00:00 UTC */
#define REAL_POLL_MS	5		/* a reply on loopback needs no longer */

typeof(clock_gettime) __real_clock_gettime;
typeof(connect) __real_connect;
typeof(ioctl) __real_ioctl;
typeof(poll) __real_poll;
typeof(sendto) __real_sendto;
typeof(sd_event_add_time) __real_sd_event_add_time;
typeof(sd_event_source_set_time) __real_sd_event_source_set_time;

static thread_local int64_t skipped_ms;

static const char *host_value(const char *key)
{
	return line_value(line_next(stage, "host"), key);
}

static int host_number(const char *key)
{
	return atoi(host_value(key) ?: "0");
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	__real_clock_gettime(clock, now);
	if (clock == CLOCK_REALTIME && host_value("clock_offset")) {
		now->tv_sec += host_number("clock_offset");
		return 0;
	}
	int64_t ns = now->tv_sec * 1000000000LL + now->tv_nsec;

	if (clock == CLOCK_REALTIME)
		ns = NOW * 1000000000LL;
	else if (host_value("uptime"))
		ns = host_number("uptime") * 1000000000LL;
	ns += skipped_ms * 1000000;
	*now = (struct timespec){ ns / 1000000000, ns % 1000000000 };
	return 0;
}

time_t __wrap_time(time_t *)
{
	return NOW + skipped_ms / 1000;
}

unsigned int __wrap_sleep(unsigned int seconds)
{
	skipped_ms += seconds * 1000;
	return 0;
}

int __wrap_usleep(useconds_t us)
{
	skipped_ms += us / 1000;
	return 0;
}

/* A child process behind a pipe or a pidfd gets real time. */
int __wrap_poll(struct pollfd *fds, nfds_t nr, int ms)
{
	struct stat st;

	for_each_in(entry, fds, nr)
		if ((!fstat(entry->fd, &st) && S_ISFIFO(st.st_mode)) ||
		    !pidfd_send_signal(entry->fd, 0, NULL, 0))
			return __real_poll(fds, nr, ms);
	if (scenario_refusal("events", &(const char *){}))
		fake_push_errno(scenario_refusal("events", &(const char *){}));
	int ready = __real_poll(fds, nr, ms > REAL_POLL_MS ? REAL_POLL_MS : ms);

	if (!ready && ms > REAL_POLL_MS)
		skipped_ms += host_value("uptime") ? ms : ms - REAL_POLL_MS;
	return ready;
}

int __wrap___poll_chk(struct pollfd *fds, nfds_t nr, int ms, size_t)
{
	return __wrap_poll(fds, nr, ms);
}

/* An event loop waits in real time. */
int __wrap_sd_event_add_time(sd_event *event, sd_event_source **source, clockid_t clock,
			     uint64_t us, uint64_t accuracy, sd_event_time_handler_t fn, void *arg)
{
	return __real_sd_event_add_time(event, source, clock, us - skipped_ms * 1000, accuracy, fn,
					arg);
}

int __wrap_sd_event_source_set_time(sd_event_source *source, uint64_t us)
{
	return __real_sd_event_source_set_time(source, us - skipped_ms * 1000);
}

static bool peer_is_up(const struct line *peer)
{
	char *until;
	long from = strtol(line_value(peer, "down") ?: "0-0", &until, 10);

	return access(line_value(peer, "off") ?: "", F_OK) &&
	       (skipped_ms < from * 1000 || skipped_ms >= atoi(until + 1) * 1000);
}

/* Only a peer gets packets. It would answer a timestamp request with the real time. */
ssize_t __wrap_sendto(int fd, const void *data, size_t len, int flags, const struct sockaddr *to,
		      socklen_t to_len)
{
	const struct sockaddr_in *in = (const void *)to;
	socklen_t size = sizeof(int);
	int protocol;

	if (!to || to->sa_family != AF_INET)
		return __real_sendto(fd, data, len, flags, to, to_len);
	getsockopt(fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size);
	if (protocol == IPPROTO_ICMP && *(const char *)data == ICMP_TIMESTAMP &&
	    !host_value("clock_offset"))
		return len;
	for_each_line(peer, "peer")
		if (inet_addr(line_value(peer, "address")) == in->sin_addr.s_addr &&
		    peer_is_up(peer) &&
		    len <= strtoul(line_value(peer, "mtu") ?: "65535", NULL, 10) &&
		    (protocol != IPPROTO_TCP || !line_value(peer, "drops_tcp")))
			return __real_sendto(fd, data, len, flags, to, to_len);
	return len;
}

int __wrap_connect(int fd, const struct sockaddr *to, socklen_t len)
{
	const char *error = line_value(line_next(stage, "guestd"), "errno");

	if (to->sa_family != AF_UNIX || !error)
		return __real_connect(fd, to, len);
	errno = atoi(error);
	return -1;
}

int __wrap_ioctl(int fd, unsigned long request, void *arg)
{
	struct dm_ioctl *head = arg;

	for_each_line(map, "dm")
		if (request == DM_TABLE_STATUS && head->flags & DM_STATUS_TABLE_FLAG &&
		    !strcmp(head->name, line_value(map, "name"))) {
			strcpy((char *)(head + 1) + sizeof(struct dm_target_spec),
			       line_value(map, "table"));
			errno = atoi(line_value(map, "errno") ?: "0");
			return errno ? -1 : 0;
		}
	return __real_ioctl(fd, request, arg);
}

uid_t __wrap_geteuid(void)
{
	return host_number("uid");
}

int __wrap_isatty(int)
{
	return host_number("terminal");
}

int __wrap_uname(struct utsname *name)
{
	*name = (struct utsname){ .sysname = "Linux", .release = "6.12.10" };
	return gethostname(name->nodename, sizeof(name->nodename));
}

int __wrap_sysinfo(struct sysinfo *info)
{
	*info = (struct sysinfo){ .uptime = 7200 };
	return 0;
}

int __wrap_adjtimex(struct timex *)
{
	return host_number("unsynchronized") ? TIME_ERROR : TIME_OK;
}

static void read_state(const char *root)
{
	autofree char *path = format("%s/state", root);
	auto_release(fclose) FILE *file = or_abort(fopen(path, "re"));
	struct line *lines = NULL;
	size_t nr = 0, size;

	for (char *text = NULL; getline(&text, &size, file) > 0; text = NULL) {
		struct line *line = array_add(lines, nr);

		line->kind = strtok(text, "\t\n");
		for (size_t i = 0; i < ARRAY_SIZE(line->words) - 1; i++)
			line->words[i] = strtok(NULL, "\t\n");
	}
	array_add(lines, nr);
	stage = lines;
}

/* This machine's /usr is there read-only, as /host, for the shell scripts of a scenario. */
static void enter_root(const char *root)
{
	struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };

	if (chdir(root) || system("PATH=$PATH:/usr/sbin; exec ip -batch network") ||
	    mount("/usr", "host", NULL, MS_BIND | MS_REC, NULL) ||
	    mount_setattr(AT_FDCWD, "host", AT_RECURSIVE, &read_only, sizeof(read_only)) ||
	    mount("/dev/null", "dev/null", NULL, MS_BIND, NULL) || chroot(".") ||
	    setenv("PATH", "/bin:/host/bin", 1) ||
	    sethostname(host_value("name"), strlen(host_value("name"))))
		err(99, "cannot set up the host");
}

static void *serve_guest_list(void *listener)
{
	struct timespec delay = {
		.tv_sec = atoi(line_value(line_next(stage, "guestd"), "delay") ?: "0"),
	};

	for (char request[4096];;) {
		autoclose int fd = accept4((intptr_t)listener, NULL, NULL, SOCK_CLOEXEC);

		nanosleep(&delay, NULL);
		if (read(fd, request, sizeof(request)) > 0)
			dprintf(fd, "%s", line_value(line_next(stage, "guestd"), "reply") ?: "");
	}
	return NULL;
}

static void open_sockets(void)
{
	pthread_t thread;

	for_each_line(peer, "peer") {
		struct sockaddr_in in = {
			.sin_family = AF_INET,
			.sin_port = htons(atoi(line_value(peer, "udp") ?: "0")),
			.sin_addr.s_addr = inet_addr(line_value(peer, "address")),
		};

		if (in.sin_port && bind(socket(AF_INET, SOCK_DGRAM, 0), &in, sizeof(in)))
			err(99, "cannot open the UDP port of a peer");
	}
	if (!line_next(stage, "guestd"))
		return;
	intptr_t fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	unlink(guestd_address.sun_path);
	if (bind(fd, &guestd_address, sizeof(guestd_address)) || listen(fd, 1) ||
	    pthread_create(&thread, NULL, serve_guest_list, (void *)fd))
		err(99, "cannot open the socket of vcs-guestd");
}

int __wrap_main(int argc, char **argv)
{
	read_state(argv[1]);
	enter_root(argv[1]);
	open_sockets();
	setvbuf(stdout, NULL, _IONBF, 0);
	if (host_number("stdout_fails"))
		dup2(open("/dev/null", O_RDONLY), STDOUT_FILENO);
	fake_reset();
	fake_set_responder(scenario_respond);
	if (host_number("no_module"))
		fake_set_family(0);
	argv[1] = "vcsctl";
	return __real_main(argc - 1, argv + 1);
}
