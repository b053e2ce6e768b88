/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a table of page copies for each inode, and builds patches from it. See page_copies.h. */
#include "mfsfuse/client/cache/page_copies.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/scope_lock.h"
#include "common/user_count.h"

/* Programs that lock may read a word without the lock, as SQLite does, so it must not be torn. */
#define WORD 4u
/* Limits the copies of one user. Pages without a copy are written whole. */
#define USER_PAGES_MAX 32768u
/* Beyond this, the pages of a file without locks are dropped, and those with locks get no copy. */
#define FILE_PAGES_MAX 4096u

/* A patch is largest when every second byte has changed. */
static_assert(PAGE / 2 * (1 + MFS_RUN_HEAD) <= COPIES_PATCH_MAX, "a page's patch fits");

struct page_copy {
	uint64_t off; /* offset in the file, in bytes */
	uint64_t age; /* serial number; higher is newer */
	uint32_t uid;
	UT_hash_handle hh; /* in inode->page_copies */
	uint8_t data[PAGE];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects all copies and their counts */
static struct user_count *users;
static uint64_t last_age;

static struct page_copy *copy_find(struct inode *i, uint64_t off)
{
	struct page_copy *p;

	HASH_FIND(hh, i->page_copies, &off, sizeof(off), p);
	return p;
}

static void copy_free(struct inode *i, struct page_copy *p)
{
	HASH_DEL(i->page_copies, p);
	i->page_copy_count--;
	user_count_remove(&users, p->uid);
	free(p);
}

/* Returns NULL if out of memory or if the user has reached the limit. */
static struct page_copy *copy_new(struct inode *i, uint32_t uid, uint64_t off)
{
	struct page_copy *p;

	if ((i->locks && HASH_COUNT(i->page_copies) >= FILE_PAGES_MAX) ||
	    !user_count_add(&users, uid, USER_PAGES_MAX))
		return NULL;
	p = malloc(sizeof(*p));
	if (p) {
		p->off = off;
		p->uid = uid;
		HASH_ADD(hh, i->page_copies, off, sizeof(p->off), p);
		if (p->hh.tbl) {
			i->page_copy_count++;
			return p;
		}
		free(p);
	}
	user_count_remove(&users, uid);
	return NULL;
}

void page_copies_free(struct inode *i, uint64_t age)
{
	struct page_copy *p, *next;

	LOCK_SCOPE(&lock);
	HASH_ITER (hh, i->page_copies, p, next) {
		if (p->age <= age)
			copy_free(i, p);
	}
}

bool page_copies_is_shared(const struct inode *i)
{
	return i->mappable_rw && !i->writes_alone;
}

bool page_copies_take(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data, size_t len,
		      size_t size)
{
	const bool is_wanted = i->locks || page_copies_is_shared(i);

	/* The kernel holds these pages locked, so no other thread is about to copy them. */
	if (!is_wanted && !i->page_copy_count)
		return false;
	if (off % PAGE)
		return false;
	LOCK_SCOPE(&lock);
	for (size_t at = 0; at < size && (is_wanted || i->page_copies); at += PAGE) {
		const size_t there = at >= len ? 0 : len - at < PAGE ? len - at : PAGE;
		struct page_copy *p = copy_find(i, off + at);

		if (!p && is_wanted)
			p = copy_new(i, uid, off + at);
		if (!p)
			continue;
		p->age = ++last_age;
		memcpy(p->data, data + at, there);
		memset(p->data + there, 0, PAGE - there);
	}
	return is_wanted && !i->locks && HASH_COUNT(i->page_copies) > FILE_PAGES_MAX;
}

size_t page_copies_count(struct inode *i)
{
	return i->page_copy_count;
}

void page_copies_update(struct inode *i, uint64_t off, const uint8_t *data, size_t len)
{
	LOCK_SCOPE(&lock);
	for (size_t at = 0, n; i->page_copies && at < len; at += n) {
		const size_t in_page = (off + at) % PAGE;
		struct page_copy *p = copy_find(i, off + at - in_page);

		n = len - at < PAGE - in_page ? len - at : PAGE - in_page;
		if (p)
			memcpy(p->data + in_page, data + at, n);
	}
}

void page_copies_zero(struct inode *i, uint64_t off, uint64_t end)
{
	LOCK_SCOPE(&lock);
	for (struct page_copy *p = i->page_copies; p; p = p->hh.next) {
		const uint64_t from = MAX(off, p->off), to = MIN(end, p->off + PAGE);

		if (from < to)
			memset(p->data + (from - p->off), 0, to - from);
	}
}

void page_copies_forget(struct inode *i, uint64_t off, size_t len)
{
	LOCK_SCOPE(&lock);
	for (size_t at = 0; at < len; at += PAGE) {
		struct page_copy *p = copy_find(i, off + at);

		if (p)
			copy_free(i, p);
	}
}

void page_copies_each(struct inode *i,
		      void (*fn)(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data))
{
	LOCK_SCOPE(&lock);
	for (const struct page_copy *p = i->page_copies; p; p = p->hh.next)
		fn(i, p->uid, p->off, p->data);
}

uint64_t page_copies_age(void)
{
	LOCK_SCOPE(&lock);
	return last_age;
}

/* ------------------------------------------------------------------ patches */

/*
 * Returns the start of the run of units before @end that all differ from @old, or that all match it
 * if !@differ.
 */
static size_t run_begin(const uint8_t *old, const uint8_t *new, size_t unit, size_t end,
			bool differ)
{
	while (end > 0) {
		const size_t at = (end - 1) / unit * unit;

		if ((memcmp(old + at, new + at, end - at) != 0) != differ)
			break;
		end = at;
	}
	return end;
}

static void put_run(struct packer *o, size_t off, const uint8_t *data, size_t len)
{
	pack_u32(o, (uint32_t)off);
	pack_u32(o, (uint32_t)len);
	pack_raw(o, data, len);
}

/* Appends the changed runs of the page at @off to the patch, and updates the copy. */
static void put_page(struct packer *o, struct page_copy *p, size_t unit, size_t off,
		     const uint8_t *data, size_t len)
{
	for (size_t end = run_begin(p->data, data, unit, len, false), begin; end > 0;
	     end = run_begin(p->data, data, unit, begin, false)) {
		begin = run_begin(p->data, data, unit, end, true);
		put_run(o, off + begin, data + begin, end - begin);
	}
	memcpy(p->data, data, len);
}

void page_copies_patch(struct packer *o, struct inode *i, uint64_t off, const uint8_t *data,
		       size_t len)
{
	LOCK_SCOPE(&lock);
	for (size_t end = len, begin; end > 0; end = begin) {
		struct page_copy *p;

		begin = (end - 1) / PAGE * PAGE;
		p = copy_find(i, off + begin);
		if (p) {
			put_page(o, p, i->locks ? WORD : 1, begin, data + begin, end - begin);
			continue;
		}
		while (begin > 0 && !copy_find(i, off + begin - PAGE))
			begin -= PAGE;
		put_run(o, begin, data + begin, end - begin);
	}
}
