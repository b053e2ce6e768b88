/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the senders of the unread datagrams in a job's unix sockets. criu sends a whole queue
 * again from one socket, so a server would answer the wrong client, or none. It also takes an empty
 * datagram for the end of the queue. The destination therefore sends each datagram once more, from
 * its own sender. That needs a receiver with a name; the others have only their peer as a sender.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/un.h>
#include <unistd.h>
#include <linux/sockios.h>

#include "ckpt/process/tasks.h"
#include "ckpt/sockets/sockets_priv.h"
#include "ckpt/sockets/unread_input.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/rights/reserved_ids.h"

/* Opens the file that a socket is bound to, with O_PATH. (linux/un.h conflicts with sys/un.h.) */
#define SIOCUNIXFILE (SIOCPROTOPRIVATE + 0)

#define HIDES_DATAGRAMS INT32_MAX /* the number of no CPU */
#define HIDDEN_OBSTACLE "an empty datagram and all that came after it"

#define PATH_OFFSET ((socklen_t)offsetof(struct sockaddr_un, sun_path))

/* ------------------------------------------------------------------ names */

struct name {
	union {
		struct sockaddr sa;
		struct sockaddr_un un;
		struct sockaddr_storage room; /* a path of full length ends behind sun_path */
	};
	socklen_t len;
};

static bool is_named(const struct name *n)
{
	return n->len > PATH_OFFSET;
}

static bool is_abstract(const struct name *n)
{
	return is_named(n) && !n->un.sun_path[0];
}

static struct name name_of(int fd)
{
	struct name n = {.len = sizeof(n.room)};

	if (getsockname(fd, &n.sa, &n.len) < 0)
		n.len = 0;
	return n;
}

/* The name's length is 0 if the socket has no peer. */
static struct name peer_of(int fd)
{
	struct name n = {.len = sizeof(n.room)};

	if (getpeername(fd, &n.sa, &n.len) < 0)
		n.len = 0;
	return n;
}

static const struct job_socket *find_by_name(const struct job_sockets *s, const struct name *n)
{
	for (const struct job_socket *at = s->list; at < s->list + s->count; at++) {
		const struct name other = name_of(at->fd);

		if (other.len == n->len && memcmp(&other.sa, &n->sa, n->len) == 0 &&
		    socket_get_int(at->fd, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM)
			return at;
	}
	return NULL;
}

/* Returns a new socket that sees the same abstract names as @fd. */
static int socket_beside(int fd)
{
	_cleanup_fd_ int ns = ioctl(fd, SIOCGSKNS);
	_cleanup_(netns_leave) int former = ns < 0 ? -errno : netns_enter(ns);
	int made;

	/* An inspector lacks that right only if the job is in the node's own network. */
	if (former < 0 && (former != -EPERM || getuid() != AGENT_UID))
		return former;
	made = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return made < 0 ? -errno : made;
}

/* True if @n is an abstract name that no socket has. Connecting a datagram socket sends nothing. */
static bool is_free(int beside, const struct name *n)
{
	_cleanup_fd_ int probe = is_abstract(n) ? socket_beside(beside) : -1;

	return probe >= 0 && connect(probe, &n->sa, n->len) < 0 && errno == ECONNREFUSED;
}

/* ------------------------------------------------------------------ reading a queue */

/* True if the destination can send to the socket @fd by name, from the sockets that may do so. */
static bool is_addressable(int fd)
{
	const struct name own = name_of(fd), peer = peer_of(fd);

	return socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM && is_named(&own) &&
	       (!peer.len || is_named(&peer));
}

/* True for a sequenced socket whose peer has shut down. Its end reads as empty datagrams. */
static bool has_end(int fd)
{
	return socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_SEQPACKET &&
	       fd_poll(fd, POLLRDHUP, 0) & POLLRDHUP;
}

/* True if a datagram waits, and reading it would not take an error away from the job. */
static bool has_datagram(int fd)
{
	return socket_get_int(fd, SOL_SOCKET, SO_TYPE) != SOCK_STREAM &&
	       socket_get_int(fd, SOL_SOCKET, SO_ACCEPTCONN) == 0 &&
	       (fd_poll(fd, POLLIN, 0) & (POLLIN | POLLERR)) == POLLIN &&
	       (!has_end(fd) || socket_unread_bytes(fd));
}

/* Returns the length of the datagram at the socket's peek offset, which stays as it is. */
static ssize_t peek_header(int fd, struct name *ret_sender)
{
	struct name n = {.len = sizeof(n.room)};
	char none;
	const ssize_t len =
		recvfrom(fd, &none, 0, MSG_PEEK | MSG_TRUNC | MSG_DONTWAIT, &n.sa, &n.len);

	*ret_sender = n;
	return len < 0 ? -errno : len;
}

/*
 * With a peek offset, Linux shows each empty datagram only once in its life. A job that stays,
 * after a checkpoint or a failed move, may so hold datagrams that no later move can see. The socket
 * itself remembers that, in an option that means nothing to unix sockets and that criu does not
 * carry.
 */
static bool may_hide_datagrams(int fd)
{
	return socket_get_int(fd, SOL_SOCKET, SO_INCOMING_CPU) == HIDES_DATAGRAMS;
}

static int set_hides_datagrams(int fd, bool hides)
{
	return socket_set_int(fd, SOL_SOCKET, SO_INCOMING_CPU, hides ? HIDES_DATAGRAMS : -1);
}

/* Describes a datagram that cannot move, or returns NULL. */
static const char *obstacle(const struct job_sockets *s, int fd, const struct name *sender,
			    ssize_t len)
{
	const struct job_socket *own = is_named(sender) ? find_by_name(s, sender) : NULL;

	if (socket_get_int(fd, SOL_SOCKET, SO_PASSCRED) == 1 ||
	    (own && socket_get_int(own->fd, SOL_SOCKET, SO_PASSCRED) == 1))
		return UNIX_CREDENTIALS_OBSTACLE; /* they would become root's */
	if (!is_addressable(fd))
		return len ? NULL : "an empty datagram";
	if (own)
		return NULL;
	/* A socket that has a peer takes nothing from the new socket that would stand in. */
	if (!peer_of(fd).len && (!is_named(sender) || is_free(fd, sender)))
		return NULL;
	return "a datagram from a socket that the job does not hold";
}

const char *unix_datagrams_obstacle(const char *cgroup, int fd)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	struct name sender;
	const ssize_t len = has_datagram(fd) ? peek_header(fd, &sender) : -EAGAIN;

	if (len >= 0 && may_hide_datagrams(fd))
		return HIDDEN_OBSTACLE;
	if (len < 0 || (is_named(&sender) && job_sockets_open_with_unix(&s, cgroup) < 0))
		return NULL;
	return obstacle(&s, fd, &sender, len);
}

/* Appends the datagram at the peek offset to @to, and moves the offset behind it. */
static int append_datagram(const struct job_sockets *s, int fd, struct name *sender, size_t len,
			   Sockets__Queue *to)
{
	const struct job_socket *own = is_named(sender) ? find_by_name(s, sender) : NULL;
	Sockets__UnixDatagram d = SOCKETS__UNIX_DATAGRAM__INIT;
	_cleanup_free_ uint8_t *data = malloc(len + 1);

	if (!data)
		return -ENOMEM;
	if (len && recv(fd, data, len, MSG_PEEK | MSG_DONTWAIT) != (ssize_t)len)
		return -EIO;
	d.has_data = true;
	d.data = (ProtobufCBinaryData){len, data};
	if (own) {
		d.has_pid = d.has_fd = true;
		d.pid = own->pid;
		d.fd = own->number;
	} else if (is_abstract(sender)) {
		d.has_name = true;
		d.name = (ProtobufCBinaryData){sender->len - PATH_OFFSET,
					       (uint8_t *)sender->un.sun_path};
	}
	return MSG_APPEND(to, datagrams, &d) ? 0 : -ENOMEM;
}

/*
 * Copies the queue of @fd, and leaves it as it is. Stops with -ENOTSUP and *@ret_obstacle at a
 * datagram that cannot move.
 *
 * The first header is read without a peek offset, so an empty datagram there never hides.
 */
static int copy_queue(const struct job_sockets *s, int fd, Sockets__Queue *to,
		      const char **ret_obstacle)
{
	const int offset = socket_get_int(fd, SOL_SOCKET, SO_PEEK_OFF);
	int r = socket_set_int(fd, SOL_SOCKET, SO_PEEK_OFF, -1);
	struct name sender;
	ssize_t len = peek_header(fd, &sender);
	size_t left = has_end(fd) ? socket_unread_bytes(fd) : SIZE_MAX;
	bool hides = false;

	if (r == 0)
		r = set_hides_datagrams(fd, true); /* in case this process is killed */
	if (r == 0)
		r = socket_set_int(fd, SOL_SOCKET, SO_PEEK_OFF, 0);
	while (r == 0 && len >= 0) {
		hides = hides || (!len && to->n_datagrams);
		*ret_obstacle = obstacle(s, fd, &sender, len);
		r = *ret_obstacle ? -ENOTSUP : append_datagram(s, fd, &sender, (size_t)len, to);
		left -= (size_t)len;
		if (r == 0)
			len = left ? peek_header(fd, &sender) : -EAGAIN;
	}
	(void)socket_set_int(fd, SOL_SOCKET, SO_PEEK_OFF, offset);
	(void)set_hides_datagrams(fd, hides);
	return r < 0 || len == -EAGAIN ? r : (int)len;
}

static Sockets__Queue *queue_new(const struct job_socket *at)
{
	Sockets__Queue q = SOCKETS__QUEUE__INIT;

	q.has_pid = q.has_fd = true;
	q.pid = at->pid;
	q.fd = at->number;
	return msg_copy(&q.base);
}

int unix_datagrams_read(const struct job_sockets *s, const struct job_socket *at,
			Sockets__Input *to, struct err *e)
{
	_cleanup_(msg_freep) Sockets__Queue *q = NULL;
	const char *what = NULL;
	int r = 0;

	if (!has_datagram(at->fd))
		return may_hide_datagrams(at->fd) ? set_hides_datagrams(at->fd, false) : 0;
	q = queue_new(at);
	if (may_hide_datagrams(at->fd))
		what = HIDDEN_OBSTACLE;
	else
		r = q ? copy_queue(s, at->fd, q, &what) : -ENOMEM;
	if (what)
		return err_set(e, -ENOTSUP, "Process %d " UNIX_DATAGRAM_REASON, (int)at->pid, what,
			       at->number);
	if (r < 0 || !is_addressable(at->fd))
		return r;
	return MSG_APPEND(to, queues, q) ? 0 : -ENOMEM;
}

/* ------------------------------------------------------------------ sending it again */

static bool is_equal(const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
	return a->len == b->len && (!a->len || memcmp(a->data, b->data, a->len) == 0);
}

static bool is_same_queue(const Sockets__Queue *q, const Sockets__Queue *wanted)
{
	if (q->n_datagrams != wanted->n_datagrams)
		return false;
	for (size_t i = 0; i < q->n_datagrams; i++) {
		const Sockets__UnixDatagram *a = q->datagrams[i], *b = wanted->datagrams[i];

		if (a->pid != b->pid || a->fd != b->fd || !is_equal(&a->name, &b->name) ||
		    !is_equal(&a->data, &b->data))
			return false;
	}
	return true;
}

/* Returns a new socket that stands in for a sender which the job does not hold. */
static int stand_in_for(const Sockets__UnixDatagram *d, int beside)
{
	_cleanup_fd_ int fd = socket_beside(beside);
	struct name n = {.un.sun_family = AF_UNIX, .len = PATH_OFFSET + (socklen_t)d->name.len};

	if (fd < 0)
		return fd;
	(void)socket_set_int(fd, SOL_SOCKET, SO_SNDBUFFORCE, UNREAD_INPUT_MAX);
	if (!d->name.len)
		return steal_fd(&fd);
	if (d->name.len > sizeof(n.un.sun_path) || d->name.data[0])
		return -EBADMSG;
	memcpy(n.un.sun_path, d->name.data, d->name.len);
	return bind(fd, &n.sa, n.len) < 0 ? -errno : steal_fd(&fd);
}

static int send_again(const struct job_sockets *s, const Sockets__UnixDatagram *d,
		      const struct job_socket *receiver, const struct name *to)
{
	const struct job_socket *own = d->has_pid ? job_sockets_find(s, d->pid, d->fd) : NULL;
	_cleanup_fd_ int stand_in = d->has_pid ? -EBADMSG : stand_in_for(d, receiver->fd);
	const int fd = own && own->family == AF_UNIX ? own->fd : stand_in;
	int r, back;

	if (fd < 0)
		return fd;
	/* Sending needs the right to write to the socket's file, which root may lack. */
	r = tasks_become_user_of(receiver->node_pid);
	if (r == 0 && sendto(fd, d->data.data, d->data.len, MSG_DONTWAIT | MSG_NOSIGNAL, &to->sa,
			     to->len) < 0)
		r = -errno;
	back = file_user_become_root();
	return r < 0 ? r : back;
}

int unix_datagrams_put_back(const struct job_sockets *s, const Sockets__Queue *q)
{
	const struct job_socket *at = job_sockets_find(s, q->pid, q->fd);
	_cleanup_(msg_freep) Sockets__Queue *restored = NULL;
	_cleanup_fd_ int file = -1;
	size_t filled = 0; /* criu restores no empty datagram */
	const char *what;
	struct name to;
	int r = 0;

	if (!at || at->family != AF_UNIX || !is_addressable(at->fd))
		return -EBADMSG;
	restored = queue_new(at);
	if (!restored)
		return -ENOMEM;
	/* If criu has restored the queue rightly, sockets that it has shut down can stay so. */
	if (copy_queue(s, at->fd, restored, &what) == 0 && is_same_queue(restored, q))
		return 0;
	for (size_t i = 0; i < q->n_datagrams; i++)
		filled += q->datagrams[i]->data.len > 0;
	if (restored->n_datagrams > filled)
		return UNREAD_LATE_DATAGRAM;
	to = name_of(at->fd);
	/* The path may be relative, or lead to another socket by now. */
	if (!is_abstract(&to)) {
		file = ioctl(at->fd, SIOCUNIXFILE);
		if (file < 0)
			return -errno;
		snprintf(to.un.sun_path, sizeof(to.un.sun_path), "%s", fd_link(file).s);
		to.len = sizeof(to.un);
	}
	for (size_t i = 0; i < filled; i++)
		(void)recv(at->fd, &(char){0}, 0, MSG_DONTWAIT);
	for (size_t i = 0; r == 0 && i < q->n_datagrams; i++)
		r = send_again(s, q->datagrams[i], at, &to);
	return r;
}
