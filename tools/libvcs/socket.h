/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * One socket to a generic netlink family: messages out of one buffer, answers
 * into another, errors in the kernel's own words. Never waits, and allocates
 * only to open. Inside the library alone.
 */
#ifndef LIBVCS_SOCKET_H
#define LIBVCS_SOCKET_H

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include "libvcs.h"

/* A view of 1024 nodes, or the answer to a claim with 1024 of everything: 103 KiB. */
#define VCSI_BUFFER_SIZE	(128 * 1024)

struct vcsi_socket;

/* A message from the kernel. */
typedef void (*vcsi_msg_fn)(const struct nlmsghdr *nlh, void *arg);

/* What is called how; for errors. */
struct vcsi_names {
	const char *family;
	const char *missing_text;	/* what to say without the family */
	/* Of an attribute, and of one within a nested one; NULL unknown. */
	const char *(*attr)(unsigned int type);
	const char *(*nested)(unsigned int type);
};

extern const struct vcsi_names vcsi_core_names;
extern const struct vcsi_names vcsi_bridge_names;

struct vcsi_socket {
	struct nl_sock *nl;
	int fd;
	int family;		/* 0: not known */
	int notify_type;	/* of what comes by itself, if another */
	const char *group_name;	/* the name of a group, and its number; 0 none */
	uint32_t group_id;
	uint32_t first_seq;	/* of the packet; from here on answers are taken */
	uint32_t seq;		/* of the last message; never 0 */
	const struct vcsi_names *names;
	struct nl_msg *tx;
	void *rx;
	char *batch;		/* several messages, one after the other */
	size_t batch_len;	/* its length; 0: the one in @tx is all */
	bool tx_overflow;	/* the message being made did not fit */
	bool has_extack_msg;	/* the kernel said why it refused the last one */
	bool overrun;		/* since it was cleared, the buffer was full */
	vcsi_msg_fn notify_fn;	/* what answers nothing; NULL dropped */
	void *arg;		/* for @notify_fn */
	struct vcs_error error;
};

/* Closed by vcsi_close() whatever is returned. */
int vcsi_open(struct vcsi_socket *s, const struct vcsi_names *names);
void vcsi_close(struct vcsi_socket *s);
/* A larger receive buffer, @force what the administrator allows as well. */
void vcsi_grow_rcvbuf(struct vcsi_socket *s, bool force);
/*
 * The number of a group of the family, into @group_id. The family must be the one that
 * was asked for before, if it was.
 */
int vcsi_resolve_group(struct vcsi_socket *s, const char *group);
/* Listen to it. */
int vcsi_join_group(struct vcsi_socket *s, const char *group, uint32_t group_id);
/* Ask for the family's number; @load: have its module loaded. */
int vcsi_resolve_family(struct vcsi_socket *s, bool load);

/* What an errno means; unlike strerror(), without looking for a translation. */
const char *vcsi_strerror(int err);
int vcsi_fail(struct vcsi_socket *s, int err, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

/* A message, made in place of the last one. */
void vcsi_begin(struct vcsi_socket *s, int cmd);
void vcsi_put(struct vcsi_socket *s, int type, const void *data, size_t len);
void vcsi_put_u8(struct vcsi_socket *s, int type, uint8_t value);
void vcsi_put_u32(struct vcsi_socket *s, int type, uint32_t value);
void vcsi_put_u64(struct vcsi_socket *s, int type, uint64_t value);
void vcsi_put_string(struct vcsi_socket *s, int type, const char *value);
struct nlattr *vcsi_nest(struct vcsi_socket *s, int type);
void vcsi_nest_end(struct vcsi_socket *s, struct nlattr *nest);
/* It asks for a dump. */
void vcsi_set_dump(struct vcsi_socket *s);
/* It goes with the next one in one packet, and is answered if it is refused. */
void vcsi_batch_add(struct vcsi_socket *s);
/* Sends it and takes the answer: @fn for each message, may be NULL. */
int vcsi_call(struct vcsi_socket *s, vcsi_msg_fn fn, void *arg);
/* The message is forgotten. */
void vcsi_wipe_tx(struct vcsi_socket *s);
/* What has come by itself, one packet: @notify_fn is called. -EAGAIN nothing. */
int vcsi_receive(struct vcsi_socket *s);

/* The attributes of a message of the family; -EPROTO it is malformed. */
int vcsi_parse(const struct nlmsghdr *nlh, struct nlattr **attrs, int max);
/* 0 for what is not there, or not of this length. */
uint32_t vcsi_get_u32(const struct nlattr *attr);
uint64_t vcsi_get_u64(const struct nlattr *attr);

#endif
