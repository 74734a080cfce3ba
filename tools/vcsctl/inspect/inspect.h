/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The probes that only "vcsctl check" makes, because they wait for the network or for a device, or
 * run programs. They fill in s->inspection, and judge nothing.
 */
#ifndef VCSCTL_INSPECT_H
#define VCSCTL_INSPECT_H

#include <net/if.h>
#include <pthread.h>
#include "lib/cluster/dlm_probe.h"
#include "lib/cluster/exchange.h"
#include "lib/net/icmp.h"
#include "vcsctl/model/snapshot.h"

struct task {
	pthread_t thread;
	bool is_running;
};

struct peer_probe {
	const struct cluster_node *node;
	int mtu;			/* of the route, or 0 without one */
	int port;			/* for heartbeats, or 0 if the provider is not cman */
	int udp;
	bool port_is_closed;		/* or a firewall rejects packets to it */
	bool replies, replies_at_mtu;
	int32_t clock_offset_ms;	/* or ICMP_NO_TIME */
};

struct link_probe {
	struct task task;
	uint32_t nodeid;
	int number;
	struct link_addr local, peer;
	bool tests_port, blocks_port;	/* the DLM's port */
	struct icmp_probe ping;
	char wrong_interface[IF_NAMESIZE];	/* if the reply arrived on another link */
};

/* Of the local node. */
struct link_fault {
	int number;
	int other;			/* the link with which it shares @interface, if any */
	char interface[IF_NAMESIZE];	/* "" if no interface has its address */
};

struct device_probe {
	uint32_t nodeid;
	const char *setup_error;	/* if not NULL, no device was asked, and the rest is zero */
	const char *name, *text;	/* the name may be NULL */
	bool is_ok, is_distrusted, can_be_tested;
	time_t last_test;		/* 0 for never */
};

struct multipath_probe {
	const char *filesystem, *name;
	int error;			/* a negative errno */
	bool queues;
};

struct kernel_probe {
	const char *release;
	/* NULL, or a message with its remedy. */
	const char *lacks_vcs, *lacks_dlm, *build_error;
};

struct module_probe {
	const char *error;		/* why it does not load, or NULL */
	const char *loaded;		/* versions; NULL if the module is not loaded */
	const char *installed;
	const char *replaced;		/* the name of a module whose file is another build */
};

struct stale_daemon {
	const char *name, *remedy;
	int pid;
};

struct full_disk {
	const char *path;
	dev_t device;
	bool lacks_inodes;
};

struct inspection {
	const struct cluster_node *self;	/* NULL if NAME.conf lists no nodes */
	struct task pings, dlm_outbound, dlm_inbound, digests;

	struct LIST_OF(struct peer_probe) peers;
	int ping_error;

	struct LIST_OF(struct link_probe) links;
	struct LIST_OF(struct link_fault) link_faults;
	const char *slow_bond;			/* NULL, or a message with its remedy */
	bool corosync_has_standby_links;

	bool has_dlm_probe;
	struct dlm_probe dlm;
	int dlm_error;

	bool has_digests;
	struct digest_exchange exchange;	/* the local node counts as having replied */
	int digest_error;

	struct text_list uncovered_disks;
	struct LIST_OF(struct multipath_probe) multipaths;
	bool has_other_clusters;
	struct LIST_OF(struct device_probe) devices, reservations;

	const char *running_kernel, *grub_kernel;
	struct LIST_OF(struct kernel_probe) kernels;
	const char *running_lacks_vcs;
	struct module_probe vcs, dlm_module, gfs2_module;
	bool has_dlm_package;
	const char *manager_error;		/* why vcs_dlm does not load, or NULL */

	bool ignores_oops, stays_after_panic, clock_is_synchronized;
	struct LIST_OF(struct stale_daemon) stale_daemons;
	struct LIST_OF(struct full_disk) full_disks;

	struct text_list join_errors, modified_files;
	const char *key_error;
};

/* Start all probes of the network at once, so that their waits overlap. Sets s->inspection. */
void inspection_start(struct snapshot *s, const struct cluster_node *self);
/* These wait for the results. */
void inspect_peers(const struct snapshot *s);
void inspect_links(const struct snapshot *s);
void inspect_dlm_port(const struct snapshot *s);
void inspect_digests(const struct snapshot *s);

void inspect_disks(const struct snapshot *s);
void inspect_reservations(const struct snapshot *s);
void inspect_fence_devices(const struct snapshot *s);

void inspect_modules(const struct snapshot *s);
void inspect_fixed_modules(const struct snapshot *s);
void inspect_host(const struct snapshot *s);
void inspect_files(const struct snapshot *s);

#endif
