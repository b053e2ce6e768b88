/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements duplicate_reads.h. */
#include "mfsfuse/client/ops/duplicate_reads.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/contents.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/ops/data.h"
#include "mfsfuse/client/ops/duplicates.h"

#define PATH_BYTES 512u /* a file with a longer path is read from home */

#define KEEP_MS 20000 /* for hashes, and for the news that there is no duplicate */

struct local_read {
	struct task task;
	struct call *call;
	uint64_t version, file_size;
	size_t len; /* of the answer */
};

static uint64_t find_version(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return grants_public_version(&i->grants);
}

static struct contents_key no_duplicate_key(struct inode *i)
{
	return (struct contents_key){i, CONTENTS_NO_DUPLICATE, find_version(i), 0};
}

static void note_no_duplicate(struct inode *i)
{
	(void)contents_put(no_duplicate_key(i), "", 0, KEEP_MS);
}

/* The size and the bytes must stem from one delegation, which still holds. */
static void answer(const struct local_read *l, const uint8_t *data)
{
	if (find_version(l->call->inode) != l->version) {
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
	if (r->err == ENODATA || !duplicate_reads_take(again))
		local_call(again, done_read);
}

/* Returns false if the reply is of no use. c->off is the version that it was asked for. */
static bool keep_hashes(const struct call *c, const struct result *r)
{
	const struct contents_key key = {c->inode, CONTENTS_HASHES, c->off, c->h.a / MFS_HASH_SPAN};
	struct mfs_attr a;
	uint64_t span;

	if (r->err || deleg_attr(c->inode, &a) <= 0 || !key.version ||
	    key.version != find_version(c->inode) || c->h.a >= a.size)
		return false;
	span = MIN(a.size - c->h.a, MFS_HASH_SPAN);
	return r->in.len == howmany(span, MFS_HASH_BLOCK) * MFS_HASH_SIZE &&
	       contents_put(key, r->in.data, r->in.len, KEEP_MS);
}

/* Copies the hashes of @count blocks from @first on. Returns how many there were in a row. */
static size_t copy_hashes(const struct local_read *l, uint64_t first, size_t count, uint8_t *ret)
{
	const uint64_t per_span = MFS_HASH_SPAN / MFS_HASH_BLOCK;
	size_t done = 0;

	while (done < count) {
		const uint64_t block = first + done;
		const struct contents_key key = {l->call->inode, CONTENTS_HASHES, l->version,
						 block / per_span};
		size_t len = 0;
		_cleanup_free_ uint8_t *hashes =
			contents_read(key, block % per_span * MFS_HASH_SIZE,
				      (count - done) * MFS_HASH_SIZE, &len);

		if (!len)
			break;
		memcpy(ret + done * MFS_HASH_SIZE, hashes, len);
		done += len / MFS_HASH_SIZE;
	}
	return done;
}

static void done_hashes(struct call *c, struct result *r)
{
	const int outcome = keep_hashes(c, r) ? EAGAIN : ENODATA;
	struct waiter *w;

	if (outcome == ENODATA)
		note_no_duplicate(c->inode);
	while ((w = take_waiter(c))) {
		call_unpark(c->peer, w->xid, outcome);
		free(w);
	}
}

/* Parks the READ, and asks for the hashes around @offset. Returns false if out of memory. */
static bool await_hashes(const struct local_read *l, uint64_t offset)
{
	struct call *unsent = l->call;
	_cleanup_free_ struct waiter *w = malloc(sizeof(*w));
	struct call *c = w ? call_new(NULL, MFS_OP_HASHES, unsent->inode, 0) : NULL;

	if (!c)
		return false;
	call_set_file(c, unsent->file);
	c->h.a = offset - offset % MFS_HASH_SPAN;
	c->off = find_version(c->inode);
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

	known = copy_hashes(l, block, blocks, hashes);
	if (known < blocks)
		return await_hashes(l, start + known * MFS_HASH_BLOCK);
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
	note_no_duplicate(l->call->inode);
	local_call(l->call, done_read);
}

bool duplicate_reads_take(struct call *c)
{
	struct local_read l = {.task.run = run_read, .call = c}, *queued;
	struct mfs_attr a;

	l.version = peer_is_sealed(c->peer) ? find_version(c->inode) : 0;
	if (!l.version || deleg_attr(c->inode, &a) <= 0 || c->h.a >= a.size || !c->size)
		return false;
	l.file_size = a.size;
	l.len = MIN(c->size, a.size - c->h.a);
	if (a.size <= MFS_FIRST_BYTES_MAX || contents_has(no_duplicate_key(c->inode)))
		return false;
	queued = malloc(sizeof(*queued));
	if (!queued)
		return false;
	*queued = l;
	peer_work(c->peer, TASK_DUPLICATES, c->h.uid, &queued->task);
	return true;
}
