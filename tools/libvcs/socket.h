/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The library's internal generic netlink socket. It never blocks, allocates memory only when
 * opened, and reports errors with the kernel's extended ACK messages.
 */
#ifndef LIBVCS_SOCKET_H
#define LIBVCS_SOCKET_H

#include <netlink/msg.h>
#include <netlink/netlink.h>

#include "message.h"

/* Size of the message buffers. The largest message (a view of 1024 nodes) takes 103 KiB. */
#define VCSI_BUFFER_SIZE	(128 * 1024)

/* The names of a generic netlink family and of its attributes. */
struct vcsi_names {
	const char *family;
	const char *missing_text;	/* error message if the family is not registered */
	/* Return the name of a top-level or of a nested attribute, or NULL if it is unknown. */
	const char *(*attr)(unsigned int type);
	const char *(*nested)(unsigned int type);
};

extern const struct vcsi_names vcsi_core_names;
extern const struct vcsi_names vcsi_bridge_names;

struct vcsi_socket {
	struct nl_sock *nl;
	int fd;
	/* The generic netlink family ID, or 0 if it has not been looked up. */
	int family;
	/* The nlmsg_type of notifications. If it is 0, notifications have the type @family. */
	int notify_type;
	/* The name of the multicast group whose ID is to be stored in @group_id, or NULL. */
	const char *group_name;
	uint32_t group_id;
	uint32_t first_seq;	/* sequence number of the first message in the batch */
	/* The sequence number of the last message. Messages never use the number 0. */
	uint32_t seq;
	const struct vcsi_names *names;
	struct nl_msg *tx;
	void *rx;
	char *batch;		/* messages to be sent in one datagram */
	/* The number of bytes in @batch, or 0 if no batch is being built. */
	size_t batch_len;
	bool tx_overflow;	/* the message being built does not fit */
	bool has_extack_msg;	/* the last error came with an extended ACK message */
	bool overrun;		/* the receive buffer has overflowed */
	/* The callback for unsolicited messages. If it is NULL, they are dropped. */
	vcs_message_fn notify_fn;
	void *arg;		/* passed to @notify_fn */
	struct vcs_error error;
};

/* Open the socket. The caller must call vcsi_close() even on failure. */
int vcsi_open(struct vcsi_socket *s, const struct vcsi_names *names);
/* The same, and look up the family, which loads its module. */
int vcsi_connect(struct vcsi_socket *s, const struct vcsi_names *names);
void vcsi_close(struct vcsi_socket *s);
/* Enlarge the receive buffer. With @force, try to exceed net.core.rmem_max. */
void vcsi_grow_rcvbuf(struct vcsi_socket *s, bool force);
/*
 * Store the ID of the multicast group @group in @s->group_id. Fails if the family ID has changed.
 */
int vcsi_resolve_group(struct vcsi_socket *s, const char *group);
int vcsi_join_group(struct vcsi_socket *s, const char *group, uint32_t group_id);
/*
 * Look up the ID of the netlink family.
 *
 * @load: if true, look the family up by name, which autoloads its module. Otherwise, search a dump
 * of all families, which does not reload a module that the administrator has unloaded.
 *
 * The dump is retried if it is interrupted, which happens when any family is added or removed.
 */
int vcsi_resolve_family(struct vcsi_socket *s, bool load);

/* Like strerror(), but does not load translations. */
const char *vcsi_strerror(int err);
int vcsi_fail_nomem(struct vcs_error *e);
[[gnu::format(printf, 3, 4)]]
int vcsi_fail(struct vcsi_socket *s, int err, const char *fmt, ...);
/* Copy the error of @s to @e, which may be NULL, and return @ret. */
int vcsi_export_error(const struct vcsi_socket *s, struct vcs_error *e, int ret);

/* Start a new message, discarding the previous one. */
void vcsi_begin(struct vcsi_socket *s, int cmd);
void vcsi_put(struct vcsi_socket *s, int type, const void *data, size_t len);
void vcsi_put_u8(struct vcsi_socket *s, int type, uint8_t value);
void vcsi_put_u32(struct vcsi_socket *s, int type, uint32_t value);
void vcsi_put_u64(struct vcsi_socket *s, int type, uint64_t value);
void vcsi_put_string(struct vcsi_socket *s, int type, const char *value);
struct nlattr *vcsi_nest_start(struct vcsi_socket *s, int type);
void vcsi_nest_end(struct vcsi_socket *s, struct nlattr *nest);
/* Turn the current message into a dump request. */
void vcsi_set_dump_flag(struct vcsi_socket *s);
/*
 * Queue the current message for the next vcsi_call(). The kernel acknowledges a queued message only
 * if it fails.
 */
void vcsi_batch_add(struct vcsi_socket *s);
/* Send the message and pass each reply to @fn, which may be NULL. */
int vcsi_call(struct vcsi_socket *s, vcs_message_fn fn, void *arg);
/* Zero the payload of the current message. */
void vcsi_wipe_tx(struct vcsi_socket *s);
/*
 * Read one datagram and pass any notifications to @s->notify_fn. Returns -EAGAIN if none is queued.
 */
int vcsi_receive(struct vcsi_socket *s);

/* Add an IP address attribute, unless the address family is unset. */
void vcsi_put_address(struct vcsi_socket *s, int type, const struct sockaddr_storage *addr);

#endif
