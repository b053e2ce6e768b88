/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects fanotify groups in an epoll instance; see polled_events.h. */
#include "mfsfuse/server/delegation/polled_events.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/base/closer.h"
#include "mfsfuse/server/base/nfs_files.h"

#define GROUPS_MAX 32 /* the kernel allows root 128 */
#define KEY_TYPE (-1) /* no handle of the kernel has this type */

static int epoll = -1;
static unsigned int group_count; /* protected by deleg.lock */

struct reader {
	uint32_t device;
	void (*take)(const struct fan_event *e, void *arg);
};

int polled_events_start(void)
{
	epoll = epoll_create1(EPOLL_CLOEXEC);
	return epoll < 0 ? -errno : epoll;
}

static void set_device(struct object_key *key, uint32_t device)
{
	key->fsid = device;
	key->type = KEY_TYPE;
}

int polled_events_key(uint32_t device, int fd, struct object_key *ret)
{
	union nfs_handle handle = {.fh.handle_bytes = MAX_HANDLE_SZ};
	int mount;

	if (name_to_handle_at(fd, "", &handle.fh, &mount, AT_EMPTY_PATH | AT_HANDLE_FID) < 0)
		return -errno;
	*ret = fan_key_of(&handle.fh);
	set_device(ret, device);
	return 0;
}

int polled_events_open(uint32_t device)
{
	struct epoll_event event = {.events = EPOLLIN};
	_cleanup_fd_ int group = -1;

	if (group_count == GROUPS_MAX)
		return -EMFILE;
	group = fan_open();
	event.data.u64 = (uint64_t)device << 32 | (uint32_t)group;
	if (group < 0 || epoll_ctl(epoll, EPOLL_CTL_ADD, group, &event) < 0)
		return -errno;
	group_count++;
	return steal_fd(&group);
}

void polled_events_close(int group)
{
	(void)epoll_ctl(epoll, EPOLL_CTL_DEL, group, NULL);
	close_later(group);
	group_count--;
}

static void translate(const struct fan_event *raw, void *arg)
{
	const struct reader *reader = arg;
	struct fan_event e = *raw;

	set_device(&e.dir.key, reader->device);
	set_device(&e.self.key, reader->device);
	/* NFS renames an open file instead of deleting it, and reports only the new name. */
	if (e.mask & FAN_DELETE && e.dir.name && strncmp(e.dir.name, ".nfs", 4) == 0) {
		e.mask = FAN_ATTRIB;
		e.dir.name = NULL;
	}
	reader->take(&e, NULL);
}

void polled_events_read(struct fan_buffer *b, void (*take)(const struct fan_event *e, void *arg))
{
	struct epoll_event ready[GROUPS_MAX];
	const int count = group_count ? epoll_wait(epoll, ready, GROUPS_MAX, 0) : 0;

	for (int i = 0; i < count; i++)
		fan_read((int)(uint32_t)ready[i].data.u64, b, translate,
			 &(struct reader){(uint32_t)(ready[i].data.u64 >> 32), take});
}
