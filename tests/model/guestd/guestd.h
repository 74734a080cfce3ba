/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A model that runs the main loop and the decision logic of vcs-guestd on the real core of three to
 * eight hosts. libvirt and the shared filesystem are simulated. QEMU does not lock its image here,
 * so only the guest list keeps a guest from running twice.
 */
#ifndef _MODEL_GUESTD_H
#define _MODEL_GUESTD_H

#include <signal.h>
#include "cluster/process.h"
#include "vcs-guestd/guestd.h"

#define SIM_HOSTS	CLUSTER_NODES_MAX
#define VMS_MAX		60
#define TICK_MS		10

enum qemu { QEMU_NONE, QEMU_IN_HOOK, QEMU_BOOTING, QEMU_RECEIVING, QEMU_HAS_SENT, QEMU_RUNNING };

/* A guest in the libvirt of one host. */
struct domain {
	int version;		/* version of the domain definition; 0: undefined */
	enum qemu qemu;
	enum domain_state end;	/* how the last QEMU process exited */
	uint64_t due_ms;	/* time of QEMU's next state change */
	uint64_t off_ms;	/* when the guest reacts to the power button, or 0 */
	uint64_t hook_ms;	/* when the hook times out */
	bool hook_pending;	/* the hook waits for the daemon */
	bool is_manual;		/* started manually, or migrated in without a definition */
	bool has_all_memory;
	bool has_failed;	/* the last start or migration has failed */
	struct sim_host *peer;	/* the other host of a migration */
};

struct worker {
	struct job_context *ctx;
	enum { WORKER_FREE, WORKER_QUEUED, WORKER_WAITING, WORKER_DONE } phase;
	uint64_t due_ms;
};

/* A point in the sequence of recoveries and messages, which is the same for all daemons. */
struct position {
	uint64_t recovery;		/* the last finished recovery */
	uint64_t messages;		/* messages delivered since that recovery */
};

struct sim_host {
	struct cluster_node *base;
	uint32_t nodeid;
	uint32_t capacity_mib;
	uint64_t boot_ms, daemon_ms, libvirt_ms;	/* when each will next start, or 0 */
	bool storage_failed;		/* the shared filesystem is unusable */
	bool may_reboot;		/* a fault was injected, so a reboot is expected */

	struct process *daemon;		/* NULL if not running */
	struct node *node;		/* daemon state; NULL until it joins the group */
	const struct node_ops *daemon_ops;	/* the operations that main.c passed in */
	struct node_ops ops;		/* copy of @daemon_ops that counts messages */
	struct sim_file *event_pipe;	/* the pipe of tools/vcs-guestd/threads.c */
	struct worker workers[JOBS_MAX];
	struct domain domains[VMS_MAX];
	uint64_t event_ms[VMS_MAX];
	int locked[VMS_MAX];		/* per guest: definition version in use at power-off */

	bool is_member;			/* a daemon has joined the group since boot */
	bool is_new;			/* the daemon has not finished a recovery yet */
	uint64_t sent_tag, ordered_tag;	/* tags of its last sent and last delivered messages */
	struct position position;
};

enum expectation { EXPECT_ANY, EXPECT_RUNNING, EXPECT_DOWN };

struct vm {
	char name[NAME_SIZE];
	uint32_t memory_mib;
	uint32_t cannot_start;	/* bitmap of the node IDs on which a start fails */
	bool ignores_button;
	bool has_file;
	bool is_full;		/* saves fail because the filesystem is full */
	struct guest header;	/* header of the guest file */
	int version;		/* version of the definition in the guest file */
	bool is_open;		/* the guest file marks the disks as open */
	unsigned int saves;
	enum expectation expected;		/* the state that the user last requested */
	bool is_known;		/* @expected has reached the guest list and guest file */
	unsigned int boots, crashes;
};

struct world {
	uint64_t now_ms;
	unsigned int nr_hosts, nr_vms;
	unsigned int lag_ms;	/* maximum delay of a message, event or call */
	bool is_hostile;	/* migrations fail and hosts reboot at random */
	uint64_t fence_ms, eviction_ms;	/* fixed durations; ignored if @is_hostile */
	unsigned int nr_messages;
	struct vm vms[VMS_MAX];
	struct sim_host hosts[SIM_HOSTS];
};

extern struct world world;
extern struct cluster_config cluster_config;

#define for_each_sim_host(m) for (m = world.hosts; m < world.hosts + world.nr_hosts; m++)
#define for_each_vm(vm) for (vm = world.vms; vm < world.vms + world.nr_vms; vm++)

/* world.c */
void world_boot(uint64_t seed, unsigned int nr_hosts, uint32_t capacity_mib);
/* Adds a guest that runs on @m. */
struct vm *world_add_guest(struct sim_host *m, uint32_t memory_mib, uint32_t prefer);
void world_run(uint64_t ms);
void cut_host_power(struct sim_host *m);
void isolate_host(struct sim_host *m);
void expect_no_qemu(struct sim_host *m, const char *event);
struct sim_host *host_running_vm(const struct vm *vm);
struct vm *find_vm_by_name(const char *name);
/* Returns the entry of @vm in the guest list of any connected member. */
const struct guest *guest_list_entry(const struct vm *vm);
/*
 * Called on each fault, because a fault can lose a user's last start or shutdown command. Sets
 * EXPECT_ANY for each guest whose last command has not reached the guest list yet.
 */
void relax_expected_guest_states(void);
uint64_t random_deadline_ms(void);

#define expect(condition) \
	((condition) ? (void)0 : model_fail("%s:%d: %s", __FILE__, __LINE__, #condition))

/* daemon.c */
void daemon_spawn(struct sim_host *m);
/* Kills the daemon, and restarts it after @ms. If @ms is 0, the daemon stays down. */
void daemon_kill(struct sim_host *m, uint64_t ms);
void daemon_clear_state(struct sim_host *m);
void daemon_post_event(struct sim_host *m, int kind, const char *text);
void daemon_wake(struct sim_host *m);
/* The request comes from the libvirt hook if @id <= VMS_MAX, and otherwise from the user. */
void daemon_submit_request(struct sim_host *m, int id, enum guest_msg_kind kind, struct vm *vm,
			   uint32_t prefer);
struct sim_host *node_to_sim_host(const struct node *node);
/* True if all messages from @m are delivered, and @m has received all other hosts' messages. */
bool host_is_caught_up(const struct sim_host *m);

/* libvirt.c */
struct domain *domain_of(struct sim_host *m, const struct vm *vm);
void virt_start_domain(struct sim_host *m, struct vm *vm, bool is_manual);
void virt_migrate(struct sim_host *from, struct sim_host *to, struct vm *vm, bool persistent);
void virt_qemu_exit(struct sim_host *m, struct vm *vm, enum domain_state end);
void virt_edit_domain(struct sim_host *m, struct vm *vm);
void virt_restart_libvirtd(struct sim_host *m, uint64_t ms);
void virt_tick(struct sim_host *m);

/* jobs.c */
void jobs_tick(struct sim_host *m);
void write_guest_file(struct vm *vm, const struct guest *guest, int version);

/* main.c */
void check_final_state(void);

/* cases.c */
extern const struct model_case cases[];

#endif /* _MODEL_GUESTD_H */
