/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The server's operation WORK_IN; see working_directories.h. */
#include "mfsfuse/server/ops/working_directories.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/fail_point.h"
#include "common/fd.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/files/handles.h"

struct held_dirs {
	size_t count;
	int fds[];
};

void held_dirs_free(struct held_dirs *held)
{
	for (size_t i = 0; held && i < held->count; i++)
		fd_close(held->fds[i]);
	free(held);
}

/* Returns a descriptor and its path, or -1 if @fh is no directory that the client may see. */
static int hold(const struct request *rq, const struct mfs_fh *fh, char ret[PATH_MAX])
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	struct statx st;

	if (inode_fd_open_real(rq->s, fh, -ESTALE, &node) < 0 ||
	    statx(node.fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_NLINK, &st) <
		    0 ||
	    !S_ISDIR(st.stx_mode) || !st.stx_nlink || fd_read_path(node.fd, ret) < 0 ||
	    !exports_show(rq, ret))
		return -1;
	return fcntl(node.fd, F_DUPFD_CLOEXEC, 0);
}

int op_work_in(struct request *rq, struct reply *rp)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	const size_t count = rq->h.len / MFS_FH_SIZE;
	struct held_dirs *held, *earlier;

	if (count > MFS_WORKING_DIRS_MAX || !TEST_NUMBER("mfs/holds-directories", 1))
		return -EINVAL;
	held = calloc(1, sizeof(*held) + count * sizeof(*held->fds));
	if (!held)
		return -ENOMEM;
	for (size_t i = 0; i < count; i++) {
		char path[PATH_MAX];
		struct mfs_fh fh;
		bool is_told;
		int fd;

		mfs_get_fh(&in, &fh);
		fd = in.failed ? -1 : hold(rq, &fh, path);
		if (fd >= 0)
			held->fds[held->count++] = fd;
		is_told = fd >= 0 && rp->out.len < MFS_DATA_MAX - PATH_MAX;
		mfs_put_string(&rp->out, is_told ? path : "", is_told ? strlen(path) : 0);
	}
	pthread_mutex_lock(&rq->s->lock);
	earlier = rq->s->held_dirs;
	rq->s->held_dirs = held;
	pthread_mutex_unlock(&rq->s->lock);
	held_dirs_free(earlier);
	return 0;
}
