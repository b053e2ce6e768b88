/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operation USES, which tells a client whether other clients or processes of this node
 * have one of its files open.
 */
#include <errno.h>

#include "common/mfs_ioctl.h"
#include "common/system/proc_files.h"
#include "mfsfuse/server/server.h"

struct use_search {
	const struct session *asker;
	const struct mfs_fh *node;
	struct stat st;
	unsigned int uses; /* enum mfs_use */
};

static void add_use(struct use_search *search, bool writes)
{
	search->uses |= writes ? MFS_USE_WRITE : MFS_USE_READ;
}

static void add_session_uses(struct session *s, void *arg)
{
	struct use_search *search = arg;
	struct served_file *f, *next;

	if (s == search->asker)
		return;
	pthread_mutex_lock(&s->lock);
	HASH_ITER (hh, s->files, f, next) {
		if (mfs_fh_equal(&f->node, search->node))
			add_use(search, f->writer);
	}
	pthread_mutex_unlock(&s->lock);
}

static int add_local_use(void *arg, const struct proc_file *file)
{
	struct use_search *search = arg;

	if (file->dev == search->st.st_dev && file->ino == search->st.st_ino)
		add_use(search, file->writable);
	return 0;
}

int op_uses(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};
	struct use_search search = {.asker = rq->s};
	int r;

	if (rq->h.uid != 0)
		return -EPERM;
	r = served_file_get(rq->s, rq->h.file, &file.f);
	if (r < 0)
		return r;
	if (fstat(file.f->fd, &search.st) < 0)
		return -errno;
	search.node = &file.f->node;
	sessions_each(add_session_uses, &search);
	r = proc_files_of_others(add_local_use, &search);
	rp->h.a = search.uses;
	return r;
}
