// SPDX-License-Identifier: GPL-2.0-only
/*
 * The simulated vcs-guestd process. Each process loads its own copy of the daemon's main.c. The
 * decision logic (node.c and the files below it) is linked into the model. This file
 * replaces the other files of the daemon, and checks the guest lists after each group event.
 */
#include <string.h>
#include "vcs-guestd/guestd.h"
#include "vcs-guestd/message.h"
#include "guestd.h"

#define CHECKSUMS	4096

static struct position latest;
static struct {
	struct position position;
	uint64_t sum;
} checksums[CHECKSUMS];

static struct sim_host *current_host(void)
{
	return &world.hosts[process_current()->node->nodeid - 1];
}

struct sim_host *node_to_sim_host(const struct node *node)
{
	struct sim_host *m = world.hosts;

	while (m->node != node)
		m++;
	return m;
}

void daemon_clear_state(struct sim_host *m)
{
	struct vm *vm;

	m->daemon = NULL;
	m->node = NULL;
	memset(m->workers, 0, sizeof(m->workers));
	for_each_vm(vm)
		domain_of(m, vm)->hook_pending = false;
}

static void handle_daemon_exit(struct process *process)
{
	struct sim_host *m = &world.hosts[process->node->nodeid - 1];

	model_log("node %u: vcs-guestd exited with status %d", m->nodeid, process->status);
	daemon_clear_state(m);
	if (process->status == 1 && !process->may_fail)
		model_fail("node %u: vcs-guestd had a fatal error: %s", m->nodeid,
			   process->last_log);
	if (process->status) {
		m->daemon_ms = world.now_ms + 1000;
		return;
	}
	model_cover("drain", 1);
	expect_no_qemu(m, "has left the group");
	m->is_member = false;
	cluster_leave(m->base);
}

void daemon_spawn(struct sim_host *m)
{
	model_log("node %u: vcs-guestd starts", m->nodeid);
	m->daemon_ms = 0;
	m->event_pipe = xcalloc(1, sizeof(*m->event_pipe));
	m->daemon = process_start(m->base, (char *[]){ "vcs-guestd", CLUSTER, NULL },
				  handle_daemon_exit);
	if (!m->libvirt_ms)
		daemon_post_event(m, EVENT_LIBVIRT_STATUS, "");
}

void daemon_kill(struct sim_host *m, uint64_t ms)
{
	process_exit(m->daemon, 128 + SIGKILL);
	m->daemon_ms = ms ? world.now_ms + ms : 0;
}

void daemon_post_event(struct sim_host *m, int kind, const char *text)
{
	struct event event = { .kind = kind };

	strcpy(event.text, text);
	file_queue_datagram(m->event_pipe, &event, sizeof(event));
}

/* Wakes up the main loop by posting a truncated event, which the daemon discards. */
void daemon_wake(struct sim_host *m)
{
	file_make_readable(m->event_pipe);
}

void daemon_submit_request(struct sim_host *m, int id, enum guest_msg_kind kind, struct vm *vm,
			   uint32_t prefer)
{
	request_submit(m->node, id, kind, vm->name, prefer);
	daemon_wake(m);
}

/* Functions that the decision logic calls */

static int counting_send_msg(struct node *node, uint64_t seq, const struct guest_msg *msg)
{
	struct sim_host *m = node_to_sim_host(node);
	int err = m->daemon_ops->send_msg(node, seq, msg);

	world.nr_messages += !err;
	if (!err && !seq && msg->tag)
		m->sent_tag = msg->tag;
	return err;
}

void log_guest_change(struct node *node, const struct guest *before, const struct guest *guest)
{
	if (guest->seq != before->seq || guest->want_running != before->want_running)
		model_log("node %u: guest %s: state %u host %u peer %u want_running %u reserved %u",
			  node->self.nodeid, guest->name, guest->state, guest->host, guest->peer,
			  guest->want_running, guest->reserved);
}

/* Wrappers for the calls from main.c to node.c */

static bool is_same_message_position(struct position a, struct position b)
{
	return a.recovery == b.recovery && a.messages == b.messages;
}

bool host_is_caught_up(const struct sim_host *m)
{
	return m->sent_tag == m->ordered_tag &&
	       (!m->node ||
		(!m->node->is_stopped && is_same_message_position(m->position, latest)));
}

static uint64_t guest_list_checksum(const struct guest_list *list)
{
	const uint64_t *at = (const void *)list->guests;
	uint64_t sum = list->removals;
	unsigned int i;

	for (; at < (const uint64_t *)(list->guests + list->nr_guests); at++)
		if (*at)
			sum = sum * 31 + *at;
	for (i = 0; i < SIM_HOSTS; i++)
		sum = sum * 31 + list->hosts[i].nodeid + list->hosts[i].capacity_mib * 9 +
		      *list->hosts[i].unavailable;
	return sum;
}

/*
 * Checks that all hosts have the same guest list after the same message, and that @m runs a QEMU
 * process only for guests that the list permits on @m.
 */
static void check_guest_list(struct sim_host *m)
{
	const struct guest_list *list = &m->node->list;
	unsigned int slot = (m->position.recovery * 64 + m->position.messages) % CHECKSUMS;

	if (!is_same_message_position(checksums[slot].position, m->position)) {
		checksums[slot].position = m->position;
		checksums[slot].sum = guest_list_checksum(list);
		latest = m->position;
	} else if (checksums[slot].sum != guest_list_checksum(list)) {
		model_fail("the guest list of node %u differs from another node's", m->nodeid);
	}
	for_each_guest(guest, list) {
		if (domain_of(m, find_vm_by_name(guest->name))->qemu > QEMU_IN_HOOK &&
		    guest->host != m->nodeid && guest->peer != m->nodeid &&
		    !(guest->unchecked & host_bit(list, m->nodeid)))
			model_fail("node %u has a QEMU of %s that the guest list does not allow",
				   m->nodeid, guest->name);
	}
}

void __wrap_node_init(struct node *node, const struct node_ops *ops, uint64_t tag, uint64_t now_ms)
{
	struct sim_host *m = current_host();

	m->node = node;
	m->is_member = true;
	m->is_new = true;
	m->daemon_ops = ops;
	m->ops = *ops;
	m->ops.send_msg = counting_send_msg;
	node_init(node, &m->ops, tag, now_ms);
}

void __wrap_node_recovery_start(struct node *node, const struct vcs_change *change)
{
	bool has_list = false;
	struct vm *vm;
	size_t i;

	node_recovery_start(node, change);
	for (i = 0; i < change->nr_members; i++)
		has_list |= !change->members[i].joined;
	if (has_list)
		return;
	relax_expected_guest_states();
	/*
	 * All members have just joined, so the guest list was lost. The list was the only record of
	 * which guests a drain had asked to shut down. A guest whose shutdown is pending may
	 * therefore end up either running or stopped.
	 */
	for_each_vm(vm)
		if (host_running_vm(vm) && domain_of(host_running_vm(vm), vm)->off_ms)
			vm->expected = EXPECT_ANY;
}

void __wrap_node_recovery_finish(struct node *node)
{
	struct sim_host *m = current_host();
	uint64_t seq = node->recovery.number;

	node_recovery_finish(node);
	if (!seq)
		return;
	/* Add the cluster UUID, because sequence numbers repeat when the cluster forms again. */
	m->position = (struct position){ seq + m->base->uuid, 0 };
	m->is_new = false;
	m->may_reboot = m->base->isolated;
	check_guest_list(m);
}

/* Checks that scheduling only what @msg has changed gives the result of scheduling all guests. */
static void check_placement(const struct guest_list *before, const struct guest_list *after,
			    uint32_t nodeid, const struct guest_msg *msg)
{
	static struct guest_list reference;

	reference = *before;
	guest_list_apply_msg(&reference, nodeid, msg);
	schedule_guests(&reference, msg->time);
	guest_list_index_names(&reference);
	if (memcmp(&reference, after, sizeof(reference)))
		model_fail("a message of kind %u was not scheduled like the whole list", msg->kind);
}

bool __wrap_node_receive(struct node *node, uint32_t nodeid, const void *data, size_t len)
{
	struct sim_host *m = current_host(), *sender = &world.hosts[nodeid - 1];
	static struct guest_list before;
	struct guest_msg msg;

	if (m == sender)
		before = node->list;
	if (!node_receive(node, nodeid, data, len)) {
		expect(!world.is_hostile);
		return false;
	}
	expect(guest_msg_decode(&msg, data, len));
	if (msg.kind <= GMSG_SYNC_END)
		return true;
	if (m == sender)
		check_placement(&before, &node->list, nodeid, &msg);
	if (msg.tag > sender->ordered_tag)
		sender->ordered_tag = msg.tag;
	m->position.messages++;
	check_guest_list(m);
	return true;
}

/* The rest of the daemon */

int threads_open_event_pipe(void)
{
	return process_install_fd(current_host()->event_pipe);
}

bool server_open(struct loop *loop, struct node *node, const struct job_context *template)
{
	return true;
}

bool events_start(void)
{
	return true;
}

int hook_run(const char *name, const char *operation)
{
	model_fail("unexpected call of %s(): libvirt.c simulates the hook", __func__);
}

void workers_set_members(const struct vcs_change *change) { }
void server_reply_with_job_result(struct node *node, const struct job_context *ctx) { }
