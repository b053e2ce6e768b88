/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements duplicate_reads.h. */
#include "mfsfuse/client/ops/duplicate_reads.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/workers.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/pieces.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/ops/data.h"
#include "mfsfuse/client/ops/duplicates.h"
#include "mfsfuse/client/transport/peers.h"

#define PATH_BYTES 512u /* a file with a longer path is read from home */

struct local_read {
	struct task task;
	struct call *call;
	uint64_t version, file_size;
	size_t len; /* of the answer */
};

/* The size and the bytes must stem from one delegation, which still holds. */
static void answer(const struct local_read *l, const uint8_t *data)
{
	if (pieces_version(l->call->inode) != l->version) {
		local_call(l->call, done_read);
		return;
	}
	done_read(l->call, &(struct result){.in = {.data = data, .len = l->len}});
	call_free(l->call);
}

/* ------------------------------------------------------------------ hashes */

/* A READ that is parked until hashes come. The kernel reads ahead, so several need the same. */
struct waiter {
	struct waiter *next;
	uint64_t xid, inode, span;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list */
static struct waiter *waiters;

/* Needs the lock. */
static struct waiter *find_waiter(uint64_t inode, uint64_t span)
{
	struct waiter *w = waiters;

	while (w && (w->inode != inode || w->span != span))
		w = w->next;
	return w;
}

/* Returns true if it is the first for its hashes. */
static bool add_waiter(struct waiter *w)
{
	bool is_first;

	LOCK_SCOPE(&lock);
	is_first = !find_waiter(w->inode, w->span);
	LL_PREPEND(waiters, w);
	return is_first;
}

static struct waiter *take_waiter(const struct call *c)
{
	struct waiter *w;

	LOCK_SCOPE(&lock);
	w = find_waiter(c->inode->id, c->h.a / MFS_HASH_SPAN);
	if (w)
		LL_DELETE(waiters, w);
	return w;
}

/* Repeats a parked READ: after EAGAIN with its hashes, after ENODATA at the server. */
static void done_waiting(struct call *c, struct result *r)
{
	struct call *again =
		c->req && (r->err == EAGAIN || r->err == ENODATA) ? call_again(c) : NULL;

	if (!again) {
		done_err(c, r);
		return;
	}
	call_set_file(again, c->file);
	again->fi = c->fi;
	again->h.a = c->h.a;
	again->h.b = again->size = c->size;
	if (r->err == ENODATA || !local_reads_take(again))
		local_call(again, done_read);
}

static void done_hashes(struct call *c, struct result *r)
{
	const int outcome = pieces_take(c, r) ? EAGAIN : ENODATA;
	struct waiter *w;

	if (outcome == ENODATA)
		pieces_mark(c->inode, PIECE_NO_DUPLICATE);
	while ((w = take_waiter(c))) {
		call_unpark(c->peer, w->xid, outcome);
		free(w);
	}
}

/* Parks the READ, and asks for the hashes around @offset. Returns false if out of memory. */
static bool await_hashes(struct call *unsent, uint64_t offset)
{
	_cleanup_free_ struct waiter *w = malloc(sizeof(*w));
	struct call *c = w ? pieces_call(unsent->file, offset) : NULL;

	if (!c)
		return false;
	c->h.uid = unsent->h.uid;
	c->h.gid = unsent->h.gid;
	*w = (struct waiter){.inode = c->inode->id, .span = offset / MFS_HASH_SPAN};
	w->xid = call_park(unsent, done_waiting);
	if (add_waiter(steal_ptr(w)))
		local_call(c, done_hashes);
	else
		call_free(c);
	return true;
}

/* ------------------------------------------------------------------ duplicates */

static bool prepend(char path[PATH_BYTES], const char *name)
{
	char rest[PATH_BYTES];

	strlcpy(rest, path, sizeof(rest));
	return snprintf(path, PATH_BYTES, "/%s%s", name, rest) < (int)PATH_BYTES;
}

/* Gets the path at home by which @i was last found. */
static bool find_path(struct inode *i, char ret[PATH_BYTES])
{
	_cleanup_inode_ struct inode *at = inode_get(i->id);

	ret[0] = '\0';
	while (at->fh.kind != MFS_FH_ROOT) {
		_cleanup_inode_ struct inode *child = at;
		char step[MFS_NAME_MAX + 1];

		at = inode_place(child, step);
		if (!at || !prepend(ret, step))
			return false;
	}
	return true;
}

/* The answer comes from the buffer that was hashed, so the duplicate may change at any time. */
static bool try_duplicate(const struct local_read *l, int fd)
{
	struct call *c = l->call;
	const uint64_t block = c->h.a / MFS_HASH_BLOCK, start = block * MFS_HASH_BLOCK;
	const size_t blocks = howmany(c->h.a - start + l->len, MFS_HASH_BLOCK);
	const size_t len = MIN(blocks * MFS_HASH_BLOCK, l->file_size - start);
	uint8_t hashes[(MFS_DATA_MAX / MFS_HASH_BLOCK + 1) * MFS_HASH_SIZE];
	_cleanup_free_ uint8_t *data = NULL;
	size_t known;

	known = pieces_copy(c->inode, block * MFS_HASH_SIZE, blocks * MFS_HASH_SIZE, hashes);
	if (known < blocks * MFS_HASH_SIZE)
		return await_hashes(c, start + known / MFS_HASH_SIZE * MFS_HASH_BLOCK);
	data = malloc(len);
	if (!data || !duplicate_read(fd, start, len, hashes, data))
		return false;
	answer(l, data + (c->h.a - start));
	return true;
}

static void run_read(struct task *task)
{
	_cleanup_free_ struct local_read *l = (struct local_read *)task;
	char path[PATH_BYTES];
	_cleanup_fd_ int fd = -1;

	if (find_path(l->call->inode, path))
		fd = duplicate_open(path, l->file_size);
	if (fd >= 0 && try_duplicate(l, fd))
		return;
	pieces_mark(l->call->inode, PIECE_NO_DUPLICATE);
	local_call(l->call, done_read);
}

bool local_reads_take(struct call *c)
{
	struct local_read l = {.task.run = run_read, .call = c}, *queued;
	struct mfs_attr a;

	l.version = peer_is_sealed(c->peer) ? pieces_version(c->inode) : 0;
	if (!l.version || deleg_attr(c->inode, &a) <= 0 || c->h.a >= a.size || !c->size)
		return false;
	l.file_size = a.size;
	l.len = MIN(c->size, a.size - c->h.a);
	if (a.size <= MFS_FIRST_BYTES_MAX || pieces_has_mark(c->inode, PIECE_NO_DUPLICATE))
		return false;
	queued = malloc(sizeof(*queued));
	if (!queued)
		return false;
	*queued = l;
	peer_work(c->peer, TASK_DUPLICATES, &queued->task);
	return true;
}
