/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An epoll instance reports edges in the order in which they have come; see turns.h. */
#include "job/guest/turns.h"

#include <errno.h>
#include <sys/epoll.h>

static int edges = -1;

int turns_start(void)
{
	edges = epoll_create1(EPOLL_CLOEXEC);
	return edges < 0 ? -errno : edges;
}

int turns_watch(int fd, uint32_t events, struct turn source)
{
	struct epoll_event e = {events | EPOLLET,
				{.u64 = (uint64_t)source.id << 32 | source.stream}};

	if (fd < 0 || epoll_ctl(edges, EPOLL_CTL_ADD, fd, &e) == 0)
		return 0;
	return errno == EEXIST && epoll_ctl(edges, EPOLL_CTL_MOD, fd, &e) == 0 ? 0 : -errno;
}

bool turns_next(struct turn *ret)
{
	struct epoll_event e;

	if (epoll_wait(edges, &e, 1, 0) != 1)
		return false;
	*ret = (struct turn){(uint32_t)e.data.u64, (uint32_t)(e.data.u64 >> 32)};
	return true;
}
