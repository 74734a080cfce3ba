// SPDX-License-Identifier: GPL-2.0-only
/*
 * A BPF sk_lookup program that rejects new connections to the DLM port from unknown addresses, as
 * if nothing were listening. Established connections are not affected.
 */
#include <fcntl.h>
#include <linux/bpf.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "lib/tcp_probe.h"
#include "port_filter.h"

/* Capacity of the BPF map. Addresses are never removed from the map. */
#define ADDRESSES_MAX	8192

/* Key of the BPF map. The field for the unused address family is zero. */
struct address {
	uint32_t v4;
	uint32_t v6[4];
};

static int map_fd = -1;		/* BPF map of the allowed addresses */

static int sys_bpf(enum bpf_cmd cmd, union bpf_attr *attr)
{
	return syscall(SYS_bpf, cmd, attr, sizeof(*attr));
}

static int create_bpf_address_map(void)
{
	union bpf_attr attr = {
		.map_type = BPF_MAP_TYPE_HASH,
		.key_size = sizeof(struct address),
		.value_size = 1,
		.max_entries = ADDRESSES_MAX,
		.map_name = "vcs_dlm_nodes",
	};

	return sys_bpf(BPF_MAP_CREATE, &attr);
}

#define OP(opcode, dst, src, at, value) { \
	.code = (opcode), .dst_reg = (dst), .src_reg = (src), .off = (at), .imm = (value) }
#define LOAD(dst, at)	OP(BPF_LDX | BPF_MEM | BPF_W, dst, 1, offsetof(struct bpf_sk_lookup, at), 0)
#define STORE(at)	OP(BPF_STX | BPF_MEM | BPF_W, 10, 2, \
			   (int)offsetof(struct address, at) - (int)sizeof(struct address), 0)

static int load_bpf_program(void)
{
	const struct bpf_insn program[] = {
		OP(BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, SK_PASS),
		LOAD(2, protocol),
		OP(BPF_JMP | BPF_JNE | BPF_K, 2, 0, 19, IPPROTO_TCP),
		LOAD(2, local_port),
		OP(BPF_JMP | BPF_JNE | BPF_K, 2, 0, 17, REACH_PORT),
		LOAD(2, remote_ip4), STORE(v4),
		LOAD(2, remote_ip6[0]), STORE(v6[0]),
		LOAD(2, remote_ip6[1]), STORE(v6[1]),
		LOAD(2, remote_ip6[2]), STORE(v6[2]),
		LOAD(2, remote_ip6[3]), STORE(v6[3]),
		OP(BPF_LD | BPF_IMM | BPF_DW, 1, BPF_PSEUDO_MAP_FD, 0, map_fd), { 0 },
		OP(BPF_ALU64 | BPF_MOV | BPF_X, 2, 10, 0, 0),
		OP(BPF_ALU64 | BPF_ADD | BPF_K, 2, 0, 0, -(int)sizeof(struct address)),
		OP(BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_map_lookup_elem),
		OP(BPF_JMP | BPF_JEQ | BPF_K, 0, 0, 1, 0),	/* if not found, return SK_DROP */
		OP(BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, SK_PASS),
		OP(BPF_JMP | BPF_EXIT, 0, 0, 0, 0),
	};
	union bpf_attr attr = {
		.prog_type = BPF_PROG_TYPE_SK_LOOKUP,
		.expected_attach_type = BPF_SK_LOOKUP,
		.insns = (uintptr_t)program,
		.insn_cnt = sizeof(program) / sizeof(*program),
		.license = (uintptr_t)"GPL",
		.prog_name = "vcs_dlm_callers",
	};

	return sys_bpf(BPF_PROG_LOAD, &attr);
}

void port_filter_attach(void)
{
	int net = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	union bpf_attr attr = { 0 };

	map_fd = create_bpf_address_map();
	attr.link_create.prog_fd = map_fd < 0 ? -1 : load_bpf_program();
	attr.link_create.target_fd = net;
	attr.link_create.attach_type = BPF_SK_LOOKUP;
	/* The BPF link's descriptor is never closed, because that would detach the filter. */
	if ((int)attr.link_create.prog_fd < 0 || sys_bpf(BPF_LINK_CREATE, &attr) < 0)
		log_text(LOG_WARNING, "cannot restrict DLM port %d to cluster nodes: bpf: %m",
			 REACH_PORT);
	if ((int)attr.link_create.prog_fd >= 0)
		close(attr.link_create.prog_fd);
	if (net >= 0)
		close(net);
}

void port_filter_allow(const struct sockaddr_storage *addr)
{
	const struct sockaddr_in6 *v6 = (const void *)addr;
	const struct sockaddr_in *v4 = (const void *)addr;
	struct address address = { 0 };
	union bpf_attr attr = {
		.map_fd = map_fd,
		.key = (uintptr_t)&address,
		.value = (uintptr_t)"",
	};

	if (addr->ss_family == AF_INET6)
		memcpy(address.v6, &v6->sin6_addr, sizeof(address.v6));
	else
		address.v4 = v4->sin_addr.s_addr;
	if (map_fd >= 0 && sys_bpf(BPF_MAP_UPDATE_ELEM, &attr))
		log_text(LOG_ERR, "cannot add a node's address to the DLM port filter: %m");
}
