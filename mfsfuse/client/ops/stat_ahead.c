/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements stat_ahead.h. Nothing here needs to survive a restart. */
#include "mfsfuse/client/ops/stat_ahead.h"

#include <assert.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/listed_inodes.h"
#include "mfsfuse/client/dispatch/sending.h"

#define FILES_IN_USE 3u /* so many lookups show that a directory's attributes are used */
#define BATCHES_MAX 200u
#define BATCH_MS 60000u
#define BATCH_INODES (LISTED_BATCH_BYTES / MFS_DIRENT_SIZE)
#define THREAD_SLOTS 256u

struct directory {
	uint64_t id;
	unsigned int files;    /* looked up or created, up to FILES_IN_USE */
	unsigned int deferred; /* batches that were listed without attributes */
	uint64_t offset;       /* of the first of them */
	bool is_fetching;
	UT_hash_handle hh;
};

/* Keeps inodes that the kernel does not know yet, and thus their grants. */
struct batch {
	struct batch *prev, *next;
	uint64_t until_ms;
	size_t count;
	struct inode *inodes[BATCH_INODES];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the rest */
static struct directory *directories;
static struct batch *batches; /* oldest first */
static unsigned int batch_count;
static pid_t stat_threads[THREAD_SLOTS]; /* threads that have caused a fetch */

/* ------------------------------------------------------------------ who needs attributes */

static pid_t *thread_slot(pid_t tid)
{
	return &stat_threads[(unsigned int)tid % THREAD_SLOTS];
}

static struct directory *find_directory(const struct inode *dir)
{
	struct directory *d = NULL;

	HASH_FIND(hh, directories, &dir->id, sizeof(dir->id), d);
	return d;
}

/* Returns NULL if out of memory. */
static struct directory *get_directory(const struct inode *dir)
{
	struct directory *d = find_directory(dir);

	if (d)
		return d;
	d = calloc(1, sizeof(*d));
	if (!d)
		return NULL;
	d->id = dir->id;
	HASH_ADD(hh, directories, id, sizeof(d->id), d);
	if (d->hh.tbl)
		return d;
	free(d);
	return NULL;
}

bool stat_ahead_defer(const struct inode *dir, pid_t tid, uint64_t offset)
{
	struct directory *d;

	LOCK_SCOPE(&lock);
	d = get_directory(dir);
	if (!d)
		return false;
	if (offset == 0)
		d->deferred = 0;
	if (*thread_slot(tid) == tid)
		d->files = FILES_IN_USE;
	if (d->files == FILES_IN_USE)
		return false;
	if (d->deferred++ == 0)
		d->offset = offset;
	return true;
}

void stat_ahead_count(const struct inode *dir)
{
	struct directory *d;

	LOCK_SCOPE(&lock);
	d = get_directory(dir);
	if (d && d->files < FILES_IN_USE)
		d->files++;
}

void stat_ahead_forget(const struct inode *dir)
{
	struct directory *d;

	LOCK_SCOPE(&lock);
	d = find_directory(dir);
	if (d)
		HASH_DEL(directories, d);
	free(d);
}

/* Returns true if a batch is due. The caller must then call end_fetch(). */
static bool begin_fetch(const struct inode *dir, pid_t tid, uint64_t *ret_offset)
{
	struct directory *d;

	LOCK_SCOPE(&lock);
	d = find_directory(dir);
	if (!d || !d->deferred || d->is_fetching ||
	    (d->files < FILES_IN_USE && *thread_slot(tid) != tid))
		return false;
	d->deferred--;
	d->files = FILES_IN_USE;
	d->is_fetching = true;
	*thread_slot(tid) = tid;
	*ret_offset = d->offset;
	return true;
}

/* @next is the offset of the next batch, or 0 if there is none to fetch. */
static void end_fetch(const struct inode *dir, uint64_t next)
{
	struct directory *d;

	LOCK_SCOPE(&lock);
	d = find_directory(dir);
	assert(d); /* the call has a reference */
	d->is_fetching = false;
	d->offset = next;
	if (!next)
		d->deferred = 0;
}

/* ------------------------------------------------------------------ batches */

static struct batch *take_old_batch(void)
{
	struct batch *b;

	LOCK_SCOPE(&lock);
	b = batches;
	if (!b || (batch_count < BATCHES_MAX && (uint64_t)clock_ms() < b->until_ms))
		return NULL;
	DL_DELETE(batches, b);
	batch_count--;
	return b;
}

static void free_old_batches(void)
{
	struct batch *b;

	while ((b = take_old_batch())) {
		for (size_t n = 0; n < b->count; n++)
			inode_put(b->inodes[n]);
		free(b);
	}
}

/* Leaves out names and inodes that the kernel may know, because it gets no answer about them. */
static void cache_entry(struct batch *b, const struct listed_at *at, struct inode *dir,
			struct mfs_listed *e)
{
	_cleanup_inode_ struct inode *known = inode_find(dir->peer, &e->attr.fh);
	char name[MFS_NAME_MAX + 1];
	struct fuse_entry_param unused;
	struct inode *i;

	if (known || mfs_parse_name(e->entry.name, e->entry.name_len, name) < 0 ||
	    name_cache_has(dir, name))
		return;
	i = listed_learn(at, dir, e, name, &unused);
	if (!i)
		return;
	inode_forget(i->id, 1);
	b->inodes[b->count++] = i;
}

/* Returns the offset of the next batch, or 0. */
static uint64_t cache_batch(const struct call *c, struct result *r)
{
	const struct listed_at at = listed_at_of(c, r);
	struct batch *b = listed_is_granted(&at, c->inode) ? calloc(1, sizeof(*b)) : NULL;
	struct mfs_listed e;
	uint64_t next = 0;

	if (!b)
		return 0;
	listed_begin(&at, c->inode);
	while (b->count < BATCH_INODES && mfs_get_listed(&r->in, &e) > 0) {
		if (e.kind != MFS_LISTED_NAME)
			cache_entry(b, &at, c->inode, &e);
		next = e.entry.off;
	}
	b->until_ms = at.reply.asked_ms + BATCH_MS;
	LOCK_SCOPE(&lock);
	DL_APPEND(batches, b);
	batch_count++;
	return r->h->a ? 0 : next;
}

static void done_fetch(struct call *c, struct result *r)
{
	end_fetch(c->inode, r->err ? 0 : cache_batch(c, r));
	call_unpark(c->peer, c->parked_xid, 0);
}

/* Returns a LIST for the lookup's directory and user, or NULL if none is due. */
static struct call *fetch_call(const struct call *lookup)
{
	struct call *c;
	uint64_t offset;

	if (!begin_fetch(lookup->inode, lookup->pid, &offset))
		return NULL;
	c = call_new(NULL, MFS_OP_LIST, lookup->inode, 0);
	if (!c) {
		end_fetch(lookup->inode, 0);
		return NULL;
	}
	c->h.uid = lookup->h.uid;
	c->h.gid = lookup->h.gid;
	c->h.a = offset;
	c->h.b = LISTED_BATCH_BYTES;
	c->stale_retried = true; /* the lookup recovers the directory */
	return c;
}

/* A lookup waits for only one batch, because its lock on the directory holds up recalls. */
void stat_ahead_send(struct call *lookup, call_fn *done)
{
	struct call *c = fetch_call(lookup);

	free_old_batches();
	if (!c) {
		call_send(lookup, done);
		return;
	}
	name_cache_make_room();
	c->parked_xid = call_park(lookup, done);
	call_send(c, done_fetch);
}
