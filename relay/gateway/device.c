/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates the gateway device, and lets the kernel forward packets to and from it without making the
 * node a router between its other networks.
 */
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <linux/if_tun.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "relay/gateway/gateway.h"

#define GUARD_MAX (16u << 20)

static bool serves_other_pool(struct pool pool)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct ifreq address = {.ifr_name = GATEWAY_DEVICE}, mask = address;
	struct sockaddr_in a, m;

	if (ioctl(fd, SIOCGIFADDR, &address) < 0 || ioctl(fd, SIOCGIFNETMASK, &mask) < 0)
		return false;
	memcpy(&a, &address.ifr_addr, sizeof(a));
	memcpy(&m, &mask.ifr_netmask, sizeof(m));
	return ntohl(a.sin_addr.s_addr) != pool_gateway(pool) ||
	       ~ntohl(m.sin_addr.s_addr) + 1 != pool_size(pool);
}

static int create_device(void)
{
	_cleanup_fd_ int fd = -1;

	if (if_nametoindex(GATEWAY_DEVICE))
		return 0;
	fd = tun_open(GATEWAY_DEVICE);
	if (fd < 0)
		return fd;
	/* The device, and with it the route, must stay while the relay restarts. */
	return ioctl(fd, TUNSETPERSIST, 1) < 0 ? -errno : 0;
}

/* A node that forwards ignores router advertisements, and would lose its own IPv6 route. */
static void keep_router_advertisements(const char *device)
{
	char name[64];

	snprintf(name, sizeof(name), "ipv6/conf/%s/accept_ra", device);
	if (net_setting_read(name) == 1)
		(void)net_setting_write(name, "2");
}

/*
 * Writes a rule that forbids forwarding between the devices that exist now. Software that adds
 * devices later, such as a container engine, is not affected.
 */
static void write_guard(FILE *f, const char *family, const struct if_nameindex *devices)
{
	fprintf(f,
		"add table " GUARD_TABLE "\n"
		"add set " GUARD_TABLE " %s { type ifname; }\n"
		"add chain " GUARD_TABLE " %s { type filter hook forward priority filter; }\n"
		"flush chain " GUARD_TABLE " %s\n",
		family, family, family);
	for (const struct if_nameindex *d = devices; d->if_name; d++) {
		if (!strcmp(d->if_name, GATEWAY_DEVICE) || strpbrk(d->if_name, "\"\\*"))
			continue;
		/* A bridge may show its packets to this hook, with itself as both devices. */
		fprintf(f,
			"add element " GUARD_TABLE " %s { \"%s\" }\n"
			"add rule " GUARD_TABLE " %s meta nfproto %s iifname \"%s\" "
			"oifname != \"%s\" oifname @%s drop\n",
			family, d->if_name, family, family, d->if_name, d->if_name, family);
	}
}

/* Writes the guard for @family to the file @path. */
static int save_guard(const char *family, const char *path)
{
	struct if_nameindex *devices = if_nameindex();
	_cleanup_free_ char *commands = NULL;
	size_t len;
	FILE *f;

	if (!devices)
		return -errno;
	f = open_memstream(&commands, &len);
	if (f)
		write_guard(f, family, devices);
	for (size_t i = 0; !strcmp(family, "ipv6") && devices[i].if_name; i++)
		keep_router_advertisements(devices[i].if_name);
	if_freenameindex(devices);
	return !f || fclose(f) ? -ENOMEM : file_replace_at(AT_FDCWD, path, commands, len, 0600);
}

/* The guard is kept in a file and applied on each run, because a firewall may remove all tables. */
static int start_forwarding(const char *family, const char *setting, struct err *e)
{
	const bool is_off = net_setting_read(setting) == 0;
	_cleanup_free_ char *commands = NULL;
	char path[64];
	int r;

	snprintf(path, sizeof(path), CONF_RUN "/guard.%s", family);
	r = is_off ? save_guard(family, path) : 0;
	if (r < 0)
		return err_sys(e, r, "cannot write %s", path);
	if (file_read_at(AT_FDCWD, path, GUARD_MAX, &commands, NULL) >= 0)
		r = rules_run(commands, e);
	if (r < 0 || !is_off)
		return r;
	r = net_setting_write(setting, "1");
	return r < 0 ? err_sys(e, r, "cannot switch on /proc/sys/net/%s", setting) : 0;
}

static int configure_device(struct pool pool, bool *ret_ipv6)
{
	const unsigned int index = if_nametoindex(GATEWAY_DEVICE);
	int r = interface_up(index, TUN_MTU);

	/* MPICH's UCX chooses the fastest device, and other machines cannot reach this one. */
	if (r == 0)
		(void)interface_claim_speed(GATEWAY_DEVICE, 1);
	if (r == 0)
		r = interface_add_address(index, AF_INET, pool_gateway(pool), pool.prefix);
	/* Clients at 127.0.0.1 must reach published ports. The rules keep jobs away from it. */
	if (r == 0)
		r = net_setting_write("ipv4/conf/" GATEWAY_DEVICE "/route_localnet", "1");
	*ret_ipv6 = interface_add_address(index, AF_INET6, pool_gateway(pool), pool.prefix) == 0;
	/* Likewise for ::1. Linux drops packets that arrive with that address before NAT. */
	return r == 0 && *ret_ipv6 ? interface_add_loopback_route(index) : r;
}

int device_prepare(struct pool pool, struct err *e)
{
	bool ipv6 = false;
	int r = routes_check_pool(pool, e);

	if (r < 0)
		return r;
	if (serves_other_pool(pool))
		device_remove();
	r = create_device();
	if (r == 0)
		r = configure_device(pool, &ipv6);
	if (r < 0)
		return err_sys(e, r, "cannot create the TUN device " GATEWAY_DEVICE);
	r = start_forwarding("ipv4", "ipv4/ip_forward", e);
	return r < 0 || !ipv6 ? r : start_forwarding("ipv6", "ipv6/conf/all/forwarding", e);
}

bool device_has_ipv6(void)
{
	const int off = net_setting_read("ipv6/conf/" GATEWAY_DEVICE "/disable_ipv6");

	return (off < 0 ? net_setting_read("ipv6/conf/default/disable_ipv6") : off) == 0;
}

void device_remove(void)
{
	const unsigned int index = if_nametoindex(GATEWAY_DEVICE);

	if (index)
		(void)interface_remove(index);
}
