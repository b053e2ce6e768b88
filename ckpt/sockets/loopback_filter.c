/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Drops packets on a job's loopback device. A tc filter does this in a fraction of the time that
 * criu's own lock with nftables takes.
 *
 * While criu saves or restores the two ends of a connection inside the job, TCP's timers must not
 * move data between them, or the ends would disagree for ever. While only one end exists, the
 * kernel must not answer that end's packets with a reset.
 */
#include <errno.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <linux/rtnetlink.h>

#include "ckpt/sockets/sockets_priv.h"
#include "common/net/interface.h"

#define LOOPBACK_INDEX 1
#define CRIU_MARK 0xc114 /* on the packets with which criu restores a FIN */
#define LOAD_BYTE(offset) BPF_STMT(BPF_LD | BPF_B | BPF_ABS, ETH_HLEN + (offset))
#define JUMP_IF(test, value, yes, no) BPF_JUMP(BPF_JMP | (test) | BPF_K, value, yes, no)

static const struct sock_filter drop_all[] = {
	BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_MARK)),
	JUMP_IF(BPF_JEQ, CRIU_MARK, 1, 0),
	BPF_STMT(BPF_RET | BPF_K, TC_ACT_SHOT),
	BPF_STMT(BPF_RET | BPF_K, TC_ACT_OK),
};

/* The kernel's resets have neither IP options nor extension headers. */
static const struct sock_filter drop_resets[] = {
	LOAD_BYTE(0),
	JUMP_IF(BPF_JEQ, 0x45, 0, 4),
	LOAD_BYTE(9), /* IPv4: the protocol */
	JUMP_IF(BPF_JEQ, IPPROTO_TCP, 0, 8),
	LOAD_BYTE(20 + 13), /* TCP's flags */
	BPF_STMT(BPF_JMP | BPF_JA, 4),
	JUMP_IF(BPF_JGE, 0x60, 0, 5),
	LOAD_BYTE(6), /* IPv6: the next header */
	JUMP_IF(BPF_JEQ, IPPROTO_TCP, 0, 3),
	LOAD_BYTE(40 + 13),
	JUMP_IF(BPF_JSET, TH_RST, 0, 1),
	BPF_STMT(BPF_RET | BPF_K, TC_ACT_SHOT),
	BPF_STMT(BPF_RET | BPF_K, TC_ACT_OK),
};

int loopback_filter_set(enum loopback_filter filter)
{
	const bool all = filter == LOOPBACK_DROPS_ALL;
	const size_t size = all ? sizeof(drop_all) : sizeof(drop_resets);
	const struct tcmsg h = {
		.tcm_ifindex = LOOPBACK_INDEX,
		.tcm_handle = filter != LOOPBACK_OPEN,
		.tcm_parent = TC_H_MAKE(TC_H_CLSACT, TC_H_MIN_EGRESS),
		.tcm_info = TC_H_MAKE(1u << 16, htons(ETH_P_ALL)), /* priority and protocol */
	};
	struct nlattr *nested;
	struct nl_msg *m;
	int r;

	if (filter == LOOPBACK_OPEN)
		return netlink_route_request(netlink_message(RTM_DELTFILTER, 0, &h, sizeof(h)));
	r = interface_add_filter_hook(LOOPBACK_INDEX);
	if (r < 0)
		return r;
	m = netlink_message(RTM_NEWTFILTER, NLM_F_CREATE | NLM_F_REPLACE, &h, sizeof(h));
	if (!m)
		return -ENOMEM;
	nla_put_string(m, TCA_KIND, "bpf");
	nested = nla_nest_start(m, TCA_OPTIONS);
	nla_put_u16(m, TCA_BPF_OPS_LEN, (uint16_t)(size / sizeof(struct sock_filter)));
	nla_put(m, TCA_BPF_OPS, (int)size, all ? drop_all : drop_resets);
	nla_put_u32(m, TCA_BPF_FLAGS, TCA_BPF_FLAG_ACT_DIRECT);
	nla_nest_end(m, nested);
	return netlink_route_request(m);
}
