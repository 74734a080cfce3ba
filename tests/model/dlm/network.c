// SPDX-License-Identifier: GPL-2.0-only
/* The ports of the transport: an ordered stream from each node to each other, with delays. */
#include "model.h"

struct packet {
	struct list_head list;
	u64 from_session, to_session;
	unsigned int number;	/* of the lockspace */
	size_t len;
	u8 data[];
};

static struct route {
	struct node *from, *to;
	struct list_head packets;
	bool has_task;
} routes[NODES][NODES];

u64 network_delay_ns;
unsigned int packets_in_flight[LOCKSPACES];

static struct mount *port_to_mount(const struct transport_port *port)
{
	for (unsigned int i = 0; i < NODES * LOCKSPACES; i++) {
		struct mount *mount = nodes[i / LOCKSPACES].mounts[i % LOCKSPACES];

		if (mount && mount->plocks && &mount->plocks->port == port)
			return mount;
	}
	model_fail("a port belongs to no mount");
}

void transport_open_port(struct transport_port *port)
{
	port_to_mount(port)->has_port = true;
}

void transport_close_port(struct transport_port *port)
{
	struct mount *mount = port_to_mount(port);

	mutex_lock(&mount->node->ports_lock);
	mount->has_port = false;
	mount->plocks = NULL;
	mutex_unlock(&mount->node->ports_lock);
}

/* Only listings ask, and the model makes none. module.c has the function for the lockspaces. */
unsigned int transport_idle_ms(u32 nodeid)
{
	return 0;
}

static bool is_current(const struct route *route, const struct packet *packet)
{
	return route->from->session == packet->from_session &&
	       route->to->session == packet->to_session;
}

static void run_route(void *arg)
{
	struct route *route = arg;
	struct packet *packet;
	struct mount *mount;

	while ((packet = list_first_entry_or_null(&route->packets, struct packet, list))) {
		task_random_delay();
		if (random_chance(500))
			task_sleep(random_below(network_delay_ns));
		while (is_current(route, packet) && !nodes_are_connected(route->from, route->to))
			task_sleep(200 * MS);
		mutex_lock(&route->to->ports_lock);
		mount = route->to->mounts[packet->number];
		if (is_current(route, packet) && mount && mount->has_port)
			mount->plocks->port.receive(&mount->plocks->port, route->from->nodeid,
						    packet->data, packet->len);
		mutex_unlock(&route->to->ports_lock);
		packets_in_flight[packet->number]--;
		reference_check_waiters(packet->number);
		list_del(&packet->list);
		kfree(packet);
	}
	route->has_task = false;
}

void transport_port_send(struct transport_port *port, u32 nodeid, const void *data, size_t len)
{
	struct mount *mount = port_to_mount(port);
	struct route *route = &routes[mount->node - nodes][nodeid - 1];
	struct packet *packet;

	if (!mount->node->peers[nodeid - 1].session)
		return;
	packet = kmalloc(sizeof(*packet) + len, GFP_KERNEL);
	packet->from_session = mount->node->session;
	packet->to_session = mount->node->peers[nodeid - 1].session;
	packet->number = mount->number;
	packet->len = len;
	memcpy(packet->data, data, len);
	packets_in_flight[mount->number]++;
	mount->nr_sent++;
	if (!route->has_task) {
		*route = (struct route){ mount->node, &nodes[nodeid - 1], .has_task = true };
		INIT_LIST_HEAD(&route->packets);
		list_add_tail(&packet->list, &route->packets);
		task_spawn_kernel("route", run_route, route);
	} else {
		list_add_tail(&packet->list, &route->packets);
	}
}
