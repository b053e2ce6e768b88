/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses addresses, sets TCP options and derives the TLS key for mosix-mfs and mosix-mfsd. */
#include "mfsfuse/wire/sockets.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>

#include "common/number.h"

#define DEAD_PEER_MS 10000

int net_parse_address(const char *text, struct sockaddr_in *ret, struct err *e)
{
	const char *colon = strrchr(text, ':');
	struct sockaddr_in a = {.sin_family = AF_INET};
	char host[64];
	int64_t port;

	if (!colon || colon == text || (size_t)(colon - text) >= sizeof(host))
		goto bad;
	memcpy(host, text, (size_t)(colon - text));
	host[colon - text] = '\0';
	port = number_parse_lax(colon + 1, 1, UINT16_MAX);
	if (port < 0 || inet_pton(AF_INET, host, &a.sin_addr) != 1)
		goto bad;
	a.sin_port = htons((uint16_t)port);
	*ret = a;
	return 0;
bad:
	return err_set(e, -EINVAL, "%s is not ADDRESS:PORT with a numeric address", text);
}

void net_tune(int fd)
{
	const int one = 1, dead = DEAD_PEER_MS;

	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &dead, sizeof(dead));
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof(one));
}

int net_load_key(const char *path, uint8_t ret[KEY_SIZE], struct err *e)
{
	uint8_t cluster[KEY_SIZE];
	int r = key_load(path, cluster, e);

	if (r == 0)
		r = key_derive(cluster, "mfs", ret);
	explicit_bzero(cluster, sizeof(cluster));
	return r;
}

void socket_cork(int fd, bool *is_on, bool on)
{
	if (*is_on != on)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_CORK, &(int){on}, sizeof(int));
	*is_on = on;
}
