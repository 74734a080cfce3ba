// SPDX-License-Identifier: GPL-2.0-only
/*
 * The vcs-guestd process. Its main.c is loaded for each process, and the rules
 * (node.c and below) are linked into the model. This file replaces the other
 * files of the daemon, and checks the tables after each event of the group.
 */
#include <dlfcn.h>
#include <string.h>
#include "vcs-guestd/guestd.h"
#include "guestd.h"

#define CHECKSUMS	4096

static struct position latest;
static struct {
	struct position position;
	uint64_t sum;
} checksums[CHECKSUMS];

static struct machine *current_machine(void)
{
	return &world.machines[process_current()->node->nodeid - 1];
}

struct machine *machine_of(const struct node *node)
{
	struct machine *m = world.machines;

	while (m->node != node)
		m++;
	return m;
}

void daemon_forget(struct machine *m)
{
	struct vm *vm;

	m->daemon = NULL;
	m->node = NULL;
	memset(m->workers, 0, sizeof(m->workers));
	for_each_vm(vm)
		domain_of(m, vm)->is_asked = false;
}

static void daemon_exited(struct process *process)
{
	struct machine *m = &world.machines[process->node->nodeid - 1];

	model_log("node %u: vcs-guestd exited with status %d", m->nodeid, process->status);
	daemon_forget(m);
	if (process->status == 1)
		model_fail("node %u: vcs-guestd gave up: %s", m->nodeid, process->last_log);
	if (process->status) {
		m->daemon_ms = world.now_ms + 1000;
		return;
	}
	model_cover("drain", 1);
	expect_no_qemu(m, "has left the group");
	m->is_member = false;
	cluster_leave(m->base);
}

void daemon_start(struct machine *m)
{
	model_log("node %u: vcs-guestd starts", m->nodeid);
	m->daemon_ms = 0;
	m->news = xcalloc(1, sizeof(*m->news));
	m->daemon = process_start(m->base, (char *[]){ "vcs-guestd", "-f", CLUSTER, NULL },
				  daemon_exited);
	if (!m->libvirt_ms)
		daemon_post(m, EVENT_LIBVIRT_STATUS, "");
}

void daemon_kill(struct machine *m, uint64_t ms)
{
	process_exit(m->daemon, 128 + SIGKILL);
	m->daemon_ms = ms ? world.now_ms + ms : 0;
}

void daemon_post(struct machine *m, int kind, const char *text)
{
	struct event event = { .kind = kind };

	strcpy(event.text, text);
	file_post(m->news, &event, sizeof(event));
}

/* The daemon discards the short read, and runs its node. */
void daemon_wake(struct machine *m)
{
	file_notify(m->news);
}

void daemon_ask(struct machine *m, int id, enum guest_msg_kind kind, struct vm *vm, uint32_t prefer)
{
	request_submit(m->node, id, kind, vm->name, prefer);
	daemon_wake(m);
}

/* Calls from the rules to main.c */

#define IN_MAIN_OF(node, function) \
	((typeof(function) *)dlsym(machine_of(node)->daemon->image, #function))

int env_send_msg(struct node *node, uint64_t round, const struct guest_msg *msg)
{
	int err = IN_MAIN_OF(node, env_send_msg)(node, round, msg);

	world.nr_words += !err;
	if (!err && !round && msg->tag)
		machine_of(node)->sent_tag = msg->tag;
	return err;
}

void env_recovery_done(struct node *node, uint64_t round)
{
	IN_MAIN_OF(node, env_recovery_done)(node, round);
}

bool env_queue_job(struct node *node, const struct job *job)
{
	return IN_MAIN_OF(node, env_queue_job)(node, job);
}

void env_guest_changed(struct node *node, const struct guest *before, const struct guest *guest)
{
	if (guest->seq != before->seq || guest->want_running != before->want_running)
		model_log("node %u: table: %s state %u host %u other %u wanted %u placed %u",
			  node->self.nodeid, guest->name, guest->state, guest->host, guest->peer,
			  guest->want_running, guest->reserved);
}

/* Calls from main.c to the rules */

static bool is_same_position(struct position a, struct position b)
{
	return a.recovery == b.recovery && a.messages == b.messages;
}

bool is_up_to_date(const struct machine *m)
{
	return m->sent_tag == m->ordered_tag &&
	       (!m->node || (!m->node->is_stopped && is_same_position(m->position, latest)));
}

static uint64_t table_checksum(const struct guest_list *list)
{
	const uint64_t *at = (const void *)list->guests;
	uint64_t sum = list->removals;
	unsigned int i;

	for (; at < (const uint64_t *)(list->guests + list->nr_guests); at++)
		if (*at)
			sum = sum * 31 + *at;
	for (i = 0; i < MACHINES; i++)
		sum = sum * 31 + list->hosts[i].nodeid + list->hosts[i].capacity_mib * 9 +
		      *list->hosts[i].unavailable;
	return sum;
}

/* All tables agree, and only hosts that the table names have a QEMU. */
static void check_table(struct machine *m)
{
	const struct guest_list *list = &m->node->list;
	unsigned int slot = (m->position.recovery * 64 + m->position.messages) % CHECKSUMS;
	const struct guest *guest;

	if (!is_same_position(checksums[slot].position, m->position)) {
		checksums[slot].position = m->position;
		checksums[slot].sum = table_checksum(list);
		latest = m->position;
	} else if (checksums[slot].sum != table_checksum(list)) {
		model_fail("the table of node %u differs", m->nodeid);
	}
	for_each_guest(guest, list) {
		if (domain_of(m, vm_named(guest->name))->qemu > QEMU_ASKS &&
		    guest->host != m->nodeid && guest->peer != m->nodeid &&
		    !(guest->unchecked & host_bit(list, m->nodeid)))
			model_fail("node %u has a QEMU of %s that the table does not allow",
				   m->nodeid, guest->name);
	}
}

void __wrap_node_init(struct node *node, uint64_t tag, uint64_t now_ms)
{
	struct machine *m = current_machine();

	m->node = node;
	m->is_member = true;
	m->is_new = true;
	node_init(node, tag, now_ms);
}

void __wrap_node_recovery_start(struct node *node, const struct vcs_group_change *change)
{
	bool has_table = false;
	struct vm *vm;
	size_t i;

	node_recovery_start(node, change);
	for (i = 0; i < change->nr_members; i++)
		has_table |= !change->members[i].joined;
	if (has_table)
		return;
	forget_recent_commands();
	/* Only the table knew that a drain has pressed the power button. */
	for_each_vm(vm)
		if (runs_on(vm) && domain_of(runs_on(vm), vm)->off_ms)
			vm->expected = EXPECT_ANY;
}

void __wrap_node_recovery_finish(struct node *node)
{
	struct machine *m = current_machine();
	uint64_t round = node->recovery.number;

	node_recovery_finish(node);
	if (!round)
		return;
	/* Round numbers repeat when the cluster forms anew. */
	m->position = (struct position){ round + m->base->uuid, 0 };
	m->is_new = false;
	m->may_restart = m->base->isolated;
	check_table(m);
}

bool __wrap_node_receive(struct node *node, uint32_t nodeid, const void *data, size_t len)
{
	struct machine *m = current_machine(), *sender = &world.machines[nodeid - 1];
	struct guest_msg msg;

	if (!node_receive(node, nodeid, data, len)) {
		expect(!world.is_hostile);
		return false;
	}
	memcpy(&msg, data, sizeof(msg));
	if (msg.kind <= GMSG_SYNC_END)
		return true;
	if (msg.tag > sender->ordered_tag)
		sender->ordered_tag = msg.tag;
	m->position.messages++;
	check_table(m);
	return true;
}

/* The rest of the daemon */

int threads_open(void)
{
	return process_open(current_machine()->news);
}

int server_open(void)
{
	return process_open(xcalloc(1, sizeof(struct file)));
}

bool events_start(void)
{
	return true;
}

int hook_run(const char *name, const char *operation)
{
	model_fail("the hook is part of libvirt.c");
}

void threads_set_members(const struct vcs_group_change *change) { }
void server_dispatch(struct node *node, const struct job_context *order) { }
void server_job_done(struct node *node, const struct job_context *order) { }
void log_guest_change(const struct guest_list *list, const struct guest *before,
		      const struct guest *guest)
{
}
