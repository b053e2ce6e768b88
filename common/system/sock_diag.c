/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks the kernel about sockets; see sock_diag.h. This file avoids libnl, which a deputy lacks.
 * libnl's sockets would also translate errno into coarser codes.
 */
#include "common/system/sock_diag.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define LOOPBACK_INDEX 1
#define DATAGRAM_MAX 32768 /* the largest that the kernel sends */

struct answer {
	const struct sock_diag_reader *reader;
	bool complete;
	int error; /* the first one */
	bool lacks_module;
};

int sock_diag_open(uint32_t groups)
{
	const struct sockaddr_nl a = {.nl_family = AF_NETLINK, .nl_groups = groups};
	_cleanup_fd_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);

	if (fd < 0 || bind(fd, (const struct sockaddr *)&a, sizeof(a)) < 0)
		return -errno;
	return steal_fd(&fd);
}

static int read_message(const struct sock_diag_reader *reader, struct nlmsghdr *h)
{
	const size_t len = h->nlmsg_len - sizeof(*h), head_size = NLMSG_ALIGN(reader->head_size);
	void *body = h + 1;
	const struct nlmsgerr *e = body;
	struct sock_diag_report report;

	if (h->nlmsg_type == NLMSG_ERROR)
		return len >= sizeof(*e) && e->error < 0 ? e->error : -EPROTO;
	if (h->nlmsg_type < NLMSG_MIN_TYPE || len < head_size)
		return 0;
	report = (struct sock_diag_report){body, (void *)((char *)body + head_size),
					   (int)(len - head_size)};
	return reader->fn(reader->arg, &report);
}

static int read_datagram(int fd, int flags, struct answer *a)
{
	alignas(8) char buf[DATAGRAM_MAX];
	struct nlmsghdr *h = (struct nlmsghdr *)buf;
	ssize_t left = TEMP_FAILURE_RETRY(recv(fd, buf, sizeof(buf), flags));

	if (left < 0)
		return -errno;
	if (!NLMSG_OK(h, left))
		return -EPROTO;
	for (; NLMSG_OK(h, left); h = NLMSG_NEXT(h, left)) {
		a->complete = h->nlmsg_type == NLMSG_DONE || !(h->nlmsg_flags & NLM_F_MULTI);
		a->lacks_module |= h->nlmsg_type == NLMSG_DONE &&
				   h->nlmsg_len >= NLMSG_LENGTH(sizeof(int)) &&
				   *(const int *)(h + 1) == -ENOENT;
		if (a->error >= 0)
			a->error = read_message(a->reader, h);
	}
	return 0;
}

static int ask(int fd, int type, int flags, const void *request, size_t len, struct answer *a)
{
	struct nlmsghdr h = {.nlmsg_len = (uint32_t)(sizeof(h) + len),
			     .nlmsg_type = (uint16_t)type,
			     .nlmsg_flags = (uint16_t)(NLM_F_REQUEST | flags)};
	struct iovec parts[] = {{&h, sizeof(h)}, {(void *)(uintptr_t)request, len}};
	const struct msghdr m = {.msg_iov = parts, .msg_iovlen = ARRAY_SIZE(parts)};
	int r = sendmsg(fd, &m, 0) < 0 ? -errno : 0;

	while (r == 0 && !a->complete)
		r = read_datagram(fd, 0, a);
	return a->error < 0 ? a->error : r;
}

int sock_diag_ask(int fd, int type, int flags, const void *request, size_t len,
		  const struct sock_diag_reader *reader)
{
	return ask(fd, type, flags, request, len, &(struct answer){.reader = reader});
}

int sock_diag_list(int fd, const void *request, size_t len, const struct sock_diag_reader *reader)
{
	struct answer a = {.reader = reader};
	const int r = ask(fd, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, request, len, &a);

	return r == 0 && a.lacks_module ? -ENOENT : r;
}

int sock_diag_find_tcp(int fd, const struct flow *f, const struct sock_diag_reader *reader)
{
	const size_t skip = flow_family(f) == AF_INET ? 12 : 0;
	struct inet_diag_req_v2 q = {
		.sdiag_family = (uint8_t)flow_family(f),
		.sdiag_protocol = IPPROTO_TCP,
		.id = {.idiag_sport = f->local_port,
		       .idiag_dport = f->remote_port,
		       .idiag_if = LOOPBACK_INDEX,
		       .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}},
	};

	memcpy(q.id.idiag_src, f->local.s6_addr + skip, sizeof(f->local) - skip);
	memcpy(q.id.idiag_dst, f->remote.s6_addr + skip, sizeof(f->remote) - skip);
	return sock_diag_ask(fd, SOCK_DIAG_BY_FAMILY, 0, &q, sizeof(q), reader);
}

int sock_diag_receive(int fd, const struct sock_diag_reader *reader)
{
	struct answer a = {.reader = reader};
	const int r = read_datagram(fd, MSG_DONTWAIT, &a);

	return a.error < 0 ? a.error : r;
}
