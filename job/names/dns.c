/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes a query to its name server; see dns.h. */
#include "job/names/dns.h"

#include <arpa/nameser.h>
#include <poll.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define REPLY_MS 8000 /* less than a mosix-names may be idle */
#define IS_REPLY 0x80 /* in the third byte; the fourth has the error */

bool dns_ask(const uint8_t *data, size_t len, struct packer *ret)
{
	_cleanup_fd_ int fd = -1;
	uint8_t reply[NS_MAXMSG];
	union socket_address to;
	struct dns_query q;
	ssize_t got = -1;

	if (len < sizeof(q.server) + NS_HFIXEDSZ || len > sizeof(q))
		return false;
	memcpy(&q, data, len);
	len -= sizeof(q.server);
	to = q.server;
	to.in.sin_port = htons(DNS_PORT);
	if (to.sa.sa_family == AF_INET || to.sa.sa_family == AF_INET6)
		fd = socket(to.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd >= 0 && connect(fd, &to.sa, sizeof(to)) == 0 && send(fd, q.bytes, len, 0) >= 0) {
		if (fd_wait(fd, POLLIN, REPLY_MS) < 0)
			return false;
		got = recv(fd, reply, sizeof(reply), MSG_DONTWAIT);
	}
	/* The client would learn at once that there is no server. */
	q.bytes[2] |= IS_REPLY;
	q.bytes[3] = ns_r_servfail;
	pack_raw(ret, got < 0 ? q.bytes : reply, got < 0 ? len : (size_t)got);
	return true;
}
