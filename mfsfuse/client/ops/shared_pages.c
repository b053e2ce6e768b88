/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes mapped pages back as patches, and makes the kernel drop them around locks. See
 * shared_pages.h.
 */
#include "mfsfuse/client/ops/shared_pages.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/write_errors.h"

#define PATCH_PAGES 56u
#define ALONE_PAGES 64u /* the copies of fewer cost less than the server's search for writers */

static_assert(PATCH_PAGES * COPIES_PATCH_MAX <= MFS_DATA_MAX, "a patch fits into a request");

/* Protects the inodes' fields about page drops. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

void pages_expect(struct inode *i)
{
	atomic_store(&i->has_pages, true);
}

bool pages_ask_alone(struct call *c)
{
	if ((c->file->flags & O_ACCMODE) != O_RDWR || c->inode->locks ||
	    !page_copies_is_shared(c->inode) ||
	    page_copies_count(c->inode) + c->size / PAGE < ALONE_PAGES)
		return false;
	c->h.flags |= MFS_FLAG_WANTS_ALONE;
	return true;
}

/* The server's question may have overtaken the reply. */
void pages_take_alone(const struct call *c, const struct result *r)
{
	if (c->h.flags & MFS_FLAG_WANTS_ALONE && !r->err && r->h->a && c->req &&
	    c->start > c->inode->shared_ms)
		c->inode->writes_alone = true;
}

static void do_nothing(void *arg)
{
}

void pages_take(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data, size_t len,
		size_t size)
{
	pages_expect(i);
	if (page_copies_take(i, uid, off, data, len, size) && !i->page_drops)
		pages_drop(i, do_nothing, NULL);
}

void pages_take_written(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data,
			size_t len)
{
	const size_t head = (PAGE - off % PAGE) % PAGE;
	const size_t whole = len > head ? (len - head) / PAGE * PAGE : 0;

	pages_expect(i);
	if (whole)
		pages_take(i, uid, off + head, data + head, whole, whole);
	page_copies_update(i, off, data, len);
}

/* ------------------------------------------------------------------ writing back */

/* One kernel request that is split into several calls. */
struct write_back {
	fuse_req_t req;
	size_t len;
	atomic_uint left;
	atomic_int err;
};

static void write_back_end(struct write_back *w, int err)
{
	if (err)
		atomic_store(&w->err, err);
	if (atomic_fetch_sub(&w->left, 1) != 1)
		return;
	err = atomic_load(&w->err);
	if (err)
		fuse_reply_err(w->req, err);
	else
		fuse_reply_write(w->req, w->len);
	free(w);
}

static void done_patch(struct call *c, struct result *r)
{
	inode_changed(c->inode);
	if (r->err) {
		page_copies_forget(c->inode, c->h.a, c->size);
		write_error_of_pages(c, r->err);
	}
	write_back_end((struct write_back *)(uintptr_t)c->off, r->err);
}

/* Returns a PATCH call with the changed words from @off on, or NULL if out of memory. */
static struct call *make_patch(struct write_back *w, struct file *f, uint64_t off,
			       const uint8_t *data, size_t len)
{
	const size_t pages = (len + PAGE - 1) / PAGE;
	struct call *c = call_new(NULL, MFS_OP_PATCH, f->inode, pages * COPIES_PATCH_MAX);

	if (!c)
		return NULL;
	call_set_file(c, f);
	c->off = (uint64_t)(uintptr_t)w;
	c->h.a = off;
	c->size = len;
	page_copies_patch(&c->out, f->inode, off, data, len);
	return c;
}

/* ------------------------------------------------------------------ the first page */

/*
 * Programs that share memory, such as SQLite, put the data that validates the rest at the start of
 * the file. While one process writes, another's lock may make the kernel write the pages back. We
 * then capture the first page before the others and send it after them, so the server's first page
 * is never newer than the rest.
 */
struct first_page {
	struct task t;
	struct inode *inode;
	uint64_t end;
	struct call *patch;
};

static void send_first_page(struct task *t)
{
	struct first_page *f = (struct first_page *)(void *)t;

	fuse_lowlevel_notify_inval_inode(peer_session(f->inode->peer), f->inode->id, (off_t)f->end,
					 0);
	call_send(f->patch, done_patch);
	inode_put(f->inode);
	free(f);
}

/* Defers the patch if it is for the first page of a drop. Returns false if it can be sent now. */
static bool defer_first_page(struct inode *i, uint64_t off, size_t len, struct call *patch)
{
	struct first_page *f = NULL;
	bool wanted;

	pthread_mutex_lock(&lock);
	wanted = off == 0 && i->first_page_waits;
	i->first_page_waits = i->first_page_waits && !wanted;
	pthread_mutex_unlock(&lock);
	if (wanted)
		f = malloc(sizeof(*f));
	if (!f)
		return false;
	inode_ref(i);
	*f = (struct first_page){
		.t = {.run = send_first_page},
		.inode = i,
		.end = (len + PAGE - 1) / PAGE * PAGE,
		.patch = patch,
	};
	peer_work(i->peer, TASK_FIRST_PAGES, inode_user(i), &f->t);
	return true;
}

bool pages_write_back(fuse_req_t req, struct file *f, uint64_t off, const uint8_t *data, size_t len)
{
	const size_t step = PATCH_PAGES * PAGE;
	struct write_back *w;

	if (off % PAGE)
		return false;
	w = malloc(sizeof(*w));
	if (!w)
		return false;
	*w = (struct write_back){.req = req, .len = len, .left = 1};
	for (size_t at = 0; at < len; at += step) {
		const size_t n = len - at < step ? len - at : step;
		struct call *c = make_patch(w, f, off + at, data + at, n);

		atomic_fetch_add(&w->left, 1);
		if (!c)
			write_back_end(w, ENOMEM);
		else if (!defer_first_page(f->inode, off + at, n, c))
			call_send(c, done_patch);
	}
	write_back_end(w, 0);
	return true;
}

/* ------------------------------------------------------------------ dropping */

struct page_drop {
	struct task t;
	struct inode *inode;
	void (*done)(void *arg);
	void *arg;
};

/* Runs one drop per inode at a time. The others queue on the inode and occupy no thread. */
static void add_drop(struct inode *i, struct page_drop *d)
{
	bool now;

	pthread_mutex_lock(&lock);
	now = !i->dropping_pages;
	i->dropping_pages = true;
	if (!now)
		DL_APPEND(i->next_drops, &d->t);
	pthread_mutex_unlock(&lock);
	if (now)
		peer_work(i->peer, TASK_PAGES, inode_user(i), &d->t);
}

static void begin_drop(struct inode *i)
{
	LOCK_SCOPE(&lock);
	i->first_page_waits = true;
	atomic_store(&i->has_pages, false);
}

static void end_drop(struct inode *i)
{
	struct task *next;

	pthread_mutex_lock(&lock);
	i->page_drops--;
	next = i->next_drops;
	if (next)
		DL_DELETE(i->next_drops, next);
	i->dropping_pages = next;
	pthread_mutex_unlock(&lock);
	if (next)
		peer_work(i->peer, TASK_PAGES, inode_user(i), next);
}

/* When a notification returns, the kernel has written back the dirty pages in its range. */
static void drop_pages(struct task *t)
{
	struct page_drop *d = (struct page_drop *)(void *)t;
	struct inode *i = d->inode;
	uint64_t age;

	begin_drop(i);
	age = page_copies_age();
	fuse_lowlevel_notify_inval_inode(peer_session(i->peer), i->id, 0, PAGE);
	pthread_mutex_lock(&lock);
	i->first_page_waits = false;
	pthread_mutex_unlock(&lock);
	fuse_lowlevel_notify_inval_inode(peer_session(i->peer), i->id, PAGE, 0);
	page_copies_free(i, age);
	end_drop(i);
	d->done(d->arg);
	inode_put(i);
	free(d);
}

/* Counts a new drop and returns true if the kernel may have pages or is dropping them. */
static bool count_drop_if_needed(struct inode *i)
{
	bool has;

	LOCK_SCOPE(&lock);
	has = inode_may_have_pages(i);
	i->page_drops += has;
	return has;
}

void pages_drop(struct inode *i, void (*done)(void *arg), void *arg)
{
	struct page_drop *d;

	/* A delegated file needs no drop: the server recalls it before anybody can change it. */
	if (deleg_holds(i) || !count_drop_if_needed(i)) {
		done(arg);
		return;
	}
	d = malloc(sizeof(*d));
	if (!d) {
		log_err("Out of memory: cannot refresh a file's pages for a lock, so they may be "
			"stale");
		pthread_mutex_lock(&lock);
		i->page_drops--;
		pthread_mutex_unlock(&lock);
		done(arg);
		return;
	}
	inode_ref(i);
	*d = (struct page_drop){.t = {.run = drop_pages}, .inode = i, .done = done, .arg = arg};
	add_drop(i, d);
}

static void answer_success(void *req)
{
	fuse_reply_err(req, 0);
}

void pages_drop_and_answer(struct inode *i, fuse_req_t req)
{
	pages_drop(i, answer_success, req);
}
