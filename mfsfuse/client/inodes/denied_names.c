/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps for each inode the list, nearly always empty, of users who may not use it. See
 * denied_names.h.
 */
#include "mfsfuse/client/inodes/denied_names.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/scope_lock.h"
#include "common/system/proc.h"
#include "common/user_count.h"
#include "mfsfuse/client/base/saved_state.h"

#define USER_MAX 100000u
#define DESCRIPTORS_MAX 4096 /* of a caller, to search for an open file */
#define DEPTH_MAX 200        /* renamed directories may form a cycle */

struct denied {
	struct denied *prev, *next;           /* in inode->denied */
	struct denied *late_prev, *late_next; /* in `late`, while the error is EHOSTUNREACH */
	struct inode *inode;
	struct denied_rec *rec;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects all denials and their counts */
static struct user_count *users;
static struct denied *late;
static atomic_uint count;

static struct denied *find_denial(uint32_t uid, const struct inode *i)
{
	struct denied *d;

	DL_SEARCH_SCALAR(i->denied, d, rec->uid, uid);
	return d;
}

static void set_error(struct denied *d, int err)
{
	if (d->rec->err == EHOSTUNREACH)
		DL_DELETE2(late, d, late_prev, late_next);
	d->rec->err = err;
	if (err == EHOSTUNREACH)
		DL_APPEND2(late, d, late_prev, late_next);
}

static void drop_denial(struct inode *i, struct denied *d)
{
	set_error(d, 0);
	DL_DELETE(i->denied, d);
	user_count_remove(&users, d->rec->uid);
	state_put(STATE_DENIED, d->rec);
	free(d);
	atomic_fetch_sub(&count, 1);
}

/* Takes ownership of the record, also on failure. */
static bool insert_denial(struct inode *i, struct denied_rec *rec)
{
	struct denied *d = malloc(sizeof(*d));
	const int err = rec->err;

	if (!d || !user_count_add(&users, rec->uid, USER_MAX)) {
		state_put(STATE_DENIED, rec);
		free(d);
		return false;
	}
	d->rec = rec;
	d->inode = i;
	DL_APPEND(i->denied, d);
	rec->err = 0;
	set_error(d, err);
	atomic_fetch_add(&count, 1);
	return true;
}

static bool add_denial(const struct fuse_ctx *user, struct inode *i, int err)
{
	struct denied_rec *rec = state_take(STATE_DENIED);

	if (!rec)
		return false;
	rec->inode = i->id;
	rec->uid = user->uid;
	rec->gid = user->gid;
	rec->err = err;
	rec->id = 1;
	return insert_denial(i, rec);
}

bool denied_add(const struct fuse_ctx *user, struct inode *i, int err)
{
	struct denied *old;

	LOCK_SCOPE(&lock);
	old = find_denial(user->uid, i);
	if (!old)
		return add_denial(user, i, err);
	set_error(old, err);
	return true;
}

void denied_remove(uint32_t uid, struct inode *i)
{
	struct denied *d;

	if (!atomic_load(&count))
		return;
	LOCK_SCOPE(&lock);
	d = find_denial(uid, i);
	if (d)
		drop_denial(i, d);
}

void denied_forget(struct inode *i)
{
	if (!atomic_load(&count))
		return;
	LOCK_SCOPE(&lock);
	while (i->denied)
		drop_denial(i, i->denied);
}

bool denied_any(const struct inode *i)
{
	if (!atomic_load(&count))
		return false;
	LOCK_SCOPE(&lock);
	return i->denied;
}

static int own_error(uint32_t uid, const struct inode *i)
{
	const struct denied *d;

	LOCK_SCOPE(&lock);
	d = find_denial(uid, i);
	return d ? d->rec->err : 0;
}

/*
 * Checks the ancestors too, because the kernel walks from a directory to its cached children
 * without asking us.
 */
int denied_error(fuse_req_t req, struct inode *i)
{
	const uint32_t uid = fuse_req_ctx(req)->uid;
	struct inode *parent;
	int err = 0;

	if (!atomic_load(&count))
		return 0;
	inode_ref(i);
	for (int depth = 0; i && !err && depth < DEPTH_MAX; depth++) {
		err = own_error(uid, i);
		parent = inode_parent(i);
		inode_put(i);
		i = parent;
	}
	inode_put(i);
	return err;
}

/* Uses only cached attributes, because the kernel would ask this process for others. */
static bool is_open_in(pid_t pid, struct inode *i)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	const uint64_t number = inode_attr(i).ino;
	struct statx mount, file;
	struct stat link;

	if (statx(AT_FDCWD, peer_is_sealed(i->peer) ? CONF_MFS_SEALED : CONF_MFS_MOUNT,
		  AT_STATX_DONT_SYNC, 0, &mount) < 0 ||
	    proc_fds_open(&f, pid) < 0)
		return false;
	/* The link of an O_PATH descriptor, which a denied user can get, has no access bits. */
	for (int n = 0; n < DESCRIPTORS_MAX && proc_fds_next(&f); n++)
		if (statx(f.dir, f.name, AT_STATX_DONT_SYNC, STATX_INO, &file) == 0 &&
		    file.stx_ino == number && file.stx_dev_major == mount.stx_dev_major &&
		    file.stx_dev_minor == mount.stx_dev_minor &&
		    fstatat(f.dir, f.name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
		    link.st_mode & (S_IRUSR | S_IWUSR))
			return true;
	return false;
}

static bool answer_denial(fuse_req_t req, fuse_ino_t ino, bool unless_open)
{
	_cleanup_inode_ struct inode *i = NULL;
	int err;

	if (!atomic_load(&count))
		return false;
	i = inode_get(ino);
	err = i ? denied_error(req, i) : 0;
	if (!err || (unless_open && is_open_in(fuse_req_ctx(req)->pid, i)))
		return false;
	fuse_reply_err(req, err);
	return true;
}

bool denied_answer(fuse_req_t req, fuse_ino_t ino)
{
	return answer_denial(req, ino, false);
}

bool denied_answer_unless_open(fuse_req_t req, fuse_ino_t ino)
{
	return answer_denial(req, ino, true);
}

/* ------------------------------------------------------------------ deferred checks */

void denied_confirm(uint32_t uid, struct inode *i)
{
	struct denied *d;

	LOCK_SCOPE(&lock);
	d = find_denial(uid, i);
	if (d)
		set_error(d, EACCES);
}

bool denied_take_recheck(const struct peer *p, struct denied_rec *ret)
{
	struct denied *d;

	LOCK_SCOPE(&lock);
	DL_SEARCH_SCALAR2(late, d, inode->peer, p, late_next);
	if (d) {
		*ret = *d->rec;
		set_error(d, EACCES);
	}
	return d;
}

/* ------------------------------------------------------------------ after a restart */

static int restore_denial(void *data)
{
	struct denied_rec *rec = data;
	_cleanup_inode_ struct inode *i = inode_get(rec->inode);

	if (!i || !i->peer)
		state_put(STATE_DENIED, rec);
	else if (!insert_denial(i, rec))
		return -ENOMEM;
	return 0;
}

int denied_restore(void)
{
	return state_each(STATE_DENIED, restore_denial);
}
