/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens the file of a mapping with the user's rights; see code_search.h. */
#include "ckpt/movable/code_search.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sysmacros.h>

#include "ckpt/process/file_reader.h"
#include "common/cleanup.h"
#include "common/fd.h"

static int reopen_place(void *place)
{
	return fd_reopen(*(const int *)place, O_RDONLY | O_NONBLOCK);
}

int code_search_mapping(struct code_search *s, const struct proc_mapping *m, int (*search)(int fd))
{
	_cleanup_fd_ int place = -1, fd = -1;
	char link[PROC_MAPS_LINK_MAX];
	struct code_search_known *k;
	struct statx st;
	dev_t dev;

	if (!m->executable || !m->inode || m->shared)
		return 0;
	proc_maps_link(m, link);
	place = open(link, O_PATH | O_CLOEXEC);
	if (place < 0 ||
	    statx(place, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_BASIC_STATS, &st) < 0)
		return -errno;
	if (!S_ISREG(st.stx_mode))
		return 0;
	dev = makedev(st.stx_dev_major, st.stx_dev_minor);
	k = &s->known[st.stx_ino % CODE_SEARCH_KNOWN];
	if (k->dev == dev && k->inode == st.stx_ino && k->changed.tv_sec == st.stx_ctime.tv_sec &&
	    k->changed.tv_nsec == st.stx_ctime.tv_nsec)
		return k->result;
	fd = file_reader_as_user(reopen_place, &place);
	if (fd < 0)
		return fd;
	*k = (struct code_search_known){dev, st.stx_ino, st.stx_ctime, search(fd)};
	return k->result;
}
