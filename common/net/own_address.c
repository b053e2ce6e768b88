/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the kernel for this machine's IPv4 addresses; see own_address.h. */
#include "common/net/own_address.h"

#include <errno.h>
#include <ifaddrs.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/config/hosts.h"
#include "common/fd.h"

int own_address_each(bool (*take)(void *arg, struct in_addr addr), void *arg)
{
	struct ifaddrs *list;
	bool more = true;

	if (getifaddrs(&list) < 0)
		return -errno;
	for (struct ifaddrs *i = list; i && more; i = i->ifa_next) {
		struct sockaddr_in sin;

		if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET)
			continue;
		memcpy(&sin, i->ifa_addr, sizeof(sin));
		more = take(arg, sin.sin_addr);
	}
	freeifaddrs(list);
	return 0;
}

struct in_addr own_address_towards(struct in_addr other)
{
	/* The port is arbitrary: connect() on a datagram socket only selects the route. */
	struct sockaddr_in sin = {.sin_family = AF_INET, .sin_addr = other, .sin_port = htons(9)};
	const struct in_addr none = {0};
	socklen_t len = sizeof(sin);
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || connect(fd, (struct sockaddr *)&sin, sizeof(sin)) < 0 ||
	    getsockname(fd, (struct sockaddr *)&sin, &len) < 0)
		return none;
	return sin.sin_addr;
}

static bool take_first(void *arg, struct in_addr addr)
{
	struct in_addr *ret = arg;

	if (!address_is_loopback(addr))
		*ret = addr;
	return !ret->s_addr;
}

struct in_addr own_address_first(void)
{
	struct in_addr ret = {0};

	(void)own_address_each(take_first, &ret);
	return ret;
}
