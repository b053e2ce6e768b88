/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects fanotify groups in an epoll instance; see subvolume_groups.h. */
#include "mfsfuse/server/changes/subvolume_groups.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/vfs.h>
#include <linux/magic.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/base/closer.h"

#define GROUPS_MAX 32 /* the kernel allows root 128 */

struct subvolume_groups {
	int epoll;
	unsigned int count;
	struct {
		fsid_t fsid; /* each subvolume has its own */
		int fan;
	} list[GROUPS_MAX];
};

struct subvolume_groups *subvolume_groups_new(void)
{
	_cleanup_fd_ int epoll = epoll_create1(EPOLL_CLOEXEC);
	struct subvolume_groups *g = epoll < 0 ? NULL : calloc(1, sizeof(*g));

	if (g)
		g->epoll = steal_fd(&epoll);
	return g;
}

void subvolume_groups_clear(struct subvolume_groups *g)
{
	while (g->count) {
		const int fan = g->list[--g->count].fan;

		(void)epoll_ctl(g->epoll, EPOLL_CTL_DEL, fan, NULL);
		close_later(fan);
	}
}

void subvolume_groups_free(struct subvolume_groups *g)
{
	if (!g)
		return;
	subvolume_groups_clear(g);
	fd_close(g->epoll);
	free(g);
}

int subvolume_groups_fd(const struct subvolume_groups *g)
{
	return g->epoll;
}

static int add_group(struct subvolume_groups *g, fsid_t fsid)
{
	_cleanup_fd_ int fan = g->count < GROUPS_MAX ? fan_open() : -1;
	struct epoll_event event = {.events = EPOLLIN, .data.fd = fan};

	if (fan < 0 || epoll_ctl(g->epoll, EPOLL_CTL_ADD, fan, &event) < 0)
		return -1;
	g->list[g->count].fsid = fsid;
	g->list[g->count++].fan = fan;
	return steal_fd(&fan);
}

int subvolume_groups_choose(struct subvolume_groups *g, int usual, int fd)
{
	struct statfs f;

	if (fstatfs(fd, &f) < 0 || f.f_type != BTRFS_SUPER_MAGIC)
		return usual;
	for (unsigned int i = 0; i < g->count; i++)
		if (memcmp(&g->list[i].fsid, &f.f_fsid, sizeof(f.f_fsid)) == 0)
			return g->list[i].fan;
	return add_group(g, f.f_fsid);
}

void subvolume_groups_read(const struct subvolume_groups *g, struct fan_buffer *b,
			   void (*take)(const struct fan_event *e, void *arg), void *arg)
{
	struct epoll_event ready[GROUPS_MAX];
	const int count = g && g->count ? epoll_wait(g->epoll, ready, GROUPS_MAX, 0) : 0;

	for (int i = 0; i < count; i++)
		fan_read(ready[i].data.fd, b, take, arg);
}
