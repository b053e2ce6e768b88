/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks mosix-handshake for a handshake, and makes one for it; see handshake.h. */
#include "common/net/handshake.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/confine.h"
#include "common/system/child.h"

struct request {
	uint8_t server;
	char identity[STREAM_IDENTITY_MAX + 1];
	uint8_t key[STREAM_KEY_SIZE];
};

struct answer {
	int32_t error;
	uint8_t client[TLS_SECRET_SIZE], server[TLS_SECRET_SIZE];
};

struct handshake {
	int helper;         /* the connection to it, or -1 */
	struct stream *own; /* otherwise; it borrows the socket */
	struct tls_secrets secrets;
};

static bool forks_helpers;

/* ------------------------------------------------------------------ in this process */

static int begin_here(struct handshake *h, int fd, const struct request *q)
{
	const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	const int r =
		copy < 0 ? -errno : stream_new_tls(&h->own, copy, q->server, q->identity, q->key);

	if (r == 0)
		stream_tls_export_secrets(h->own, &h->secrets);
	return r;
}

/* GnuTLS reads no byte beyond the handshake's last record, so the socket still has all others. */
static int advance_here(struct handshake *h)
{
	const int r = stream_handshake(h->own);

	/* This is no assertion, because the peer has its say in the handshake. */
	return r == 0 && !stream_tls_can_hand_over(h->own) ? -EPROTO : r;
}

/* ------------------------------------------------------------------ through the helper */

/* The daemon must not wait if the helper hangs and its queue is full. */
static int connect_to_helper(void)
{
	const struct sockaddr_un address = {AF_UNIX, HANDSHAKE_SOCK};
	_cleanup_fd_ int sk = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (sk < 0 || connect(sk, (const struct sockaddr *)&address, sizeof(address)) < 0)
		return errno == EAGAIN ? -EBUSY : -errno;
	return steal_fd(&sk);
}

void handshake_fork_helpers(void)
{
	forks_helpers = true;
}

/* User 0 of "unshare -r", or one without capabilities, cannot change its ID. */
static bool give_up_rights(void)
{
	const int r = confine_as_helper(0, CALLS_OF_HELPER);

	return r == 0 || ((r == -EPERM || r == -EINVAL) && confine_capabilities(0) == 0 &&
			  call_filter_install(CALLS_OF_HELPER) == 0);
}

static int fork_helper(void)
{
	struct child_setup setup = {.name = "mosix-handshake", .close_fds = true};
	_cleanup_fd_ int ours = -1, theirs = -1;
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	ours = ends[0];
	theirs = setup.keep[0] = ends[1];
	pid = fd_set_nonblock(ours, true);
	if (pid == 0)
		pid = child_fork(&setup, NULL);
	if (pid != 0)
		return pid < 0 ? pid : steal_fd(&ours);
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		(void)dup2(theirs, fd);
	if (give_up_rights())
		handshake_serve(theirs);
	_exit(EXIT_SUCCESS);
}

static int begin(struct handshake *h, int fd, const struct request *q)
{
	ssize_t n;

	h->helper = -ENOENT;
	if (geteuid() == 0)
		h->helper = forks_helpers ? fork_helper() : connect_to_helper();
	if (h->helper == -ENOENT)
		return begin_here(h, fd, q);
	n = h->helper < 0 ? h->helper : unix_send_fd(h->helper, q, sizeof(*q), fd, 0);
	return n < 0 ? (int)n : 0;
}

static int take_answer(struct handshake *h)
{
	struct answer a;
	const ssize_t n = recv(h->helper, &a, sizeof(a), 0);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return STREAM_E_WANT_READ;
	if (n != sizeof(a))
		return -ECONNABORTED;
	if (a.error == EACCES || a.error == ECONNRESET || a.error == ETIMEDOUT)
		return -a.error;
	if (a.error)
		return -EPROTO;
	memcpy(h->secrets.client, a.client, TLS_SECRET_SIZE);
	memcpy(h->secrets.server, a.server, TLS_SECRET_SIZE);
	explicit_bzero(&a, sizeof(a));
	return 0;
}

int handshake_new(struct handshake **ret, int fd, bool server, const char *identity,
		  const uint8_t key[STREAM_KEY_SIZE])
{
	struct request q = {.server = server};
	struct handshake *h;
	int r;

	if (strlen(identity) > STREAM_IDENTITY_MAX)
		return -EINVAL;
	h = calloc(1, sizeof(*h));
	if (!h)
		return -ENOMEM;
	memcpy(q.identity, identity, strlen(identity));
	memcpy(q.key, key, sizeof(q.key));
	r = begin(h, fd, &q);
	explicit_bzero(&q, sizeof(q));
	if (r < 0)
		handshake_free(h);
	else
		*ret = h;
	return r;
}

struct handshake *handshake_free(struct handshake *h)
{
	if (!h)
		return NULL;
	fd_close(h->helper);
	stream_free(h->own);
	explicit_bzero(h, sizeof(*h));
	free(h);
	return NULL;
}

int handshake_advance(struct handshake *h, struct tls_secrets *ret)
{
	const int r = h->own ? advance_here(h) : take_answer(h);

	if (r == 0)
		*ret = h->secrets;
	return r;
}

int handshake_fd(const struct handshake *h)
{
	return h->own ? -1 : h->helper;
}

/* ------------------------------------------------------------------ in the helper */

/* The asker has the time limit, and closes its connection when that has passed. */
static int complete(struct handshake *h, int asker)
{
	struct pollfd p[] = {{.fd = stream_fd(h->own)}, {.fd = asker, .events = POLLIN}};
	int r;

	while ((r = advance_here(h)) > 0) {
		p[0].events = r == STREAM_E_WANT_WRITE ? POLLOUT : POLLIN;
		if (TEMP_FAILURE_RETRY(poll(p, ARRAY_SIZE(p), -1)) < 0 || p[1].revents)
			return -ECANCELED;
	}
	return r;
}

void handshake_serve(int sk)
{
	struct handshake h = {.helper = -1};
	struct answer a = {0};
	struct request q;
	int fd = -1, r;

	if (unix_receive_fd(sk, &q, sizeof(q), &fd, 0) != sizeof(q) || fd < 0)
		return;
	q.identity[STREAM_IDENTITY_MAX] = '\0';
	r = begin_here(&h, fd, &q);
	fd_close(fd);
	if (r == 0)
		r = complete(&h, sk);
	/* The connection must end when the asker closes it. */
	stream_free(h.own);
	a.error = -r;
	if (r == 0) {
		memcpy(a.client, h.secrets.client, TLS_SECRET_SIZE);
		memcpy(a.server, h.secrets.server, TLS_SECRET_SIZE);
	}
	(void)send(sk, &a, sizeof(a), MSG_NOSIGNAL);
}
