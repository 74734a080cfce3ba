// SPDX-License-Identifier: GPL-2.0-only
/*
 * Runs the control logic of three daemons with up to 1,000 guests, in virtual time, and counts its
 * work. A message takes 1 ms, a job 10 ms, and QEMU starts in 1.5 s. Each daemon wakes up for every
 * single event, which is the worst case.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "vcs-guestd/message.h"
#include "vcs-guestd/node.h"

#define HOSTS		3
#define IN_FLIGHT_MAX	8
#define JOB_MS		10
#define BOOT_MS		1500

struct worker {
	struct job job;
	uint64_t due_ms;	/* 0 if the worker is free */
	bool passed_hook;
};

struct sim_host {
	struct node node;
	uint64_t wake_ms;
	unsigned int in_flight;
	struct worker workers[JOBS_MAX];
	enum domain_state domains[GUESTS_MAX];
};

struct work {
	uint64_t blocks;	/* basic blocks of the control logic */
	uint64_t sends;		/* including refused ones; each is a system call */
	uint64_t files_read;
	uint64_t ms;
};

static struct world {
	struct sim_host hosts[HOSTS];
	struct {
		struct sim_host *sender;
		uint8_t data[GMSG_SIZE];
	} queue[HOSTS * IN_FLIGHT_MAX];
	unsigned int head, tail;
	unsigned int nr_up;	/* the first hosts are up */
	unsigned int nr_guests, nr_running;
	uint64_t now_ms, recovery;
	struct work work;
} world;

/* The control logic is compiled with -fsanitize-coverage=trace-pc. */
void __sanitizer_cov_trace_pc(void)
{
	world.work.blocks++;
}

static uint32_t nodeid_of(const struct sim_host *host)
{
	return host - world.hosts + 1;
}

static void wake(struct sim_host *host)
{
	host->wake_ms = world.now_ms +
			node_run_pending_work(&host->node, world.now_ms, world.now_ms / 1000);
}

static int send_msg(struct node *node, uint64_t, const struct guest_msg *msg)
{
	struct sim_host *host = (struct sim_host *)node;

	world.work.sends++;
	if (host->in_flight == IN_FLIGHT_MAX)
		return -1;
	auto slot = &world.queue[world.tail++ % (HOSTS * IN_FLIGHT_MAX)];

	host->in_flight++;
	slot->sender = host;
	guest_msg_encode(msg, slot->data);
	return 0;
}

static bool queue_job(struct node *node, const struct job *job)
{
	struct worker *worker = ((struct sim_host *)node)->workers;

	while (worker->due_ms)
		worker++;
	*worker = (struct worker){ .job = *job, .due_ms = world.now_ms + JOB_MS };
	return true;
}

static void reply_to_hook(struct node *node, int id, enum reply_code code, const char *)
{
	struct worker *worker = &((struct sim_host *)node)->workers[id - 1];

	assert_int_equal(code, REPLY_OK);
	worker->passed_hook = true;
	worker->due_ms = world.now_ms + BOOT_MS;
}

static void recovery_done(struct node *, uint64_t)
{
}

static void guest_changed(struct node *, const struct guest *, const struct guest *)
{
}

static void scan_guest_files(struct host_scan *scan)
{
	*scan = (struct host_scan){
		.capacity_mib = GUESTS_MAX, .nr_members = HOSTS, .nr_files = world.nr_guests,
		.files = calloc(world.nr_guests, sizeof(*scan->files)),
	};
	for (unsigned int i = 0; i < world.nr_guests; i++) {
		scan->files[i] = (struct guest){
			.host = 1 + i % HOSTS, .memory_mib = 1, .want_running = true,
		};
		sprintf(scan->files[i].name, "vm%u", i);
	}
	world.work.files_read += world.nr_guests;
}

static void advance_job(struct sim_host *host, struct worker *worker)
{
	struct job *job = &worker->job;
	enum domain_state *domain = &host->domains[atoi(job->guest.name + 2)];

	if (job->kind == JOB_START && !worker->passed_hook) {
		worker->due_ms = UINT64_MAX;
		request_submit(&host->node, worker - host->workers + 1, GMSG_START,
			       job->guest.name, 0);
		return;
	}
	if (job->kind == JOB_SCAN) {
		scan_guest_files(&job->scan);
	} else if (job->kind == JOB_QUERY) {
		job->info = (struct domain_info){ .state = *domain, .memory_mib = !!*domain };
	} else if (job->kind != JOB_SAVE) {
		assert_true(job->kind == JOB_DEFINE || job->kind == JOB_START);
		*domain = job->kind == JOB_START ? DOMAIN_RUNNING : DOMAIN_CRASHED;
		world.nr_running += job->kind == JOB_START;
		node_invalidate_domain_info(&host->node, job->guest.name);
	}
	worker->due_ms = 0;
	node_apply_job_result(&host->node, job);
}

static void run_one_ms(void)
{
	world.now_ms++;
	world.work.ms++;
	for (unsigned int end = world.tail; world.head != end;) {
		auto msg = world.queue[world.head++ % (HOSTS * IN_FLIGHT_MAX)];

		msg.sender->in_flight--;
		for (auto host = world.hosts; host < world.hosts + world.nr_up; host++) {
			assert_true(node_receive(&host->node, nodeid_of(msg.sender), msg.data,
						 GMSG_SIZE));
			wake(host);
		}
	}
	for (auto host = world.hosts; host < world.hosts + world.nr_up; host++) {
		for (struct worker *w = host->workers; w < host->workers + JOBS_MAX; w++) {
			if (w->due_ms && w->due_ms <= world.now_ms) {
				advance_job(host, w);
				wake(host);
			}
		}
		if (host->wake_ms <= world.now_ms)
			wake(host);
	}
}

/* The first recovery adds all hosts. The second removes the last host, which has failed. */
static void recover(void)
{
	struct vcs_group_member members[HOSTS];
	bool is_first = !world.recovery++;

	for (unsigned int i = 0; i < HOSTS; i++)
		members[i] = (struct vcs_group_member){ .nodeid = i + 1, .joined = is_first };
	for (auto host = world.hosts; host < world.hosts + world.nr_up; host++) {
		node_stop_for_recovery(&host->node);
		node_recovery_start(&host->node, &(struct vcs_change){
			.id.seq = world.recovery, .local = &members[host - world.hosts],
			.members = members, .nr_members = HOSTS - !is_first,
			.failed = &members[HOSTS - 1], .nr_failed = !is_first,
		});
		wake(host);
	}
	run_one_ms();
	for (auto host = world.hosts; host < world.hosts + world.nr_up; host++) {
		node_recovery_finish(&host->node);
		wake(host);
	}
}

static struct work recover_until_all_guests_run(const char *event)
{
	world.work = (struct work){};
	recover();
	while (world.nr_running < world.nr_guests) {
		assert_true(world.work.ms < 100000);
		run_one_ms();
	}
	print_message("%s with %u guests: %lu ms, %lu blocks, %lu sends, %lu files read\n", event,
		      world.nr_guests, world.work.ms, world.work.blocks, world.work.sends,
		      world.work.files_read);
	return world.work;
}

static struct work cold_start(unsigned int nr_guests)
{
	static const struct node_ops ops = {
		.send_msg = send_msg, .recovery_done = recovery_done, .queue_job = queue_job,
		.reply = reply_to_hook, .guest_changed = guest_changed,
	};

	memset(&world, 0, sizeof(world));
	world.nr_up = HOSTS;
	world.nr_guests = nr_guests;
	for (struct sim_host *host = world.hosts; host < world.hosts + HOSTS; host++) {
		node_init(&host->node, &ops, 0, 0);
		node_set_libvirt_error(&host->node, "");
	}
	return recover_until_all_guests_run("cold start");
}

static struct work fail_over(unsigned int nr_guests)
{
	struct sim_host *victim = &world.hosts[HOSTS - 1];

	cold_start(nr_guests);
	for (unsigned int ms = 0; ms < 1000; ms++)
		run_one_ms();
	world.nr_up--;
	for (unsigned int i = 0; i < nr_guests; i++)
		world.nr_running -= victim->domains[i] == DOMAIN_RUNNING;
	assert_int_equal(nr_guests - world.nr_running, nr_guests / HOSTS);
	return recover_until_all_guests_run("failover");
}

/*
 * @large had ten times as many guests, so quadratic work would be a hundred times as much. The
 * margin is for the periodic checks, of which a longer run has more.
 */
static void assert_work_is_linear(struct work small, struct work large)
{
	assert_true(large.blocks < 20 * small.blocks);
	assert_true(large.sends < 15 * small.sends);
	assert_true(large.files_read < 30 * small.files_read);
	assert_true(large.ms < 11 * small.ms);
}

static void cold_start_is_linear(void **)
{
	struct work small = cold_start(100);

	assert_work_is_linear(small, cold_start(1000));
}

static void failover_is_linear(void **)
{
	struct work small = fail_over(90);

	/* The 30 guests start at the same time, and no step waits for a timer. */
	assert_true(small.ms < BOOT_MS + 100);
	assert_work_is_linear(small, fail_over(900));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cold_start_is_linear),
		cmocka_unit_test(failover_is_linear),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
