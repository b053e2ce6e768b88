/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares the pool with the routes of this node. Reads all tables of IPv4 and IPv6, because VPNs
 * keep their routes in tables of their own.
 */
#include <errno.h>
#include <net/if.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <linux/rtnetlink.h>

#include "relay/gateway/gateway.h"

struct search {
	struct pool pool;
	unsigned int gateway; /* the index of its device, or 0 */
	int family;           /* of the first route that overlaps; 0: none does */
	unsigned int device;  /* of that route, or 0 */
};

static bool has_same_bits(const uint8_t *a, const uint8_t *b, unsigned int bits)
{
	for (unsigned int i = 0; i < bits; i++)
		if ((a[i / 8] ^ b[i / 8]) & 0x80 >> i % 8)
			return false;
	return true;
}

static bool overlaps(struct pool pool, const struct rtmsg *route, struct nlattr *const *attributes)
{
	const struct in6_addr base = job_address_ipv6(pool.base);
	const unsigned int skip = route->rtm_family == AF_INET ? JOB_ADDRESS_PREFIX6 : 0;
	const unsigned int bits = JOB_ADDRESS_PREFIX6 + pool.prefix - skip;
	const uint8_t *own = base.s6_addr + skip / 8;
	const struct nlattr *to = attributes[RTA_DST];

	if (!to || (unsigned int)nla_len(to) != sizeof(base) - skip / 8)
		return false;
	if (route->rtm_dst_len >= bits)
		return has_same_bits(nla_data(to), own, bits);
	/* A wider route, such as one for all of 10/8, proves nothing unless it is a main link's. */
	return route->rtm_table == RT_TABLE_MAIN && route->rtm_type == RTN_UNICAST &&
	       route->rtm_family == AF_INET && route->rtm_scope == RT_SCOPE_LINK &&
	       has_same_bits(nla_data(to), own, route->rtm_dst_len);
}

static int on_route(struct nl_msg *m, void *arg)
{
	const struct rtmsg *route = nlmsg_data(nlmsg_hdr(m));
	struct nlattr *attributes[RTA_MAX + 1];
	struct search *s = arg;
	unsigned int device;

	if (s->family || nlmsg_parse(nlmsg_hdr(m), sizeof(*route), attributes, RTA_MAX, NULL) < 0 ||
	    (route->rtm_family != AF_INET && route->rtm_family != AF_INET6) ||
	    route->rtm_flags & RTM_F_CLONED || route->rtm_type == RTN_THROW)
		return NL_OK;
	device = attributes[RTA_OIF] ? nla_get_u32(attributes[RTA_OIF]) : 0;
	if ((!device || device != s->gateway) && overlaps(s->pool, route, attributes)) {
		s->family = route->rtm_family;
		s->device = device;
	}
	return NL_OK;
}

int routes_check_pool(struct pool pool, struct err *e)
{
	struct search s = {.pool = pool, .gateway = if_nametoindex(GATEWAY_DEVICE)};
	struct nl_sock *sock = nl_socket_alloc();
	struct rtmsg all = {.rtm_family = AF_UNSPEC};
	char device[IF_NAMESIZE] = "this node";

	/* A list that is incomplete, because the routes change, is no reason to refuse jobs. */
	if (sock && nl_connect(sock, NETLINK_ROUTE) == 0 &&
	    nl_socket_modify_cb(sock, NL_CB_VALID, NL_CB_CUSTOM, on_route, &s) == 0 &&
	    nl_send_simple(sock, RTM_GETROUTE, NLM_F_DUMP, &all, sizeof(all)) >= 0)
		(void)nl_recvmsgs_default(sock);
	nl_socket_free(sock);
	if (!s.family)
		return 0;
	(void)if_indextoname(s.device, device);
	return err_set(e, -EADDRINUSE,
		       "the addresses for jobs, %s/%u, overlap a network of %s; "
		       "choose another [network] pool in mosixd.conf",
		       job_address_text(pool.base, s.family).s,
		       pool.prefix + (s.family == AF_INET ? 0 : JOB_ADDRESS_PREFIX6), device);
}
