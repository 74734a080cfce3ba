// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-corosyncd runs on top of corosync and provides membership through the user bridge. The daemon
 * must keep working under memory pressure, so its memory is locked and prefaulted, and it is exempt
 * from the OOM killer.
 */
#include <err.h>
#include <getopt.h>
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/timerfd.h>
#include <syslog.h>
#include <systemd/sd-daemon.h>
#include <time.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "lib/sys/log.h"
#include "corosync.h"
#include "links.h"
#include "nodelist_file.h"

#define HEAP_PREFAULT	(8 * 1024 * 1024)
/* Must exceed the 1 MiB buffer that corosync's dispatch functions put on the stack. */
#define STACK_PREFAULT	(2 * 1024 * 1024)

enum { EXIT_USAGE = 2 };

/* Indexes into the pollfd array, in the order in which the descriptors are handled. */
enum {
	FD_SIGNALS, FD_BRIDGE, FD_CPG, FD_QUORUM, FD_CFG, FD_TIMER, FD_COUNT
};

static struct node node;
static struct corosync corosync;
static struct nodelist_file nodelist_file;

static const char usage_text[] = "usage: vcs-corosyncd [-f] [-n CLUSTER]\n"
"\n"
"Provide membership on top of a running corosync, for a cluster that was joined with\n"
"\"vcsctl cluster join CLUSTER -p userbridge\".\n"
"\n"
"  -n, --name CLUSTER    default: cluster_name of corosync.conf\n"
"  -f, --foreground      run in the foreground and log to the terminal\n"
"  -h, --help            show this help\n";

static u64 get_time_ms(void *arg)
{
	(void)arg;
	return now_ms();
}

/* Return a cryptographically secure random value, for cluster UUIDs and join challenges. */
static u64 get_random(void *arg)
{
	u64 value;

	(void)arg;
	if (getrandom(&value, sizeof(value), 0) != sizeof(value)) {
		log_text(LOG_ERR, "getrandom failed");
		exit(1);
	}
	return value;
}

static void corosync_log(const char *text)
{
	log_text(LOG_NOTICE, "%s", text);
}

static void log_node_message(void *arg, const char *text)
{
	(void)arg;
	log_text(LOG_NOTICE, "%s", text);
}

static void send_packet_via_corosync(void *arg, const struct node *from, cman_set dst,
				     const u8 *data, size_t len)
{
	(void)arg;
	corosync_send(&corosync, from, dst, data, len);
}

static bool read_conf_from_corosync(void *arg, struct corosync_conf *conf)
{
	(void)arg;
	return corosync_read_conf(&corosync, conf);
}

static void get_address_from_corosync(void *arg, u32 nodeid, struct sockaddr_storage *addr)
{
	(void)arg;
	corosync_get_address(&corosync, nodeid, addr);
}

static int load_nodelist(void *arg, u8 *data, size_t max)
{
	(void)arg;
	return nodelist_file_load(&nodelist_file, data, max);
}

static void start_nodelist_save(void *arg, const u8 *data, size_t len)
{
	(void)arg;
	nodelist_file_start_save(&nodelist_file, data, len);
}

static int get_nodelist_save_result(void *arg)
{
	(void)arg;
	return nodelist_file.result;
}

static void on_bridge_claimed(void *arg)
{
	(void)arg;
	corosync_on_bridge_claimed(&corosync);
	links_on_bridge_claimed();
}

static void prefault_stack(void)
{
	char stack[STACK_PREFAULT];

	explicit_bzero(stack, sizeof(stack));
}

/* Grow the heap in advance, and keep malloc() from returning that memory to the kernel. */
static void prefault_heap(void)
{
	char *heap;

	mallopt(M_TRIM_THRESHOLD, -1);
	mallopt(M_MMAP_MAX, 0);
	heap = malloc(HEAP_PREFAULT);
	if (!heap)
		err(1, "cannot preallocate the heap");
	memset(heap, 1, HEAP_PREFAULT);
	free(heap);
}

static int open_heartbeat_timer(void)
{
	struct itimerspec spec = {
		.it_interval = { .tv_nsec = HEARTBEAT_MS * 1000000 },
		.it_value = { .tv_nsec = HEARTBEAT_MS * 1000000 },
	};
	int fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);

	if (fd < 0 || timerfd_settime(fd, 0, &spec, NULL))
		err(1, "cannot create the heartbeat timer");
	return fd;
}

/* Handle the heartbeat timer. Runs one tick, even if the timer has expired several times. */
static void on_heartbeat_timer(int fd)
{
	static u64 deadline;
	u64 now = now_ms(), expirations;

	if (read(fd, &expirations, sizeof(expirations)) != sizeof(expirations))
		return;
	notify_systemd_watchdog(now);
	corosync_tick(&corosync);
	node_tick(&node, deadline && now > deadline ? (u32)(now - deadline) : 0);
	links_tick(&node);
	deadline = now + HEARTBEAT_MS;
}

static void main_loop(void)
{
	struct pollfd fds[FD_COUNT] = { 0 };
	int wait_ms;

	fds[FD_SIGNALS].fd = daemon_open_signalfd(false);
	fds[FD_TIMER].fd = open_heartbeat_timer();
	sd_notify(0, "READY=1");
	while (!fds[FD_SIGNALS].revents) {
		if (fds[FD_BRIDGE].revents)
			node_dispatch_kernel_requests(&node);
		if (fds[FD_CPG].revents)
			corosync_dispatch_cpg(&corosync);
		if (fds[FD_QUORUM].revents)
			corosync_dispatch_quorum(&corosync);
		if (fds[FD_CFG].revents)
			corosync_dispatch_cfg(&corosync);
		if (fds[FD_TIMER].revents)
			on_heartbeat_timer(fds[FD_TIMER].fd);
		wait_ms = node_flush_messages(&node);
		fds[FD_BRIDGE].fd = vcs_bridge_fd(node.bridge);
		fds[FD_CPG].fd = corosync.cpg_fd;
		fds[FD_QUORUM].fd = corosync.quorum_fd;
		fds[FD_CFG].fd = corosync.cfg_fd;
		for (int i = 0; i < FD_COUNT; i++) {
			fds[i].events = POLLIN;
			fds[i].revents = 0;
		}
		poll(fds, FD_COUNT, wait_ms);
	}
	sd_notify(0, "STOPPING=1");
	/* The peers will notice that this daemon has exited, and will wait for it to restart. */
	if (node_is_active(&node))
		log_text(LOG_WARNING,
			 "exiting with the cluster suspended; restart vcs-corosyncd within %u s, or this node will be evicted and may be fenced",
			 node.grace_ms / 1000);
}

static void wait_for_cluster_name(char *name, size_t size)
{
	bool logged = false;

	while (!corosync_get_cluster_name(name, size)) {
		if (!logged)
			log_text(LOG_NOTICE,
				 "waiting for corosync to start and report its cluster_name");
		logged = true;
		poll(NULL, 0, 1000);
	}
}

static int run_daemon(const char *name_arg, bool foreground)
{
	const struct node_env env = {
		.send = send_packet_via_corosync,
		.now_ms = get_time_ms,
		.random = get_random,
		.conf = read_conf_from_corosync,
		.address = get_address_from_corosync,
		.load = load_nodelist,
		.save = start_nodelist_save,
		.saved = get_nodelist_save_result,
		.file = nodelist_file.path,
		.log = log_node_message,
		.claimed = on_bridge_claimed,
	};
	char name[VCS_NAME_MAX + 1];
	struct vcs_error e;

	daemon_init("vcs-corosyncd", foreground);
	if (name_arg)
		scnprintf(name, sizeof(name), "%s", name_arg);
	else
		wait_for_cluster_name(name, sizeof(name));
	errno = -nodelist_file_start_writer(&nodelist_file, NODELIST_DIR, name);
	if (errno) {
		log_text(LOG_ERR, "cannot create the thread that writes %s: %m",
			 nodelist_file.path);
		return 1;
	}
	errno = -links_start_poller();
	if (errno) {
		log_text(LOG_ERR, "cannot create the thread that polls corosync's links: %m");
		return 1;
	}
	node_init(&node, &env);
	if (vcs_bridge_open(&node.bridge, name, &node_ops, &node, &e)) {
		log_text(LOG_ERR, "%s: cannot open the user bridge: %s", name, e.text);
		return 1;
	}
	corosync_init(&corosync, &node, name, corosync_log);
	daemon_protect_from_starvation();
	prefault_heap();
	prefault_stack();
	log_text(LOG_NOTICE, "serving cluster %s", name);
	main_loop();
	return 0;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "name", required_argument, NULL, 'n' },
		{ "foreground", no_argument, NULL, 'f' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 }
	};
	const char *name = NULL;
	bool foreground = false;
	int c;

	while ((c = getopt_long(argc, argv, "n:fh", options, NULL)) != -1) {
		switch (c) {
		case 'n':
			name = optarg;
			break;
		case 'f':
			foreground = true;
			break;
		case 'h':
			fputs(usage_text, stdout);
			return 0;
		default:
			fputs(usage_text, stderr);
			return EXIT_USAGE;
		}
	}
	if (optind < argc || (name && (!*name || strlen(name) > VCS_NAME_MAX))) {
		fprintf(stderr, "vcs-corosyncd: \"%s\" %s\n%s",
			optind < argc ? argv[optind] : name,
			optind < argc ? "is an unexpected argument" :
					"is not a valid cluster name", usage_text);
		return EXIT_USAGE;
	}
	return run_daemon(name, foreground);
}
