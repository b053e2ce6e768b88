/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leads clients at home to the job's listeners on loopback; see loopback_servers.h.
 *
 * A BPF program sees the packets that arrive at eth0. If one comes from the gateway to a published
 * port, and no socket takes it, the program assigns it to the listener on loopback. The packet
 * stays as it is, so the connection has the job's own address and moves like any other. NAT would
 * need the state of connection tracking, which does not move.
 */
#include "job/container/loopback_servers.h"

#include <errno.h>
#include <net/if.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <linux/rtnetlink.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/net/job_address.h"
#include "common/net/published_port.h"
#include "job/container/network.h"

#define PROGRAM_MAX (2 * (PUBLISHED_PORTS_MAX + 64))
#define PACKET (-48)     /* where the stack holds the IP header and the two ports */
#define TO_END INT16_MAX /* stands for the distance of a jump to the end of the family's part */

/* In both families, the addresses and ports lie in a packet as in a struct bpf_sock_tuple. */
struct layout {
	int family;
	int16_t protocol, source, address_len;
};

static const struct layout ipv4 = {AF_INET, 9, 12, 4}, ipv6 = {AF_INET6, 6, 8, 16};

struct program {
	struct bpf_insn list[PROGRAM_MAX];
	int count;
};

static void emit(struct program *p, int code, uint8_t dst, uint8_t src, int offset, int32_t value)
{
	p->list[p->count++] =
		(struct bpf_insn){(uint8_t)code, dst & 15u, src & 15u, (int16_t)offset, value};
}

#define SET(p, dst, value) emit(p, BPF_ALU64 | BPF_MOV | BPF_K, dst, 0, 0, value)
#define COPY(p, dst, src) emit(p, BPF_ALU64 | BPF_MOV | BPF_X, dst, src, 0, 0)
#define ADD(p, dst, value) emit(p, BPF_ALU64 | BPF_ADD | BPF_K, dst, 0, 0, value)
#define LOAD(p, size, at) emit(p, BPF_LDX | BPF_MEM | (size), 0, BPF_REG_10, PACKET + (at), 0)
#define JUMP_IF(p, test, value, skip) emit(p, BPF_JMP32 | (test) | BPF_K, 0, 0, skip, value)
#define JUMP_IF_NULL(p, skip) emit(p, BPF_JMP | BPF_JEQ | BPF_K, 0, 0, skip, 0)
#define JUMP(p, skip) emit(p, BPF_JMP | BPF_JA, 0, 0, skip, 0)
#define CALL(p, function) emit(p, BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_##function)

/* Returns the word at the offset @at of an address that has the layout's length. */
static int32_t word_of(const struct layout *l, const struct in6_addr *a, int at)
{
	return (int32_t)a->s6_addr32[(16 - l->address_len + at) / 4];
}

/* Jumps to the end unless the packet is TCP, from the gateway, and for a published port. */
static void emit_checks(struct program *p, const struct layout *l, const Mosix__JobNetwork *spec)
{
	const struct in6_addr gateway =
		job_address_ipv6(pool_gateway(pool_of(spec->address, spec->prefix)));
	const int ports = l->source + 2 * l->address_len;

	COPY(p, 1, 6);
	SET(p, 2, 0);
	COPY(p, 3, BPF_REG_10);
	ADD(p, 3, PACKET);
	SET(p, 4, ports + 4);
	CALL(p, skb_load_bytes);
	JUMP_IF(p, BPF_JNE, 0, TO_END);
	LOAD(p, BPF_B, 0);
	if (l->family == AF_INET) {
		JUMP_IF(p, BPF_JNE, 0x45, TO_END);
		LOAD(p, BPF_H, 6);
		JUMP_IF(p, BPF_JSET, htons(0x3fff), TO_END); /* a fragment */
	} else {
		JUMP_IF(p, BPF_JLT, 0x60, TO_END);
	}
	LOAD(p, BPF_B, l->protocol);
	JUMP_IF(p, BPF_JNE, IPPROTO_TCP, TO_END);
	for (int at = 0; at < l->address_len; at += 4) {
		LOAD(p, BPF_W, l->source + at);
		JUMP_IF(p, BPF_JNE, word_of(l, &gateway, at), TO_END);
	}
	LOAD(p, BPF_H, ports + 2);
	/* A port of UDP compares with a number that no packet has. */
	for (size_t i = 0; i < spec->n_ports; i++)
		JUMP_IF(p, BPF_JEQ,
			spec->ports[i]->udp ? -1 : htons((uint16_t)spec->ports[i]->port),
			(int)(spec->n_ports - i));
	JUMP(p, TO_END);
}

static void emit_lookup_arguments(struct program *p, const struct layout *l)
{
	COPY(p, 1, 6);
	COPY(p, 2, BPF_REG_10);
	ADD(p, 2, PACKET + l->source);
	SET(p, 3, 2 * l->address_len + 4);
	SET(p, 4, (int32_t)BPF_F_CURRENT_NETNS);
	SET(p, 5, 0);
}

/* Register 6 holds the packet. */
static void emit_family(struct program *p, const struct layout *l, const Mosix__JobNetwork *spec)
{
	const uint32_t localhost = htonl(INADDR_LOOPBACK);
	const struct in6_addr loopback =
		l->family == AF_INET ? address_mapped(&localhost) : in6addr_loopback;
	const int first = p->count;

	emit_checks(p, l, spec);
	emit_lookup_arguments(p, l);
	CALL(p, skc_lookup_tcp);
	JUMP_IF_NULL(p, 3);
	COPY(p, 1, 0);
	CALL(p, sk_release);
	JUMP(p, TO_END);

	for (int at = 0; at < l->address_len; at += 4)
		emit(p, BPF_ST | BPF_MEM | BPF_W, BPF_REG_10, 0,
		     PACKET + l->source + l->address_len + at, word_of(l, &loopback, at));
	emit_lookup_arguments(p, l);
	CALL(p, sk_lookup_tcp);
	JUMP_IF_NULL(p, TO_END);
	COPY(p, 7, 0);
	COPY(p, 1, 6);
	COPY(p, 2, 7);
	SET(p, 3, 0);
	CALL(p, sk_assign);
	COPY(p, 1, 7);
	CALL(p, sk_release);
	for (int i = first; i < p->count; i++)
		if (p->list[i].off == TO_END)
			p->list[i].off = (int16_t)(p->count - i - 1);
}

/* Returns the program's descriptor, or a negative errno. */
static int load_program(const Mosix__JobNetwork *spec)
{
	struct program p = {0};
	union bpf_attr a;
	int fd;

	COPY(&p, 6, 1);
	emit_family(&p, &ipv4, spec);
	emit_family(&p, &ipv6, spec);
	SET(&p, 0, TC_ACT_OK);
	emit(&p, BPF_JMP | BPF_EXIT, 0, 0, 0, 0);
	memset(&a, 0, sizeof(a));
	a.prog_type = BPF_PROG_TYPE_SCHED_CLS;
	a.insns = (uintptr_t)p.list;
	a.insn_cnt = (uint32_t)p.count;
	a.license = (uintptr_t)"GPL";
	fd = (int)syscall(SYS_bpf, BPF_PROG_LOAD, &a, sizeof(a));
	return fd < 0 ? -errno : fd;
}

static int attach_program(int fd)
{
	const unsigned int index = if_nametoindex(NETWORK_DEVICE);
	const struct tcmsg h = {
		.tcm_ifindex = (int)index,
		.tcm_parent = TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_INGRESS),
		.tcm_info = TC_H_MAKE(1u << 16, htons(ETH_P_ALL)), /* priority and protocol */
	};
	const int r = interface_add_filter_hook(index);
	struct nlattr *nested;
	struct nl_msg *m;

	if (r < 0)
		return r;
	m = netlink_message(RTM_NEWTFILTER, NLM_F_CREATE, &h, sizeof(h));
	if (!m)
		return -ENOMEM;
	nla_put_string(m, TCA_KIND, "bpf");
	nested = nla_nest_start(m, TCA_OPTIONS);
	nla_put_u32(m, TCA_BPF_FD, (uint32_t)fd);
	nla_put_u32(m, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
	nla_nest_end(m, nested);
	return netlink_route_request(m);
}

int loopback_servers_open(const Mosix__JobNetwork *spec)
{
	_cleanup_fd_ int fd = -1;

	if (!spec->n_ports)
		return 0;
	if (spec->n_ports > PUBLISHED_PORTS_MAX)
		return -E2BIG;
	fd = load_program(spec);
	return fd < 0 ? fd : attach_program(fd);
}

bool loopback_servers_have_waiting(const Mosix__JobNetwork *spec, const struct socket_table *t)
{
	const uint32_t gateway = pool_gateway(pool_of(spec->address, spec->prefix));
	uint8_t on_loopback[(UINT16_MAX + 1) / 8] = {0};

	for (const struct socket_row *row = t->rows; row < t->rows + t->count; row++)
		if (row->state == TCP_LISTEN && address_is_loopback(&row->flow.local))
			on_loopback[row->flow.local_port / 8] |=
				(uint8_t)(1u << row->flow.local_port % 8);
	for (const struct socket_row *row = t->rows; row < t->rows + t->count; row++)
		if (!row->held && !socket_row_is_closing(row) &&
		    job_address_of(&row->flow.remote) == gateway &&
		    on_loopback[row->flow.local_port / 8] >> row->flow.local_port % 8 & 1)
			return true;
	return false;
}
