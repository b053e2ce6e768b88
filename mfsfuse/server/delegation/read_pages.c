/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watches the files that clients read, in a queue of its own; see read_pages.h. */
#include "mfsfuse/server/delegation/read_pages.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <sys/fanotify.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/mfs/ioctl.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/delegation/object.h"

#define PAUSE_MS 5000
#define RESTLESS_RECALLS 3

struct page_reader {
	struct read_file *file;
	struct session *s;
	struct mfs_fh node;
	unsigned int opens;
	atomic_bool has_pages;
	unsigned int recalls; /* in a row, without a pause */
	int64_t recalled_ms;
	struct page_reader *prev, *next;
};

static struct read_file {
	struct object_key key;
	struct page_reader *readers;
	UT_hash_handle hh;
} *files; /* protected by deleg.lock */

static struct read_file *find_file(const struct object_key *key)
{
	struct read_file *f;

	HASH_FIND(hh, files, key, sizeof(*key), f);
	return f;
}

static void release_unread(struct read_file *f, int fd)
{
	if (f->readers)
		return;
	change_queue_unwatch(deleg.writes, FAN_MODIFY, fd);
	HASH_DEL(files, f);
	free(f);
}

static struct page_reader *find_reader(struct read_file *f, struct session *s,
				       const struct mfs_fh *node)
{
	struct page_reader *r = f->readers;

	while (r && (r->s != s || !mfs_fh_equal(&r->node, node)))
		r = r->next;
	if (!r && (r = malloc(sizeof(*r)))) {
		*r = (struct page_reader){.file = f, .s = s, .node = *node};
		DL_APPEND(f->readers, r);
	}
	return r;
}

struct page_reader *read_pages_begin(struct session *s, const struct mfs_fh *node, int fd)
{
	struct object_key key;
	struct page_reader *r;
	struct read_file *f;

	if (!deleg.is_available || object_key(fd, &key) < 0)
		return nullptr;
	credentials_raise();
	LOCK_SCOPE(&deleg.lock);
	f = find_file(&key);
	if (!f && change_queue_watch(deleg.writes, FAN_MARK_INODE, FAN_MODIFY, fd) == 0)
		HASH_ADD_NEW(files, key, key, f);
	r = f ? find_reader(f, s, node) : nullptr;
	if (r) {
		r->opens++;
		r->has_pages = true;
	} else if (f) {
		release_unread(f, fd);
	}
	return r;
}

void read_pages_note(struct page_reader *r)
{
	if (r)
		r->has_pages = true;
}

bool read_pages_are_restless(const struct page_reader *r)
{
	LOCK_SCOPE(&deleg.lock);
	return r && r->recalls >= RESTLESS_RECALLS && clock_ms() < r->recalled_ms + PAUSE_MS;
}

void read_pages_end(struct page_reader *r, int fd)
{
	if (!r)
		return;
	credentials_raise();
	LOCK_SCOPE(&deleg.lock);
	if (--r->opens)
		return;
	DL_DELETE(r->file->readers, r);
	release_unread(r->file, fd);
	free(r);
}

/* An earlier READ may still be on its way, but the kernel drops that page when it has come. */
static void recall_readers(const struct read_file *f)
{
	for (struct page_reader *r = f ? f->readers : nullptr; r; r = r->next) {
		if (!r->has_pages || !r->s->delegating ||
		    session_uses(r->s, &r->node) & MFS_USE_WRITE)
			continue;
		r->has_pages = false;
		r->recalls = clock_ms() < r->recalled_ms + PAUSE_MS ? r->recalls + 1 : 1;
		r->recalled_ms = clock_ms();
		recall_pages(r->s, &r->node);
	}
}

static void take_event(const struct change_event *e, void *unused)
{
	if (e->self.known)
		recall_readers(find_file(&e->self.key));
	for (const struct read_file *f = files; f && e->mask & FAN_Q_OVERFLOW; f = f->hh.next)
		recall_readers(f);
}

void read_pages_drain(void)
{
	change_queue_read(deleg.writes, take_event, nullptr);
}
