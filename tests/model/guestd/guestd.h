/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A model that runs the main loop and the rules of vcs-guestd on the real core
 * of three to eight hosts. libvirt and the shared filesystem are simulated.
 * QEMU does not lock its image here, so only the table keeps a guest from
 * running twice.
 */
#ifndef _MODEL_GUESTD_H
#define _MODEL_GUESTD_H

#include <signal.h>
#include "cluster/process.h"
#include "vcs-guestd/guestd.h"

#define MACHINES	CLUSTER_NODES_MAX
#define VMS		60
#define TICK_MS		10

enum qemu { QEMU_NONE, QEMU_ASKS, QEMU_BOOTS, QEMU_RECEIVES, QEMU_HAS_SENT, QEMU_RUNS };

/* A guest in the libvirt of one machine. */
struct domain {
	int edition;		/* version of its definition; 0: undefined */
	enum qemu qemu;
	enum domain_state end;	/* of its last QEMU */
	uint64_t due_ms;	/* of the next step of its QEMU */
	uint64_t off_ms;	/* when the guest follows its power button, or 0 */
	uint64_t hook_ms;	/* when the hook gives up */
	bool is_asked;		/* the hook waits for the daemon */
	bool by_person;		/* started by hand, or migrated without its definition */
	bool has_all;		/* all memory has arrived */
	bool has_failed;	/* the last start or migration */
	struct machine *peer;	/* of a migration */
};

struct worker {
	struct job_context *ctx;
	enum { WORKER_FREE, WORKER_QUEUED, WORKER_WAITS, WORKER_DONE } phase;
	uint64_t due_ms;
};

/* A point in the sequence of finishes and messages, which all daemons share. */
struct position {
	uint64_t recovery;		/* the last finished one */
	uint64_t messages;		/* since then */
};

struct machine {
	struct cluster_node *base;
	uint32_t nodeid;
	uint32_t capacity_mib;
	uint64_t boot_ms, daemon_ms, libvirt_ms;	/* when each starts; 0: not pending */
	bool storage_failed;		/* it cannot use the shared filesystem */
	bool may_restart;		/* a fault justifies that the core restarts it */

	struct process *daemon;		/* NULL: none is running */
	struct node *node;		/* the state of the daemon, once it is in the group */
	struct file *news;		/* the pipe of tools/vcs-guestd/threads.c */
	struct worker workers[JOBS_MAX];
	struct domain domains[VMS];
	uint64_t notice_ms[VMS];

	bool is_member;			/* of the group, since its first daemon after boot */
	bool is_new;			/* its last daemon has not finished a round */
	uint64_t sent_tag, ordered_tag;	/* of its last message that was sent, or delivered */
	struct position position;
};

enum expectation { EXPECT_ANY, EXPECT_RUNNING, EXPECT_DOWN };

struct vm {
	char name[NAME_SIZE];
	uint32_t memory_mib;
	uint32_t cannot_start;	/* a bit for each machine */
	bool ignores_button;
	bool has_file;
	bool is_full;		/* its filesystem */
	struct guest head;	/* of its file */
	int edition;		/* in its file */
	unsigned int saves;
	enum expectation expected;		/* by its owner */
	bool is_known;		/* the table and the file agree with @expected */
	unsigned int boots, crashes;
};

struct world {
	uint64_t now_ms;
	unsigned int nr_machines, nr_vms;
	unsigned int lag_ms;	/* at most, of each message, event and call */
	bool is_hostile;	/* migrations fail and hosts reboot at random */
	uint64_t fence_ms, eviction_ms;	/* how long these take, unless it is hostile */
	unsigned int nr_words;
	struct vm vms[VMS];
	struct machine machines[MACHINES];
};

extern struct world world;
extern struct cluster_config cluster_config;

#define for_each_machine(m) for (m = world.machines; m < world.machines + world.nr_machines; m++)
#define for_each_vm(vm) for (vm = world.vms; vm < world.vms + world.nr_vms; vm++)

/* world.c */
void world_boot(uint64_t seed, unsigned int nr_machines, uint32_t room_mib);
/* Adds a guest that runs on @m. */
struct vm *world_add(struct machine *m, uint32_t memory_mib, uint32_t prefer);
void world_run(uint64_t ms);
void power_failure(struct machine *m);
void isolate(struct machine *m);
void expect_no_qemu(struct machine *m, const char *event);
struct machine *runs_on(const struct vm *vm);
struct vm *vm_named(const char *name);
/* From the table of any connected member. */
const struct guest *entry_of(const struct vm *vm);
/* A fault may lose commands that have not reached the table yet. */
void forget_recent_commands(void);
uint64_t soon(void);

#define expect(condition) \
	((condition) ? (void)0 : model_fail("%s:%d: %s", __FILE__, __LINE__, #condition))

/* daemon.c */
void daemon_start(struct machine *m);
/* The next daemon starts after @ms; 0: never. */
void daemon_kill(struct machine *m, uint64_t ms);
void daemon_forget(struct machine *m);
void daemon_post(struct machine *m, int kind, const char *text);
void daemon_wake(struct machine *m);
/* A request of the hook, or with an @id above VMS of an administrator. */
void daemon_ask(struct machine *m, int id, enum guest_msg_kind kind, struct vm *vm,
		uint32_t prefer);
struct machine *machine_of(const struct node *node);
/* Are all messages of @m delivered, and has it seen those of the others? */
bool is_up_to_date(const struct machine *m);

/* libvirt.c */
struct domain *domain_of(struct machine *m, const struct vm *vm);
void virt_start(struct machine *m, struct vm *vm, bool by_person);
void virt_migrate(struct machine *from, struct machine *to, struct vm *vm, bool persistent);
void virt_end(struct machine *m, struct vm *vm, enum domain_state end);
void virt_edit(struct machine *m, struct vm *vm);
void virt_restart(struct machine *m, uint64_t ms);
void virt_tick(struct machine *m);

/* jobs.c */
void jobs_tick(struct machine *m);
void file_write(struct vm *vm, const struct guest *guest, int edition);

/* main.c */
void check_final_state(void);

/* cases.c */
extern const struct model_case cases[];

#endif /* _MODEL_GUESTD_H */
