/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects mosix-mfs to a peer: socket, preamble, TLS and HELLO. See connect.h. */
#include "mfsfuse/client/transport/connect.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/cluster_key.h"
#include "common/net/preamble.h"
#include "common/net/stream.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/wire/sockets.h"

#define CONNECT_MS 2000
#define REPLY_MS 5000

static int tcp_connect(const struct sockaddr_in *a)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct pollfd p = {.events = POLLOUT};
	int err = 0, r;
	socklen_t len = sizeof(err);

	if (fd < 0)
		return -errno;
	if (connect(fd, (const struct sockaddr *)a, sizeof(*a)) < 0) {
		if (errno != EINPROGRESS)
			return -errno;
		p.fd = fd;
		do
			r = poll(&p, 1, CONNECT_MS);
		while (r < 0 && errno == EINTR);
		if (r <= 0)
			return r < 0 ? -errno : -ETIMEDOUT;
		if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len) < 0)
			return -errno;
		if (err)
			return -err;
	}
	net_tune(fd);
	return steal_fd(&fd);
}

static int send_preamble(int fd)
{
	const struct preamble p = {.kind = PREAMBLE_MFS};
	uint8_t buf[PREAMBLE_SIZE];

	preamble_pack(&p, buf);
	/* The socket is new, so its buffer has room for the preamble. */
	return send(fd, buf, sizeof(buf), MSG_NOSIGNAL) == (ssize_t)sizeof(buf) ? 0 : -EIO;
}

static int open_stream(const struct sockaddr_in *addr, bool self, struct stream **ret)
{
	uint8_t key[KEY_SIZE];
	int fd, r;

	if (self) {
		fd = unix_connect(client.server_sock);
		return fd < 0 ? fd : stream_new_plain(ret, fd);
	}
	fd = tcp_connect(addr);
	if (fd < 0)
		return fd;
	r = send_preamble(fd);
	if (r == 0 && !client.no_tls && !peers_key(key))
		r = -ENOKEY;
	if (r < 0) {
		fd_close(fd);
		return r;
	}
	r = client.no_tls ? stream_new_plain(ret, fd)
			  : stream_new_bulk_tls(ret, fd, false, "mfs", key);
	explicit_bzero(key, sizeof(key));
	return r;
}

/* ------------------------------------------------------------------ synchronous calls */

static int discard_body(struct stream *s, size_t len)
{
	uint8_t buf[4096];
	int r = 0;

	while (len && r == 0) {
		size_t n = len < sizeof(buf) ? len : sizeof(buf);

		r = stream_read_full(s, buf, n, REPLY_MS);
		len -= n;
	}
	return r;
}

/*
 * Reads the header of the reply to @xid. Skips replies to an earlier process that used our session;
 * the kernel resends those requests.
 */
static int read_reply(struct stream *s, uint64_t xid, struct mfs_hdr *ret)
{
	uint8_t buf[MFS_HDR_SIZE];
	int r;

	for (;;) {
		r = stream_read_full(s, buf, sizeof(buf), REPLY_MS);
		if (r == 0)
			r = mfs_hdr_unpack(buf, ret);
		if (r < 0 || ret->xid == xid)
			return r;
		r = discard_body(s, ret->len);
		if (r < 0)
			return r;
	}
}

int call_sync(struct stream *s, struct mfs_hdr *h, const struct packer *out, struct mfs_hdr *ret,
	      uint8_t *body, size_t room)
{
	uint8_t buf[MFS_HDR_SIZE];
	int r;

	h->len = (uint32_t)out->len;
	mfs_hdr_pack(h, buf);
	r = stream_write_full(s, buf, sizeof(buf), REPLY_MS);
	if (r == 0 && out->len)
		r = stream_write_full(s, out->data, out->len, REPLY_MS);
	if (r == 0)
		r = read_reply(s, h->xid, ret);
	if (r == 0 && ret->len > room)
		r = -EPROTO;
	if (r == 0 && ret->len)
		r = stream_read_full(s, body, ret->len, REPLY_MS);
	return r;
}

static int exchange_hello(struct peer *p, struct stream *s, struct server_news *ret)
{
	struct mfs_hello h = {
		.epoch = p->epoch,
		.node = client.self,
		.home = p->view,
		.journal = client.journal,
	};
	struct mfs_hdr hdr = {.op = MFS_OP_HELLO}, reply;
	uint8_t buf[256], body[256];
	struct packer out = packer_on(buf, sizeof(buf));
	struct unpacker in = {.data = body};
	int r;

	memcpy(h.session, state_head()->session, sizeof(h.session));
	h.session[0] ^= (uint8_t)p->view;
	h.session[1] ^= (uint8_t)(p->view >> 8);
	mfs_put_hello(&out, &h);
	r = call_sync(s, &hdr, &out, &reply, body, sizeof(body));
	if (r < 0)
		return r;
	if (reply.err)
		return -(int)reply.err;
	in.len = reply.len;
	r = mfs_get_hello(&in, &h);
	if (r < 0)
		return r;
	/* Check the number: nodes may have swapped addresses, and all have the same key. */
	if (h.node && h.node != p->number) {
		if (p->wrong_node != h.node)
			log_warn("node %u answers at the address of node %u", h.node, p->number);
		p->wrong_node = h.node;
		return -EREMCHG;
	}
	if (!h.resumed || h.epoch != p->epoch) {
		p->needs_reopen = true;
		p->session_count++;
	}
	if (!h.resumed || (p->epoch && h.epoch != p->epoch))
		p->has_lost_locks = true;
	if (h.must_retake)
		p->needs_reopen = true;
	ret->has_restarted = h.epoch != p->epoch;
	p->epoch = h.epoch;
	ret->has_lost_power = p->era && h.era && h.era != p->era;
	p->era = h.era;
	ret->delegates = h.delegates;
	return 0;
}

int peer_connect(struct peer *p, struct stream **ret, struct server_news *ret_news)
{
	_cleanup_(stream_freep) struct stream *s = NULL;
	struct sockaddr_in addr;
	bool self;
	int r;

	pthread_mutex_lock(&p->lock);
	addr = p->addr;
	self = p->self;
	pthread_mutex_unlock(&p->lock);
	r = open_stream(&addr, self, &s);
	if (r == 0)
		r = stream_handshake_full(s, REPLY_MS);
	if (r == 0)
		r = exchange_hello(p, s, ret_news);
	if (r < 0)
		return r;
	*ret = steal_ptr(s);
	return 0;
}
