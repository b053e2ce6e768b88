/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Looks after the kernel's table of tracked connections, and removes its stale entries. The rules
 * see only the first packet of a flow. A UDP client, or a TCP client that repeats its SYN, would
 * otherwise keep going to a job that has ended, or never reach a job that has started.
 */
#include <errno.h>
#include <libnetfilter_conntrack/libnetfilter_conntrack.h>
#include <stdio.h>
#include <linux/netfilter/nf_conntrack_common.h>

#include "common/net/flow.h"
#include "common/net/interface.h"
#include "relay/gateway/gateway.h"

#define TCP_TIMEOUT "netfilter/nf_conntrack_tcp_timeout_"
#define ESTABLISHED_SECONDS 432000 /* the default of Linux */

struct sweep {
	const Mosix__GatewayConfig *config;
	struct pool pool;
	struct nfct_handle *remover;
};

/* Returns the address that answers the flow, which NAT may have chosen. */
static struct in6_addr answering_address(const struct nf_conntrack *ct)
{
	const void *ipv4 = nfct_get_attr(ct, ATTR_REPL_IPV4_SRC);
	const void *ipv6 = nfct_get_attr(ct, ATTR_REPL_IPV6_SRC);
	struct in6_addr a = IN6ADDR_ANY_INIT;

	if (ipv6)
		memcpy(&a, ipv6, sizeof(a));
	return ipv4 ? address_mapped(ipv4) : a;
}

static bool is_target(const Mosix__GatewayPort *p, uint32_t job)
{
	for (size_t i = 0; i < p->n_targets; i++)
		if (p->targets[i]->address == job && p->targets[i]->weight)
			return true;
	return false;
}

static bool is_stale(const struct sweep *s, const struct nf_conntrack *ct)
{
	const uint32_t status = nfct_get_attr_u32(ct, ATTR_STATUS);
	const uint8_t protocol = nfct_get_attr_u8(ct, ATTR_L4PROTO);
	const uint16_t port = ntohs(nfct_get_attr_u16(ct, ATTR_ORIG_PORT_DST));
	const struct in6_addr answerer = answering_address(ct);
	const uint32_t job = job_address_of(&answerer);
	const bool to_job = status & IPS_DST_NAT && pool_has_job(s->pool, job);
	bool published = false;

	if (protocol != IPPROTO_UDP && (protocol != IPPROTO_TCP || status & IPS_SEEN_REPLY))
		return false;
	for (size_t i = 0; i < s->config->n_ports; i++) {
		const Mosix__GatewayPort *p = s->config->ports[i];

		if (p->port->host_port != port || !!p->port->udp != (protocol == IPPROTO_UDP))
			continue;
		if (to_job && is_target(p, job))
			return false;
		published = true;
	}
	/* An untranslated flow loses nothing with its entry, even if it goes to another machine. */
	return to_job || (published && protocol == IPPROTO_UDP && !(status & IPS_NAT_MASK));
}

static int remove_if_stale(enum nf_conntrack_msg_type type, struct nf_conntrack *ct, void *arg)
{
	const struct sweep *s = arg;

	if (is_stale(s, ct))
		(void)nfct_query(s->remover, NFCT_Q_DESTROY, ct);
	return NFCT_CB_CONTINUE;
}

int conntrack_clean(const Mosix__GatewayConfig *m, struct pool pool, struct err *e)
{
	struct sweep s = {m, pool, nfct_open(CONNTRACK, 0)};
	struct nfct_handle *lister = nfct_open(CONNTRACK, 0);
	const uint32_t family = AF_UNSPEC;
	int r = 0;

	if (!s.remover || !lister ||
	    nfct_callback_register(lister, NFCT_T_ALL, remove_if_stale, &s) < 0 ||
	    nfct_query(lister, NFCT_Q_DUMP, &family) < 0)
		r = err_sys(e, -errno, "cannot read the kernel's table of connections");
	if (lister)
		nfct_close(lister);
	if (s.remover)
		nfct_close(s.remover);
	return r;
}

/* Before the first rules, the kernel may not have loaded connection tracking. */
int conntrack_established_seconds(void)
{
	const int seconds = net_setting_read(TCP_TIMEOUT "established");

	return seconds > 0 ? seconds : ESTABLISHED_SECONDS;
}

void conntrack_raise_close_wait(int seconds)
{
	char text[16];

	snprintf(text, sizeof(text), "%d", seconds);
	if (net_setting_read(TCP_TIMEOUT "close_wait") < seconds)
		(void)net_setting_write(TCP_TIMEOUT "close_wait", text);
}
