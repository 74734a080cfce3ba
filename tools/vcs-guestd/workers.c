// SPDX-License-Identifier: GPL-2.0-only
/* The worker threads. Each runs one job, and posts the result to the main thread. */
#include <sys/resource.h>
#include "lib/cluster/links.h"
#include "lib/sys/array.h"
#include "guestd.h"

/* The members of the group. Only the main thread accesses this array. */
static struct vcs_group_member members[HOSTS_MAX];

void workers_set_members(const struct vcs_change *change)
{
	memset(members, 0, sizeof(members));
	memcpy(members, change->members, change->nr_members * sizeof(*members));
}

static void format_uri_address(char *text, struct link_addr addr)
{
	sprintf(text, addr.family == AF_INET6 ? "[%s]" : "%s", link_addr_format(&addr).text);
}

/* Falls back to link 0, so that the failure of a link does not make a drain fail. */
static void choose_data_address(struct job_context *ctx)
{
	const struct cluster_node *self = NULL, *target = NULL;
	DEFINE_NODELIST(links);
	struct vcs_client *client;

	if (!vcs_client_open(&client, NULL) &&
	    cluster_links_read(&links, client, ctx->cluster, true)) {
		self = nodelist_find(&links, links.self);
		target = nodelist_find(&links, ctx->job.target);
	}
	vcs_client_close(client);
	if (self && target && nodes_share_link(self, target, ctx->link) &&
	    target->link_states[ctx->link] != VCS_LINK_DOWN)
		format_uri_address(ctx->data_address, target->links[ctx->link]);
	else
		log_text(LOG_WARNING, "link %u to node %u is missing or down; using link 0",
			 ctx->link, ctx->job.target);
}

static void *worker_main(void *arg)
{
	struct job_context *ctx = arg;

	/* libvirt may start ssh, which must not inherit nice -20. */
	setpriority(PRIO_PROCESS, 0, 0);
	strcpy(ctx->data_address, ctx->address);
	if (ctx->job.target && ctx->link)
		choose_data_address(ctx);
	job_run(ctx);
	threads_post_event(&(struct event){ .kind = EVENT_JOB_DONE, .ctx = ctx });
	return NULL;
}

bool workers_start_job(const struct job_context *template, const struct job *job, int client)
{
	struct job_context *ctx = malloc(sizeof(*ctx));

	if (!ctx)
		return false;
	*ctx = *template;
	ctx->job = *job;
	ctx->client = client;
	for_each_of(member, members)
		if (job->target && member->nodeid == job->target)
			format_uri_address(ctx->address, link_addr_from_sockaddr(&member->addr));
	if (daemon_start_thread(worker_main, ctx))
		return true;
	free(ctx);
	return false;
}
