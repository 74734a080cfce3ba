// SPDX-License-Identifier: GPL-2.0-only
/* Stands in for the rest of vcs_dlm.ko. Each node loads a copy, with lockspace.c and nodes.c. */
#include "model.h"
#include "vcs_dlm/admit.h"
#include "vcs_dlm/configfs.h"
#include "vcs_dlm/report.h"
#include "vcs_dlm/transport.h"

struct net *module_net;

static struct node *self;

int admit_run(const char *check, const char *cluster, const char *lockspace)
{
	return 0;
}

void configfs_space_init(struct configfs_space *space, const char *name)
{
}

void configfs_space_update(struct configfs_space *space, const struct vcs_change *change)
{
}

int configfs_space_wait(struct configfs_space *space)
{
	return 0;
}

void configfs_space_destroy(struct configfs_space *space)
{
}

int plocks_proc_create(struct plocks *plocks)
{
	return 0;
}

void plocks_proc_remove(struct plocks *plocks)
{
}

void report_attach(struct vcs_listener *group, u32 nodeid)
{
}

void report_detach(void)
{
}

void report_update_members(const struct vcs_change *change)
{
}

/* The model sends no reports. */
void report_receive(u32 nodeid, const void *data, size_t len)
{
	model_fail("node %u has sent a report", nodeid);
}

void report_set_stalled_peer(u32 nodeid)
{
}

int transport_start(const struct vcs_listener *listener, u32 nodeid, u64 session)
{
	static u64 previous;

	WARN_ON(session == previous);
	previous = session;
	self->session = session;
	return 0;
}

void transport_stop(void)
{
	self->session = 0;
	transport_remove_departed(NULL);
}

struct workqueue_struct *transport_queue(void)
{
	return system_unbound_wq;
}

void transport_tick(struct transport_health *health)
{
	*health = (struct transport_health){};
	for (unsigned int i = 0; i < NODES; i++) {
		if (nodes_are_connected(self, &nodes[i])) {
			self->peers[i].is_reached = true;
			self->peers[i].heard_at = task_now();
		}
		if (transport_idle_ms(i + 1) > health->idle_ms)
			*health = (struct transport_health){ i + 1, transport_idle_ms(i + 1) };
	}
}

void transport_update_links(void)
{
}

void transport_add_peer(u32 nodeid, u64 session)
{
	struct model_peer *peer = &self->peers[nodeid - 1];

	task_random_delay();
	if (peer->session != session)
		*peer = (struct model_peer){ .session = session, .heard_at = task_now() };
	check_members_are_peers();
}

void transport_remove_departed(const struct vcs_change *change)
{
	struct model_peer kept[NODES] = {};

	task_random_delay();
	for (u32 i = 0; change && i < change->nr_members; i++)
		kept[change->members[i].nodeid - 1] = self->peers[change->members[i].nodeid - 1];
	memcpy(self->peers, kept, sizeof(kept));
	check_members_are_peers();
}

bool transport_has_reached(u32 nodeid)
{
	return self->peers[nodeid - 1].is_reached;
}

unsigned int transport_idle_ms(u32 nodeid)
{
	const struct model_peer *peer = &self->peers[nodeid - 1];

	return peer->session ? (task_now() - peer->heard_at) / MS : 0;
}

static void module_init_node(struct node *node)
{
	self = node;
	module_net = node->host->net;
}

const struct module_calls module_calls = {
	.init = module_init_node,
	.open = nodes_join,
	.close = nodes_leave,
	.join = lockspace_join,
	.leave = lockspace_leave,
	.release = lockspace_release,
	.recovered = lockspace_on_recovered,
	.plock = lockspace_posix_lock,
};
