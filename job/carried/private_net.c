/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes network namespaces, and asks sock_diag in them; see private_net.h. */
#include "job/carried/private_net.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdlib.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/system/sock_diag.h"

#define LOOPBACK_INDEX 1
#define OWN_NAMESPACE "/proc/thread-self/ns/net"

struct private_net {
	int namespace, diag;
	unsigned int references;
};

static const struct {
	const char *name, *value;
} settings[] = {
	{"ipv4/tcp_max_tw_buckets", "0"}, /* home may use the addresses again at once */
	{"ipv4/tcp_rmem", "4096 393216 393216"},
	{"ipv4/tcp_wmem", "4096 262144 262144"},
	{"ipv6/ip_nonlocal_bind", "1"},
};

static bool set_up(struct private_net *n)
{
	_cleanup_(netns_leave) int former = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);

	if (former < 0 || unshare(CLONE_NEWNET) < 0)
		return false;
	n->namespace = open(OWN_NAMESPACE, O_RDONLY | O_CLOEXEC);
	n->diag = sock_diag_open(0);
	for (size_t i = 0; i < ARRAY_SIZE(settings); i++)
		(void)net_setting_write(settings[i].name, settings[i].value);
	if (n->namespace < 0 || n->diag < 0 || interface_up(LOOPBACK_INDEX, 0) < 0)
		return false;
	(void)interface_take_all_addresses(LOOPBACK_INDEX, AF_INET6);
	return interface_take_all_addresses(LOOPBACK_INDEX, AF_INET) == 0;
}

struct private_net *private_net_new(void)
{
	struct private_net *n = malloc(sizeof(*n));

	if (!n)
		return NULL;
	*n = (struct private_net){.namespace = -1, .diag = -1, .references = 1};
	if (!set_up(n)) {
		private_net_unref(n);
		return NULL;
	}
	return n;
}

struct private_net *private_net_common(void)
{
	static struct private_net *common;

	if (!common)
		common = private_net_new();
	return common ? private_net_ref(common) : NULL;
}

struct private_net *private_net_ref(struct private_net *n)
{
	n->references++;
	return n;
}

void private_net_unref(struct private_net *n)
{
	if (!n || --n->references)
		return;
	fd_close(n->namespace);
	fd_close(n->diag);
	free(n);
}

int private_net_enter(const struct private_net *n)
{
	return netns_enter(n->namespace);
}

int private_net_socket(const struct private_net *n, int family, int type)
{
	_cleanup_(netns_leave) int former = private_net_enter(n);
	int fd;

	if (former < 0)
		return former;
	fd = socket(family, type | SOCK_CLOEXEC, 0);
	return fd < 0 ? -errno : fd;
}

static int take_unix(void *arg, const struct sock_diag_report *report)
{
	const uint32_t *peer = sock_diag_attribute(report, UNIX_DIAG_PEER, sizeof(*peer), NULL);
	const struct unix_diag_rqlen *queue =
		sock_diag_attribute(report, UNIX_DIAG_RQLEN, sizeof(*queue), NULL);
	const struct unix_diag_msg *m = report->head;

	if (!queue)
		return -EPROTO;
	*(struct socket_sight *)arg = (struct socket_sight){m->udiag_ino, peer ? *peer : 0,
							    queue->udiag_rqueue, m->udiag_state};
	return 0;
}

int private_net_see_unix(const struct private_net *n, uint32_t inode, struct socket_sight *ret)
{
	const struct unix_diag_req q = {.sdiag_family = AF_UNIX,
					.udiag_ino = inode,
					.udiag_show = UDIAG_SHOW_PEER | UDIAG_SHOW_RQLEN,
					.udiag_cookie = {~0u, ~0u}};
	const struct sock_diag_reader reader = {sizeof(struct unix_diag_msg), take_unix, ret};
	_cleanup_fd_ int own = n ? -1 : sock_diag_open(0);

	return sock_diag_ask(n ? n->diag : own, SOCK_DIAG_BY_FAMILY, 0, &q, sizeof(q), &reader);
}

/* The kernel falls back on the listener that would take such a connection. */
static int take_tcp(void *arg, const struct sock_diag_report *report)
{
	const struct inet_diag_msg *m = report->head;

	*(struct socket_sight *)arg =
		(struct socket_sight){m->idiag_inode, 0, m->idiag_rqueue, m->idiag_state};
	return m->idiag_state == TCP_LISTEN ? -ENOENT : 0;
}

int private_net_see_tcp(const struct private_net *n, const struct flow *f, struct socket_sight *ret)
{
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), take_tcp, ret};
	_cleanup_fd_ int own = n ? -1 : sock_diag_open(0);

	return sock_diag_find_tcp(n ? n->diag : own, f, &reader);
}
