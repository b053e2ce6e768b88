/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies input with tee(2) or MSG_PEEK, and removes it later; see input_peek.h. */
#include "cli/run/user/input_peek.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define HEAD_MAX 4096
/* The pipe holds all bytes in flight, so a job that reads this much gets a pipe of this size. */
#define BULK_BYTES (512 << 10)

struct input_peek {
	int fd;
	bool is_socket;
	bool is_named;     /* a new writer may come until the job has read all */
	int copy[2], null; /* for a pipe: the target of tee(), and /dev/null */
	int edges;         /* an epoll instance that reports each write; -1 until it is needed */
	uint64_t removed;
	size_t copied;  /* bytes at the front of @fd that the job has a copy of */
	bool caught_up; /* the last look found no more than those */
	bool stolen;    /* another process has taken some of them */
	/* The first of those bytes, to recognise them later. */
	uint8_t head[HEAD_MAX];
	size_t head_len;
};

struct input_peek *input_peek_free(struct input_peek *p)
{
	if (!p)
		return NULL;
	fd_close(p->copy[0]);
	fd_close(p->copy[1]);
	fd_close(p->null);
	fd_close(p->edges);
	free(p);
	return NULL;
}

struct input_peek *input_peek_new(int fd)
{
	const bool is_socket = socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_STREAM;
	struct input_peek *p;
	struct stat st;
	char first;

	if (!is_socket && (fstat(fd, &st) < 0 || !S_ISFIFO(st.st_mode)))
		return NULL;
	p = malloc(sizeof(*p));
	if (!p)
		return NULL;
	*p = (struct input_peek){
		.fd = fd, .is_socket = is_socket, .copy = {-1, -1}, .null = -1, .edges = -1};
	if (is_socket)
		return p;
	p->is_named = readlink(fd_link(fd).s, &first, 1) == 1 && first == '/';
	p->null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	return p->null < 0 || pipe2(p->copy, O_CLOEXEC | O_NONBLOCK) < 0 ? input_peek_free(p) : p;
}

static size_t waiting_bytes(const struct input_peek *p)
{
	int n = 0;

	return ioctl(p->fd, FIONREAD, &n) < 0 || n < 0 ? 0 : (size_t)n;
}

/* Drops @len bytes that wait in @fd, which is the input or our own pipe. */
static bool discard(const struct input_peek *p, int fd, size_t len)
{
	static uint8_t buf[16384];

	while (len) {
		const ssize_t n = p->is_socket
					  ? recv(fd, buf, MIN(len, sizeof(buf)), MSG_DONTWAIT)
					  : splice(fd, NULL, p->null, NULL, len, SPLICE_F_NONBLOCK);

		if (n <= 0)
			return false;
		len -= (size_t)n;
	}
	return true;
}

static ssize_t look_at_socket(const struct input_peek *p, size_t skip, void *buf, size_t len)
{
	_cleanup_free_ uint8_t *all = malloc(skip + len);
	const ssize_t n = all ? recv(p->fd, all, skip + len, MSG_PEEK | MSG_DONTWAIT) : -1;

	if (n < 0)
		return errno == EAGAIN ? 0 : -errno;
	if ((size_t)n <= skip)
		return 0;
	memcpy(buf, all + skip, (size_t)n - skip);
	return n - (ssize_t)skip;
}

static ssize_t look_at_pipe(const struct input_peek *p, size_t skip, void *buf, size_t len)
{
	const ssize_t n = tee(p->fd, p->copy[1], skip + len, SPLICE_F_NONBLOCK);

	if (n < 0)
		return errno == EAGAIN ? 0 : -errno;
	if (!discard(p, p->copy[0], MIN((size_t)n, skip)))
		return -EIO;
	if ((size_t)n <= skip)
		return 0;
	return fd_read_full(p->copy[0], buf, (size_t)n - skip) < 0 ? -EIO : n - (ssize_t)skip;
}

/* Copies the bytes behind the first @skip. Returns their count, or a negative errno. */
static ssize_t look(const struct input_peek *p, size_t skip, void *buf, size_t len)
{
	return p->is_socket ? look_at_socket(p, skip, buf, len) : look_at_pipe(p, skip, buf, len);
}

static void note_head(struct input_peek *p)
{
	const ssize_t n = p->copied ? look(p, 0, p->head, MIN(p->copied, HEAD_MAX)) : 0;

	p->head_len = n > 0 ? (size_t)n : 0;
}

static bool is_untouched(const struct input_peek *p)
{
	uint8_t now[HEAD_MAX];

	return !p->stolen && waiting_bytes(p) >= p->copied &&
	       look(p, 0, now, p->head_len) == (ssize_t)p->head_len &&
	       memcmp(now, p->head, p->head_len) == 0;
}

/* The input stays readable while it holds copied bytes, so poll() cannot wait for more. */
int input_peek_fd(struct input_peek *p)
{
	struct epoll_event writes = {.events = EPOLLIN | EPOLLRDHUP | EPOLLET};

	if (p->stolen)
		return -1;
	if (!p->copied || !p->caught_up)
		return p->fd;
	if (p->edges < 0) {
		p->edges = epoll_create1(EPOLL_CLOEXEC);
		if (p->edges >= 0 && epoll_ctl(p->edges, EPOLL_CTL_ADD, p->fd, &writes) < 0)
			p->edges = fd_close(p->edges);
	}
	return p->edges;
}

static bool has_no_writer(const struct input_peek *p)
{
	return fd_poll(p->fd, POLLRDHUP, 0) & (POLLHUP | POLLRDHUP | POLLERR);
}

ssize_t input_peek_read(struct input_peek *p, void *buf, size_t len)
{
	struct epoll_event event;
	size_t waiting;
	bool ended;
	ssize_t n;

	if (p->caught_up && p->edges >= 0)
		(void)epoll_wait(p->edges, &event, 1, 0);
	n = look(p, p->copied, buf, len);
	if (n > 0 && !p->copied) {
		p->head_len = MIN((size_t)n, HEAD_MAX);
		memcpy(p->head, buf, p->head_len);
	}
	if (n > 0)
		p->copied += (size_t)n;
	p->caught_up = n == 0;
	if (n != 0)
		return n;
	ended = has_no_writer(p) && !(p->is_named && p->copied);
	waiting = waiting_bytes(p);
	p->stolen = waiting < p->copied;
	/* Our pipe may be too small. If it cannot grow, the job's next read makes room. */
	if (waiting > p->copied && !p->is_socket) {
		const int size = fcntl(p->fd, F_GETPIPE_SZ);

		if (size > fcntl(p->copy[1], F_GETPIPE_SZ))
			p->caught_up = fcntl(p->copy[1], F_SETPIPE_SZ, size) < 0;
	}
	/* After a theft, new bytes may have taken the place of the copied ones. */
	p->stolen |= ended && !is_untouched(p);
	return ended && !p->stolen && waiting == p->copied ? 0 : -EAGAIN;
}

bool input_peek_remove(struct input_peek *p, uint64_t total)
{
	const size_t len = total > p->removed ? (size_t)MIN(total - p->removed, p->copied) : 0;

	if (!len)
		return true;
	if (!is_untouched(p) || !discard(p, p->fd, len))
		return false;
	if (!p->is_socket && p->removed < BULK_BYTES && p->removed + len >= BULK_BYTES &&
	    fcntl(p->fd, F_GETPIPE_SZ) < BULK_BYTES)
		(void)fcntl(p->fd, F_SETPIPE_SZ, BULK_BYTES);
	p->removed += len;
	p->copied -= len;
	p->caught_up = false;
	note_head(p);
	return true;
}

void input_peek_restart(struct input_peek *p, size_t copied)
{
	p->removed = 0;
	p->copied = copied;
	p->caught_up = p->stolen = false;
	note_head(p);
}

bool input_peek_matches(const struct input_peek *p, const uint8_t *copies, bool has_ended)
{
	_cleanup_free_ uint8_t *now = malloc(p->copied);

	return now && look(p, 0, now, p->copied) == (ssize_t)p->copied &&
	       !memcmp(now, copies, p->copied) && (!has_ended || waiting_bytes(p) == p->copied);
}
