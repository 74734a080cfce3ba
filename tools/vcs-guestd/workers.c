// SPDX-License-Identifier: GPL-2.0-only
/* The worker threads. Each runs one job, and posts the result to the main thread. */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <syslog.h>
#include "lib/cluster/links.h"
#include "lib/sys/log.h"
#include "guestd.h"

/* The members of the group. Only the main thread accesses this array. */
static struct vcs_group_member members[HOSTS_MAX];

void workers_set_members(const struct vcs_change *change)
{
	memset(members, 0, sizeof(members));
	memcpy(members, change->members, change->nr_members * sizeof(*members));
}

static void format_uri_address(char *text, uint32_t nodeid)
{
	const struct vcs_group_member *m = members;
	char bare[INET6_ADDRSTRLEN] = "";

	while (m < members + HOSTS_MAX - 1 && m->nodeid != nodeid)
		m++;
	if (m->addr.ss_family == AF_INET6) {
		inet_ntop(AF_INET6, &((struct sockaddr_in6 *)&m->addr)->sin6_addr, bare,
			  sizeof(bare));
		sprintf(text, "[%s]", bare);
	} else {
		inet_ntop(AF_INET, &((struct sockaddr_in *)&m->addr)->sin_addr, text, sizeof(bare));
	}
}

/*
 * Chooses the target's address for the migration data stream. Falls back to link 0 if the
 * configured link is missing or down, so that a link failure does not make a drain fail.
 */
static void choose_migration_address(struct job_context *ctx)
{
	const struct node_links *self = NULL, *target = NULL;
	struct cluster_links links = { 0 };
	const struct link_addr *addr;
	char bare[INET6_ADDRSTRLEN];
	struct vcs_client *client;

	strcpy(ctx->data_address, ctx->address);
	if (!ctx->link)
		return;
	if (!vcs_client_open(&client, NULL) && cluster_links_update(&links, client, ctx->cluster)) {
		self = cluster_links_find(&links, links.local_nodeid);
		target = cluster_links_find(&links, ctx->job.target);
	}
	vcs_client_close(client);
	if (!self || !target || !nodes_share_link(self, target, ctx->link) ||
	    target->state[ctx->link] == VCS_LINK_DOWN) {
		log_text(LOG_WARNING, "link %u to node %u is missing or down; using link 0",
			 ctx->link, ctx->job.target);
		return;
	}
	addr = &target->addr[ctx->link];
	sprintf(ctx->data_address, addr->family == AF_INET6 ? "[%s]" : "%s",
		link_addr_text(addr, bare));
}

static bool job_needs_target_address(const struct job_context *ctx)
{
	return ctx->job.kind == JOB_MIGRATE || ctx->job.kind == JOB_CHECK_MIGRATION;
}

static void *worker_main(void *ctx)
{
	/* Reset this thread's priority: libvirt may start ssh, which must not inherit nice -20. */
	setpriority(PRIO_PROCESS, 0, 0);
	if (job_needs_target_address(ctx))
		choose_migration_address(ctx);
	job_run(ctx);
	threads_post_event(&(struct event){ .kind = EVENT_JOB_DONE, .ctx = ctx });
	return NULL;
}

bool workers_start_job(const struct job_context *ctx)
{
	struct job_context *copy = malloc(sizeof(*copy));

	if (!copy)
		return false;
	*copy = *ctx;
	if (job_needs_target_address(ctx))
		format_uri_address(copy->address, ctx->job.target);
	if (threads_spawn(worker_main, copy))
		return true;
	free(copy);
	return false;
}
