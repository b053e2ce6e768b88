/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Examines this machine's IPv4 addresses, so that mosixctl init and join can choose the one that
 * other nodes use.
 */
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>
#include <sys/socket.h>

#include "cli/ctl/setup/setup.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/job_address.h"

/*
 * An address outside all local networks, used to look up the default route. No packet is sent to
 * it.
 */
#define ELSEWHERE 0xc0000201 /* 192.0.2.1, reserved for documentation */

struct in_addr address_towards(struct in_addr to)
{
	struct sockaddr_in sin = {
		.sin_family = AF_INET, .sin_addr = to, .sin_port = htons(CONF_PORT)};
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	const struct in_addr none = {0};
	socklen_t len = sizeof(sin);

	if (!to.s_addr)
		sin.sin_addr.s_addr = htonl(ELSEWHERE);
	/* Connecting a UDP socket makes the kernel choose the source address from its routes. */
	if (fd < 0 || connect(fd, (struct sockaddr *)&sin, sizeof(sin)) < 0 ||
	    getsockname(fd, (struct sockaddr *)&sin, &len) < 0)
		return none;
	return sin.sin_addr;
}

static bool is_usable(const struct ifaddrs *i, struct in_addr *ret)
{
	struct sockaddr_in sin;

	if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET || !(i->ifa_flags & IFF_UP))
		return false;
	memcpy(&sin, i->ifa_addr, sizeof(sin));
	*ret = sin.sin_addr;
	return !(i->ifa_flags & IFF_LOOPBACK);
}

bool address_is_own(struct in_addr a)
{
	struct ifaddrs *list;
	struct in_addr own;
	bool found = false;

	if (getifaddrs(&list) < 0)
		return false;
	for (struct ifaddrs *i = list; i && !found; i = i->ifa_next)
		found = is_usable(i, &own) && own.s_addr == a.s_addr;
	freeifaddrs(list);
	return found;
}

unsigned int address_others(struct in_addr a, char *buf, size_t size)
{
	char text[INET_ADDRSTRLEN];
	struct ifaddrs *list;
	unsigned int count = 0;
	struct in_addr own;
	size_t n = 0;

	buf[0] = '\0';
	if (getifaddrs(&list) < 0)
		return 0;
	for (struct ifaddrs *i = list; i; i = i->ifa_next) {
		if (!is_usable(i, &own) || own.s_addr == a.s_addr || n >= size ||
		    strcmp(i->ifa_name, GATEWAY_DEVICE) == 0)
			continue;
		inet_ntop(AF_INET, &own, text, sizeof(text));
		n += (size_t)snprintf(buf + n, size - n, "%s%s (%s)", n ? ", " : "", text,
				      i->ifa_name);
		count++;
	}
	freeifaddrs(list);
	return count;
}

const char *address_text(struct in_addr a, uint16_t port, char buf[24])
{
	char text[INET_ADDRSTRLEN];

	inet_ntop(AF_INET, &a, text, sizeof(text));
	if (port == CONF_PORT)
		snprintf(buf, 24, "%s", text);
	else
		snprintf(buf, 24, "%s:%u", text, port);
	return buf;
}
