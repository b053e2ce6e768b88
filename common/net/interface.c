/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Configures network devices; see interface.h. */
#include "common/net/interface.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <net/if.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <linux/ethtool.h>
#include <linux/if_tun.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/job_address.h"

/* Packets that wait in a TUN device while the relay is busy or restarts. */
#define QUEUE_PACKETS 16384

int netns_enter(int ns)
{
	_cleanup_fd_ int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);

	return own < 0 || setns(ns, CLONE_NEWNET) < 0 ? -errno : steal_fd(&own);
}

void netns_leave(int *former)
{
	if (*former >= 0 && setns(*former, CLONE_NEWNET) < 0)
		abort(); /* we must not continue in a job's namespace */
	*former = fd_close(*former);
}

int net_setting_write(const char *name, const char *value)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "/proc/sys/net/%s", name);
	return file_write_at(AT_FDCWD, path, value);
}

int net_setting_read(const char *name)
{
	char path[PATH_MAX];
	uint64_t value;
	int r;

	snprintf(path, sizeof(path), "/proc/sys/net/%s", name);
	r = file_read_number(AT_FDCWD, path, 10, &value);
	return r < 0 ? r : (int)value;
}

int tun_open(const char *name)
{
	_cleanup_fd_ int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK);
	struct ifreq q = {.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};

	snprintf(q.ifr_name, sizeof(q.ifr_name), "%s", name);
	if (fd < 0 || ioctl(fd, TUNSETIFF, &q) < 0 ||
	    ioctl(fd, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6) < 0)
		return -errno;
	return steal_fd(&fd);
}

int interface_claim_speed(const char *name, uint16_t speed)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ethtool_cmd link = {.cmd = ETHTOOL_SSET, .speed = speed, .duplex = DUPLEX_FULL};
	struct ifreq q = {.ifr_data = (char *)&link};

	snprintf(q.ifr_name, sizeof(q.ifr_name), "%s", name);
	return fd < 0 || ioctl(fd, SIOCETHTOOL, &q) < 0 ? -errno : 0;
}

/* ------------------------------------------------------------------ netlink */

/* A message has room for a page, far more than the attributes of our requests need. */
struct nl_msg *netlink_message(int type, int flags, const void *header, size_t len)
{
	struct nl_msg *m = nlmsg_alloc_simple(type, flags);

	if (m)
		nlmsg_append(m, (void *)(uintptr_t)header, len, NLMSG_ALIGNTO);
	return m;
}

/* Keeps the kernel's errno, which libnl would translate into its own, coarser codes. */
static int keep_error(struct sockaddr_nl *from, struct nlmsgerr *e, void *arg)
{
	*(int *)arg = e->error;
	return NL_STOP;
}

int netlink_route_request(struct nl_msg *m)
{
	struct nl_sock *s = m ? nl_socket_alloc() : NULL;
	int error = s ? -EIO : -ENOMEM;

	if (s && nl_connect(s, NETLINK_ROUTE) == 0 &&
	    nl_socket_modify_err_cb(s, NL_CB_CUSTOM, keep_error, &error) == 0 &&
	    nl_send_auto(s, m) >= 0 && nl_wait_for_ack(s) >= 0)
		error = 0;
	nl_socket_free(s);
	nlmsg_free(m);
	return error;
}

int interface_up(unsigned int index, uint32_t mtu)
{
	const struct ifinfomsg h = {
		.ifi_index = (int)index, .ifi_flags = IFF_UP, .ifi_change = IFF_UP};
	struct nl_msg *m = netlink_message(RTM_SETLINK, 0, &h, sizeof(h));

	if (m && mtu) {
		nla_put_u32(m, IFLA_MTU, mtu);
		nla_put_u32(m, IFLA_TXQLEN, QUEUE_PACKETS);
	}
	return netlink_route_request(m);
}

int interface_add_address(unsigned int index, int family, uint32_t address, uint32_t prefix)
{
	const struct in6_addr ipv6 = job_address_ipv6(address);
	const struct ifaddrmsg h = {
		.ifa_family = (uint8_t)family,
		.ifa_prefixlen = (uint8_t)(prefix + (family == AF_INET ? 0 : JOB_ADDRESS_PREFIX6)),
		.ifa_flags = family == AF_INET ? 0 : IFA_F_NODAD,
		.ifa_index = index,
	};
	struct nl_msg *m = netlink_message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, &h, sizeof(h));
	int r;

	if (m && family == AF_INET)
		nla_put_u32(m, IFA_LOCAL, htonl(address));
	else if (m)
		nla_put(m, IFA_LOCAL, sizeof(ipv6), &ipv6);
	r = netlink_route_request(m);
	return r == -EEXIST ? 0 : r;
}

static int add_route(unsigned int index, const struct rtmsg *h)
{
	struct nl_msg *m = netlink_message(RTM_NEWROUTE, NLM_F_CREATE, h, sizeof(*h));

	if (m)
		nla_put_u32(m, RTA_OIF, index);
	return netlink_route_request(m);
}

int interface_add_default_route(unsigned int index, int family)
{
	const struct rtmsg h = {
		.rtm_family = (uint8_t)family,
		.rtm_table = RT_TABLE_MAIN,
		.rtm_protocol = RTPROT_STATIC,
		.rtm_scope = family == AF_INET ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE,
		.rtm_type = RTN_UNICAST,
	};

	return add_route(index, &h);
}

int interface_add_loopback_route(unsigned int index)
{
	const struct rtmsg h = {
		.rtm_family = AF_INET6,
		.rtm_dst_len = 128,
		.rtm_table = RT_TABLE_LOCAL,
		.rtm_protocol = RTPROT_STATIC,
		.rtm_type = RTN_LOCAL,
	};
	struct nl_msg *m = netlink_message(RTM_NEWROUTE, NLM_F_CREATE, &h, sizeof(h));
	int r;

	if (m) {
		nla_put(m, RTA_DST, sizeof(in6addr_loopback), &in6addr_loopback);
		nla_put_u32(m, RTA_OIF, index);
	}
	r = netlink_route_request(m);
	return r == -EEXIST ? 0 : r;
}

int interface_take_all_addresses(unsigned int index, int family)
{
	const struct rtmsg h = {
		.rtm_family = (uint8_t)family,
		.rtm_table = RT_TABLE_LOCAL,
		.rtm_protocol = RTPROT_STATIC,
		.rtm_scope = RT_SCOPE_HOST,
		.rtm_type = RTN_LOCAL,
	};

	return add_route(index, &h);
}

int interface_add_filter_hook(unsigned int index)
{
	const struct tcmsg h = {
		.tcm_ifindex = (int)index,
		.tcm_handle = TC_H_MAKE(TC_H_CLSACT, 0),
		.tcm_parent = TC_H_CLSACT,
	};
	struct nl_msg *m = netlink_message(RTM_NEWQDISC, NLM_F_CREATE | NLM_F_EXCL, &h, sizeof(h));
	int r;

	if (m)
		nla_put_string(m, TCA_KIND, "clsact");
	r = netlink_route_request(m);
	return r == -EEXIST ? 0 : r;
}

int interface_remove(unsigned int index)
{
	const struct ifinfomsg h = {.ifi_index = (int)index};

	return netlink_route_request(netlink_message(RTM_DELLINK, 0, &h, sizeof(h)));
}

static uint64_t namespace_of(int fd)
{
	uint64_t cookie = 0;

	(void)getsockopt(fd, SOL_SOCKET, SO_NETNS_COOKIE, &cookie, &(socklen_t){sizeof(cookie)});
	return cookie;
}

bool netns_is_other(int fd)
{
	_cleanup_fd_ int own = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	return own >= 0 && namespace_of(fd) && namespace_of(fd) != namespace_of(own);
}
