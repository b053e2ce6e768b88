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
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <linux/rtnetlink.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/net/job_address.h"
#include "common/net/published_port.h"
#include "job/container/bpf_program.h"
#include "job/container/network.h"

#define PACKET (-48) /* where the stack holds the IP header and the two ports */

/* In both families, the addresses and ports lie in a packet as in a struct bpf_sock_tuple. */
struct layout {
	int family;
	int16_t protocol, source, address_len;
};

static const struct layout ipv4 = {AF_INET, 9, 12, 4}, ipv6 = {AF_INET6, 6, 8, 16};

#define LOAD(p, size, at) bpf_emit(p, BPF_LDX | BPF_MEM | (size), 0, BPF_REG_10, PACKET + (at), 0)

/* Returns the word at the offset @at of an address that has the layout's length. */
static int32_t word_of(const struct layout *l, const struct in6_addr *a, int at)
{
	return (int32_t)a->s6_addr32[(16 - l->address_len + at) / 4];
}

/* Jumps to the end unless the packet is TCP, from the gateway, and for a published port. */
static void emit_checks(struct bpf_program *p, const struct layout *l,
			const Mosix__JobNetwork *spec)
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

static void emit_lookup_arguments(struct bpf_program *p, const struct layout *l)
{
	COPY(p, 1, 6);
	COPY(p, 2, BPF_REG_10);
	ADD(p, 2, PACKET + l->source);
	SET(p, 3, 2 * l->address_len + 4);
	SET(p, 4, (int32_t)BPF_F_CURRENT_NETNS);
	SET(p, 5, 0);
}

/* Register 6 holds the packet. */
static void emit_family(struct bpf_program *p, const struct layout *l,
			const Mosix__JobNetwork *spec)
{
	const uint32_t localhost = htonl(INADDR_LOOPBACK);
	const struct in6_addr loopback =
		l->family == AF_INET ? address_mapped(&localhost) : in6addr_loopback;

	emit_checks(p, l, spec);
	emit_lookup_arguments(p, l);
	CALL(p, skc_lookup_tcp);
	JUMP_IF_NULL(p, 3);
	COPY(p, 1, 0);
	CALL(p, sk_release);
	JUMP(p, TO_END);

	for (int at = 0; at < l->address_len; at += 4)
		bpf_emit(p, BPF_ST | BPF_MEM | BPF_W, BPF_REG_10, 0,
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
	bpf_end_part(p);
}

/* Returns the program's descriptor, or a negative errno. */
static int load_program(const Mosix__JobNetwork *spec)
{
	struct bpf_program p = {0};

	COPY(&p, 6, 1);
	emit_family(&p, &ipv4, spec);
	emit_family(&p, &ipv6, spec);
	return bpf_load(&p, TC_ACT_OK, BPF_PROG_TYPE_SCHED_CLS, 0);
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
