/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Internals of struct vcs_bridge, shared with tests that send malformed messages. */
#ifndef LIBVCS_BRIDGE_H
#define LIBVCS_BRIDGE_H

#include "socket.h"

/*
 * Capacity of the request queue. The kernel has at most 50 requests outstanding. The queue needs
 * extra space for requests that the kernel has cancelled: a LEAVE cancels up to one JOIN and 32
 * SUBMITs, which may still be queued here when new requests arrive.
 */
#define VCSI_REQUESTS_MAX	128

struct vcsi_request {
	uint64_t seq;
	int cmd;
	uint64_t generation;	/* set for SUBMIT */
	uint64_t incarnation;	/* set for JOIN and FENCED */
	/* The next two fields are set only in a FENCED request. */
	uint64_t fence_cookie;
	uint32_t nodeid;
	/* The fence result in a FENCED request, or an enum vcs_ub_how in a LEAVE request. */
	uint32_t value;
	size_t len;
	/* The options of a JOIN request, or the message of a SUBMIT request. */
	unsigned char data[VCS_OPTIONS_MAX + 1];
};

struct vcs_bridge {
	struct vcsi_socket socket;
	struct vcs_bridge_ops ops;
	void *arg;
	char cluster[VCS_NAME_MAX + 1];
	/* The ownership token from vcs_bridge_claim(), or 0 if this handle is not the owner. */
	uint64_t cookie;
	uint64_t generation;	/* generation of the last view that the kernel accepted */
	bool dispatching;

	/* The epoll descriptor that the daemon polls. It monitors the socket and @event_fd. */
	int epoll_fd;
	int event_fd;		/* readable while requests are queued */
	bool event_fd_set;

	/* Ring buffer of requests that have not been dispatched yet. */
	struct vcsi_request requests[VCSI_REQUESTS_MAX];
	unsigned int head;
	unsigned int nr_queued;
	bool overflow;
	struct vcsi_request current;	/* the request whose callback is running */

	/* Storage for the snapshot that the last vcs_bridge_claim() returned. */
	struct vcs_bridge_member members[VCS_BRIDGE_NODES_MAX];
	unsigned char state[VCS_USERBRIDGE_STATE_MAX];
};

/*
 * vcsi_bridge_begin() starts a message and adds the attributes common to all commands.
 * vcsi_bridge_call() sends the message and passes the reply to @fn.
 */
void vcsi_bridge_begin(struct vcs_bridge *bridge, int cmd);
int vcsi_bridge_call(struct vcs_bridge *bridge, vcs_message_fn fn, void *arg);

#endif
