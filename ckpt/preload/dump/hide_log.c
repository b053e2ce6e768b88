/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it saves a job: shows it the job's connections to the system log as
 * unconnected sockets (ckpt/sockets/log_sockets.h).
 */
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

#include "ckpt/preload/briefed.h"

static void hide_peer(const struct briefing_file *b, struct nlmsghdr *h)
{
	struct unix_diag_msg *m = NLMSG_DATA(h);
	ssize_t len = (ssize_t)h->nlmsg_len - (ssize_t)NLMSG_LENGTH(sizeof(*m));

	if (h->nlmsg_type != SOCK_DIAG_BY_FAMILY || len < 0 || m->udiag_family != AF_UNIX ||
	    !bsearch(&m->udiag_ino, b->logs, b->log_count, sizeof(*b->logs), log_compare))
		return;
	m->udiag_state = TCP_CLOSE;
	for (struct rtattr *a = (struct rtattr *)(m + 1); RTA_OK(a, len); a = RTA_NEXT(a, len))
		if (a->rta_type == UNIX_DIAG_PEER)
			memset(RTA_DATA(a), 0, RTA_PAYLOAD(a));
}

ssize_t recvmsg(int fd, struct msghdr *m, int flags)
{
	const ssize_t result = syscall(SYS_recvmsg, fd, m, flags);
	const struct sockaddr *from = m->msg_name;
	const struct briefing_file *b = briefed_file();
	ssize_t len = result;

	if (result <= 0 || !b || !b->log_count || !from ||
	    m->msg_namelen < sizeof(from->sa_family) || from->sa_family != AF_NETLINK ||
	    (size_t)result > m->msg_iov->iov_len)
		return result;
	for (struct nlmsghdr *h = m->msg_iov->iov_base; NLMSG_OK(h, len); h = NLMSG_NEXT(h, len))
		hide_peer(b, h);
	return result;
}
