// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-corosyncd runs on top of corosync and provides membership through the user bridge. The daemon
 * must keep working under memory pressure, so its heap and stack are prefaulted.
 */
#include <err.h>
#include <malloc.h>
#include <stdlib.h>
#include <sys/random.h>
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "corosync.h"
#include "links.h"
#include "nodelist_file.h"

#define HEAP_PREFAULT	(8 * 1024 * 1024)
/* Must exceed the 1 MiB buffer that corosync's dispatch functions put on the stack. */
#define STACK_PREFAULT	(2 * 1024 * 1024)
#define NAME_RETRY_MS	1000

static struct node node;
static struct nodelist_file nodelist_file;
static struct loop *loop;
static const char *cluster;
static u64 next_tick_ms;

static const char usage[] = "usage: vcs-corosyncd [-f] [-n CLUSTER]\n"
"\n"
"Provide membership on top of a running corosync, for a cluster that was joined with\n"
"\"vcsctl cluster join CLUSTER -p userbridge\".\n"
"\n"
"  -n, --name CLUSTER    default: cluster_name of corosync.conf\n"
"  -f, --foreground      run in the foreground and log to the terminal\n"
"  -h, --help            show this help\n";

/* Cluster UUIDs and join challenges need a secure source. */
static u64 get_random(void)
{
	u64 value;

	if (getrandom(&value, sizeof(value), 0) != sizeof(value)) {
		log_text(LOG_ERR, "getrandom failed");
		exit(1);
	}
	return value;
}

static void log_notice(const struct node *, const char *text)
{
	log_text(LOG_NOTICE, "%s", text);
}

static int load_nodelist(const struct node *, u8 *data, size_t max)
{
	return nodelist_file_load(&nodelist_file, data, max);
}

static void start_nodelist_save(const struct node *, const u8 *data, size_t len)
{
	nodelist_file_start_save(&nodelist_file, data, len);
}

static int get_nodelist_save_result(const struct node *)
{
	return nodelist_file.result;
}

static void on_bridge_claimed(const struct node *)
{
	corosync_on_bridge_claimed();
	links_on_bridge_claimed();
}

static const struct node_env env = {
	.send = corosync_send,
	.now_ms = now_ms,
	.random = get_random,
	.conf = corosync_read_conf,
	.address = corosync_get_address,
	.load = load_nodelist,
	.save = start_nodelist_save,
	.saved = get_nodelist_save_result,
	.file = nodelist_file.path,
	.log = log_notice,
	.claimed = on_bridge_claimed,
};

/* If this were inlined, its array would push the deeper calls beyond the prefaulted stack. */
[[gnu::noinline]]
static void prefault_memory(void)
{
	char stack[STACK_PREFAULT];

	explicit_bzero(stack, sizeof(stack));
	/* Keep malloc() from returning the heap to the kernel. */
	mallopt(M_TRIM_THRESHOLD, -1);
	mallopt(M_MMAP_MAX, 0);

	char *heap = malloc(HEAP_PREFAULT);

	if (!heap)
		err(1, "cannot preallocate the heap");
	explicit_bzero(heap, HEAP_PREFAULT);
	free(heap);
}

static bool start_serving(void)
{
	static struct watch bridge;
	struct vcs_error e;

	errno = -nodelist_file_start_writer(&nodelist_file, NODELIST_DIR, cluster);
	if (errno || !daemon_start_thread(links_poller_main, NULL)) {
		log_text(LOG_ERR, "cannot create a thread: %m");
		return false;
	}
	node_init(&node, &env);
	if (vcs_bridge_open(&node.bridge, cluster, &node_ops, &node, &e)) {
		log_text(LOG_ERR, "%s: cannot open the user bridge: %s", cluster, e.text);
		return false;
	}
	loop_watch(loop, &bridge, vcs_bridge_fd(node.bridge), NULL);
	corosync_init(loop, &node, cluster);
	prefault_memory();
	log_text(LOG_NOTICE, "serving cluster %s", cluster);
	next_tick_ms = now_ms() + HEARTBEAT_MS;
	daemon_ready();
	return true;
}

/*
 * The order matters: a tick must see the packets that arrived while this process was not running,
 * and the flush batches the messages of all events. So descriptors only wake the loop.
 */
static int serve(void)
{
	static u64 deadline;

	node_dispatch_kernel_requests(&node);
	corosync_dispatch();

	u64 now = now_ms();

	if (now >= next_tick_ms) {
		next_tick_ms = now + HEARTBEAT_MS - (now - next_tick_ms) % HEARTBEAT_MS;
		corosync_tick();
		node_tick(&node, deadline && now > deadline ? (u32)(now - deadline) : 0);
		links_tick(&node);
		deadline = now + HEARTBEAT_MS;
	}

	int flush_ms = node_flush_messages(&node);
	int tick_ms = next_tick_ms - min_t(u64, next_tick_ms, now_ms());

	return flush_ms >= 0 && flush_ms < tick_ms ? flush_ms : tick_ms;
}

static int work(void)
{
	static bool has_waited;

	if (node.bridge)
		return serve();
	cluster = cluster ?: corosync_get_cluster_name();
	if (!cluster && !has_waited)
		log_text(LOG_NOTICE, "waiting for corosync to start and report its cluster_name");
	has_waited = true;
	if (cluster && !start_serving())
		daemon_stop(EXIT_FAILURE);
	return cluster ? 0 : NAME_RETRY_MS;
}

static const struct daemon corosyncd = {
	.name = "vcs-corosyncd",
	.usage = usage,
	.options = { { "name", 'n', .value = &cluster } },
	.work = work,
};

int main(int argc, char **argv)
{
	daemon_parse_args(&corosyncd, argc, argv);
	if (cluster && (!*cluster || strlen(cluster) > VCS_NAME_MAX))
		daemon_usage_error("\"%s\" is not a valid cluster name", cluster);
	loop = daemon_start();

	int status = daemon_run();

	/* The peers will notice that this daemon has exited, and will wait for it to restart. */
	if (node_is_active(&node))
		log_text(LOG_WARNING,
			 "exiting with the cluster suspended; restart vcs-corosyncd within %u s, or this node will be evicted and may be fenced",
			 node.grace_ms / 1000);
	return status;
}
