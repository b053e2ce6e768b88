/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers for the top directory of the sealed mount; see top.h. */
#include "mfsfuse/client/sealed/top.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include "common/config/settings.h"
#include "common/fd.h"
#include "common/mfs/ioctl.h"
#include "common/number.h"
#include "common/system/child.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/ops/root.h"

static struct stat stat_of(fuse_ino_t ino)
{
	return (struct stat){.st_ino = ino,
			     .st_mode = ino == TOP_INO_PRIMER ? S_IFREG | 0400 : S_IFDIR | 0700,
			     .st_nlink = 1};
}

void top_lookup(fuse_req_t req, const char *name)
{
	const int64_t number = number_parse(name, 1, NODE_MAX);
	struct peer *p =
		number > 0 && state_head()->sealed_is_primed ? peer_find((uint32_t)number) : NULL;

	if (p)
		root_reply_peer(req, peer_view(p, p->number), CACHED_SECONDS);
	else if (strcmp(name, MFS_PRIMER) == 0)
		fuse_reply_entry(req, &(struct fuse_entry_param){.ino = TOP_INO_PRIMER,
								 .generation = 1,
								 .entry_timeout = CACHED_SECONDS,
								 .attr_timeout = CACHED_SECONDS,
								 .attr = stat_of(TOP_INO_PRIMER)});
	else
		fuse_reply_err(req, ENOENT);
}

bool top_getattr(fuse_req_t req, fuse_ino_t ino)
{
	const struct stat st = stat_of(ino);

	if (ino != FUSE_ROOT_ID && ino != TOP_INO_PRIMER && ino != CLIENT_INO_ELSEWHERE)
		return false;
	fuse_reply_attr(req, &st, CACHED_SECONDS);
	return true;
}

void top_prime(void)
{
	const struct child_setup setup = {
		.name = "mosix-primer", .close_fds = true, .unblock_signals = true};
	int fd;

	if (state_head()->sealed_is_primed || child_fork(&setup, NULL) != 0)
		return;
	fd = open(CONF_MFS_SEALED "/" MFS_PRIMER, O_RDONLY | O_CLOEXEC);
	if (fd >= 0 && fd_poll(fd, POLLIN, 0) == POLLIN && close(fd) == 0)
		state_head()->sealed_is_primed = true;
	_exit(0);
}
