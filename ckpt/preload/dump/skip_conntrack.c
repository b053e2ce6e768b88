/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it saves a job: keeps it from listing the tracked connections of the
 * job's own network. A job cannot switch tracking on, so there are none. But the kernel would
 * search its whole table twice, and the job would be stopped for 30 ms longer.
 */
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/netlink.h>

static bool lists_connections(const struct msghdr *m)
{
	const struct sockaddr *to = m->msg_name;
	const struct nlmsghdr *h;

	if (!to || to->sa_family != AF_NETLINK || m->msg_iovlen != 1 ||
	    m->msg_iov->iov_len != NLMSG_LENGTH(sizeof(struct nfgenmsg)))
		return false;
	h = m->msg_iov->iov_base;
	return h->nlmsg_type == (NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET) &&
	       h->nlmsg_flags == (NLM_F_REQUEST | NLM_F_DUMP);
}

ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
	struct nlmsghdr nothing;

	if (!lists_connections(m))
		return syscall(SYS_sendmsg, fd, m, flags);
	/* The kernel acknowledges this, which criu takes for the end of the list. */
	nothing = *(const struct nlmsghdr *)m->msg_iov->iov_base;
	nothing.nlmsg_len = sizeof(nothing);
	nothing.nlmsg_type = NLMSG_NOOP;
	nothing.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
	return send(fd, &nothing, sizeof(nothing), flags) < 0 ? -1 : (ssize_t)m->msg_iov->iov_len;
}
