/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens the sockets of a job, and holds the small tools of sockets_priv.h. */
#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/sockets/sockets_priv.h"
#include "ckpt/sockets/unread_input.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

size_t socket_unread_bytes(int fd)
{
	int unread = 0;

	return ioctl(fd, FIONREAD, &unread) < 0 || unread < 0 ? 0 : (size_t)unread;
}

int socket_leave_repair(int fd, int how)
{
	const int r = socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR, how);

	/* That has cleared SO_REUSEADDR, without which a restarted server could not listen. */
	(void)socket_set_int(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	return r;
}

void socket_disconnect(int fd)
{
	const struct sockaddr none = {.sa_family = AF_UNSPEC};

	(void)connect(fd, &none, sizeof(none));
}

struct tcp_info socket_tcp_info(int fd)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof(info);

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return info;
}

bool socket_was_open(int fd)
{
	return socket_tcp_info(fd).tcpi_rcv_space != 0; /* Linux sets it when a connection opens */
}

socklen_t socket_last_peer(int fd, union socket_address *ret)
{
	const bool ipv4 = socket_get_int(fd, SOL_SOCKET, SO_DOMAIN) == AF_INET;
	socklen_t len = ipv4 ? sizeof(ret->in) : sizeof(ret->in6);

	return getsockopt(fd, SOL_SOCKET, SO_PEERNAME, ret, &len) == 0 ? len : 0;
}

int socket_flow(int fd, struct flow *ret)
{
	union socket_address local = {0}, remote = {0};
	socklen_t len = sizeof(local);

	if (getsockname(fd, &local.sa, &len) < 0)
		return -errno;
	len = sizeof(remote);
	(void)getpeername(fd, &remote.sa, &len);
	*ret = (struct flow){socket_address_ip(&local), socket_address_ip(&remote),
			     local.in.sin_port, remote.in.sin_port};
	return 0;
}

int socket_inject(const struct ip_packet *p)
{
	static uint8_t buf[IP_HEADERS_MAX + IP_PAYLOAD_MAX];
	const union socket_address to = socket_address_make(&p->flow.local, 0);
	_cleanup_fd_ int raw = socket(to.sa.sa_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW);

	if (p->len > IP_PAYLOAD_MAX)
		return -EMSGSIZE;
	if (raw < 0 || sendto(raw, buf, ip_packet_write(p, buf), 0, &to.sa, sizeof(to)) < 0)
		return -errno;
	return 0;
}

int socket_inject_flags(const struct flow *f, uint8_t flags, uint32_t seq, uint32_t ack)
{
	return socket_inject(&(struct ip_packet){.flow = *f,
						 .protocol = IPPROTO_TCP,
						 .flags = flags,
						 .seq = seq,
						 .ack = ack,
						 .window = UINT16_MAX});
}

uint32_t socket_queue_end(int fd, int queue)
{
	(void)socket_set_int(fd, IPPROTO_TCP, TCP_REPAIR_QUEUE, queue);
	return (uint32_t)socket_get_int(fd, IPPROTO_TCP, TCP_QUEUE_SEQ);
}

int state_flow(const ProtobufCBinaryData *field, struct flow *ret)
{
	if (field->len != sizeof(*ret))
		return -EBADMSG;
	memcpy(ret, field->data, sizeof(*ret));
	return 0;
}

/* ------------------------------------------------------------------ the list */

struct collector {
	struct job_sockets *sockets;
	bool with_unix;
	pid_t pid, inner_pid; /* of the process that was seen last */
};

static bool is_wanted(const struct collector *c, int fd, int family, int protocol)
{
	if (family == AF_UNIX)
		return c->with_unix && socket_get_int(fd, SOL_SOCKET, SO_TYPE) != SOCK_STREAM;
	return (family == AF_INET || family == AF_INET6) &&
	       (protocol == IPPROTO_TCP || protocol == IPPROTO_UDP);
}

static int collect_socket(void *arg, pid_t pid, int number, int fd)
{
	const int family = socket_get_int(fd, SOL_SOCKET, SO_DOMAIN);
	const int protocol = socket_get_int(fd, SOL_SOCKET, SO_PROTOCOL);
	struct collector *c = arg;
	struct job_sockets *s = c->sockets;
	struct stat st;
	int r, copy;

	if (!is_wanted(c, fd, family, protocol))
		return 0;
	r = c->pid == pid ? 0 : proc_ns_pid(pid, &c->inner_pid);
	if (r == 0)
		r = ARRAY_RESERVE(s->list, s->capacity, s->count + 1);
	if (r < 0)
		return r == -ESRCH ? 0 : r;
	c->pid = pid;
	if (fstat(fd, &st) < 0 || (copy = fcntl(fd, F_DUPFD_CLOEXEC, 0)) < 0)
		return -errno;
	s->list[s->count++] = (struct job_socket){
		.pid = c->inner_pid,
		.node_pid = pid,
		.number = number,
		.fd = copy,
		.inode = st.st_ino,
		.family = family,
		.tcp = protocol == IPPROTO_TCP,
		.listens = socket_get_int(fd, SOL_SOCKET, SO_ACCEPTCONN) == 1,
	};
	return 0;
}

static int compare_holders(const void *a, const void *b)
{
	const struct job_socket *x = a, *y = b;

	return x->pid != y->pid ? (x->pid > y->pid) - (x->pid < y->pid)
				: (x->number > y->number) - (x->number < y->number);
}

static int compare_inodes(const void *a, const void *b)
{
	const struct job_socket *x = a, *y = b;

	return x->inode == y->inode ? compare_holders(a, b) : x->inode < y->inode ? -1 : 1;
}

static int open_sockets(struct job_sockets *s, const char *cgroup, bool with_unix)
{
	struct collector c = {.sockets = s, .with_unix = with_unix};
	const int r = snapshot_each_socket(cgroup, collect_socket, &c);
	size_t kept = 0;

	if (r < 0 || !s->count)
		return r;
	qsort(s->list, s->count, sizeof(*s->list), compare_inodes);
	for (size_t i = 0; i < s->count; i++) {
		if (kept && s->list[kept - 1].inode == s->list[i].inode)
			fd_close(s->list[i].fd);
		else
			s->list[kept++] = s->list[i];
	}
	s->count = kept;
	qsort(s->list, s->count, sizeof(*s->list), compare_holders);
	return 0;
}

int job_sockets_open(struct job_sockets *s, const char *cgroup)
{
	return open_sockets(s, cgroup, false);
}

int job_sockets_open_with_unix(struct job_sockets *s, const char *cgroup)
{
	return open_sockets(s, cgroup, true);
}

void job_sockets_close(struct job_sockets *s)
{
	for (size_t i = 0; i < s->count; i++)
		fd_close(s->list[i].fd);
	free(s->list);
	*s = (struct job_sockets){0};
}

const struct job_socket *job_sockets_find(const struct job_sockets *s, pid_t pid, int number)
{
	const struct job_socket key = {.pid = pid, .number = number};

	return s->count ? bsearch(&key, s->list, s->count, sizeof(key), compare_holders) : NULL;
}
