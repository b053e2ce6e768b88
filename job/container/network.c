/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets up the network namespace of a job; see network.h. */
#include "job/container/network.h"

#include <net/if.h>
#include <sys/socket.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"

#define LOOPBACK_INDEX 1

/* A kernel that lacks one of these lacks the feature too. */
static const struct {
	const char *name, *value;
} settings[] = {
	{"ipv4/ip_unprivileged_port_start", "0"},
	{"ipv4/ping_group_range", "0 2147483647"},
	/* Connections that wait to be accepted could not keep these in a move. */
	{"ipv4/tcp_timestamps", "0"},
	{"ipv4/tcp_ecn", "0"},
	/* Otherwise the kernel could add an address, and would send router solicitations. */
	{"ipv6/conf/default/addr_gen_mode", "1"},
	{"ipv6/conf/default/accept_ra", "0"},
};

static int configure_device(uint32_t address, uint32_t prefix, uint32_t mtu)
{
	const unsigned int index = if_nametoindex(NETWORK_DEVICE);
	int r = interface_up(LOOPBACK_INDEX, 0);

	if (r == 0)
		r = interface_up(index, mtu);
	if (r == 0)
		r = interface_add_address(index, AF_INET, address, prefix);
	if (r == 0)
		r = interface_add_default_route(index, AF_INET);
	/* A node may have IPv6 switched off. criu then refuses a job that uses it. */
	if (r == 0 && interface_add_address(index, AF_INET6, address, prefix) == 0)
		r = interface_add_default_route(index, AF_INET6);
	return r;
}

int network_set_up(uint32_t address, uint32_t prefix, bool restoring, struct err *e)
{
	_cleanup_fd_ int tun = -1;
	int r;

	for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
		(void)net_setting_write(settings[i].name, settings[i].value);
	tun = tun_open(NETWORK_DEVICE);
	if (tun < 0)
		return err_sys(e, tun, "cannot create the job's network device with /dev/net/tun");
	r = configure_device(address, prefix, TUN_MTU - restoring);
	return r < 0 ? err_sys(e, r, "cannot set up the job's network") : steal_fd(&tun);
}

/* A restored connection sends segments of 536 bytes until its MTU changes. */
int network_finish_restore(void)
{
	return interface_up(if_nametoindex(NETWORK_DEVICE), TUN_MTU);
}
