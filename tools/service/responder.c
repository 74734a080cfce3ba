// SPDX-License-Identifier: GPL-2.0-only
/* One thread for each kind of request, so that a hanging disk does not delay the port test. */
#include <pthread.h>
#include "lib/cluster/dlm_probe.h"
#include "lib/cluster/exchange.h"
#include "lib/net/icmp.h"
#include "responder.h"

#define PAUSE_MS	20	/* after each request, to limit the reply rate */

/* Only the responder's own thread uses this. */
struct responder {
	uint32_t tag, local;
	struct conf conf;
};

static void respond(struct responder *responder, int fd)
{
	struct vcs_client *client = NULL;
	struct sockaddr_storage from;

	if (!tagged_ping_read(fd, &from, responder->tag, NULL, 0))
		return;
	/* Do not autoload the module. */
	if (!access("/sys/cluster", F_OK))
		vcs_client_open(&client, NULL);
	if (responder->tag == PING_DIGEST_QUERY)
		digest_exchange_respond(client, &responder->conf, responder->local, &from);
	else if (client)
		dlm_probe_respond(client, responder->conf.cluster, &from);
	vcs_client_close(client);
}

static void *responder_thread(void *arg)
{
	struct responder *responder = arg;
	int fd4 = tagged_ping_open(AF_INET, responder->tag, 0);
	int fd6 = tagged_ping_open(AF_INET6, responder->tag, 0);

	for (;;) {
		poll_pair_until(fd4, fd6, UINT64_MAX);
		respond(responder, fd4);
		respond(responder, fd6);
		poll(NULL, 0, PAUSE_MS);
	}
	return NULL;
}

void responders_start(const char *conf_path, uint32_t local)
{
	static struct responder responders[2];
	pthread_t thread;

	responders[0].tag = PING_DIGEST_QUERY;
	responders[1].tag = PING_DLM_REQUEST;
	for_each_of(responder, responders) {
		responder->local = local;
		conf_init(&responder->conf, conf_path);
		conf_read(&responder->conf);
		if (!pthread_create(&thread, NULL, responder_thread, responder))
			pthread_detach(thread);
	}
}
