/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions of sock_diag.h that need libnl. A static deputy must not link this file. */
#include "common/system/sock_diag.h"

#include <netlink/attr.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

#include "common/cleanup.h"
#include "common/fd.h"

const void *sock_diag_attribute(const struct sock_diag_report *report, int type, size_t min_len,
				size_t *ret_len)
{
	const struct nlattr *a = nla_find(report->attributes, report->attributes_len, type);

	if (!a || (size_t)nla_len(a) < min_len)
		return NULL;
	if (ret_len)
		*ret_len = (size_t)nla_len(a);
	return nla_data(a);
}

static int take_peer(void *ret, const struct sock_diag_report *report)
{
	const uint32_t *peer = sock_diag_attribute(report, UNIX_DIAG_PEER, sizeof(*peer), NULL);

	*(uint32_t *)ret = peer ? *peer : 0;
	return 0;
}

uint32_t sock_diag_unix_peer(uint32_t inode)
{
	const struct unix_diag_req q = {.sdiag_family = AF_UNIX,
					.udiag_ino = inode,
					.udiag_show = UDIAG_SHOW_PEER,
					.udiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
	uint32_t peer = 0;
	const struct sock_diag_reader reader = {sizeof(struct unix_diag_msg), take_peer, &peer};
	_cleanup_fd_ int fd = sock_diag_open(0);

	return sock_diag_ask(fd, SOCK_DIAG_BY_FAMILY, 0, &q, sizeof(q), &reader) < 0 ? 0 : peer;
}
