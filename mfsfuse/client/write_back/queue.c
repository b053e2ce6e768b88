/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Admits, saves and ends the entries of the write-back queue; see queue.h. */
#include "mfsfuse/client/write_back/queue.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/inodes/write_errors.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/transport/outbox.h"

/* A recall waits for all entries, so the link must carry them well within its deadline. */
#define WRITES_MAX (STATE_WRITES_MAX / 2)
#define WRITE_BYTES_MIN ((size_t)256 << 10)
#define WRITE_BYTES_MAX ((size_t)8 << 20)
#define QUICK_MS 200u
#define SMALL_BYTES 8192u
#define JOINED_BYTES_MAX 65536u

/* The last requests that have joined the entries of an earlier process. */
static uint64_t joined_earlier[STATE_WRITES_MAX];
static size_t joined_earlier_count;

bool queue_has_request(struct peer *p)
{
	if (!request_is_resent())
		return false;
	for (size_t i = 0; i < joined_earlier_count; i++)
		if (joined_earlier[i] == request_number())
			return true;
	LOCK_SCOPE(&p->lock);
	return call_find(p, request_number());
}

/* ------------------------------------------------------------------ what may enter */

static bool may_enter(const struct call *c)
{
	const struct write_back_queue *q = &c->peer->write_back;

	return grants_allow_early_write(&c->inode->grants, c->file->id) && q->count < WRITES_MAX &&
	       q->bytes + c->h.len <= MAX(q->write_bytes_max, WRITE_BYTES_MIN);
}

void queue_time_write(const struct call *c)
{
	size_t *max = &c->peer->write_back.write_bytes_max;

	if ((uint64_t)clock_ms() - c->start > QUICK_MS)
		*max /= 2;
	else
		*max = MIN(*max + c->size, WRITE_BYTES_MAX);
}

/* ------------------------------------------------------------------ entering */

/* Copies the call into the saved state, under a rising number. Returns false if that is full. */
static bool save(struct call *c)
{
	c->rec = state_take(STATE_WRITES);
	if (!c->rec)
		return false;
	memcpy(c->rec->frame, c->frame.bytes, c->frame.len);
	c->rec->inode = c->inode->id;
	atomic_signal_fence(memory_order_release);
	c->rec->id = xid_next();
	return true;
}

/* The table gives the order in which calls are resent. Another call keeps it from being freed. */
static void move_to_end(struct call *c)
{
	if (!c->hh.next)
		return;
	HASH_DEL(c->peer->calls, c);
	HASH_ADD(hh, c->peer->calls, h.xid, sizeof(c->h.xid), c);
}

static void count_entry(struct call *c)
{
	struct file *f = file_find(c->peer, c->h.file);

	c->peer->write_back.count++;
	c->peer->write_back.bytes += c->h.len;
	c->must_arrive = true;
	if (f) {
		f->last_early_write = c->h.xid;
		f->wrote_ms = (uint64_t)clock_ms();
	}
}

bool queue_try_enter(struct call *c)
{
	if (!may_enter(c) || !save(c))
		return false;
	move_to_end(c);
	count_entry(c);
	c->peer->write_back.early_writes++;
	own_changes_note_ordered(&c->inode->grants, &c->own);
	return true;
}

void queue_restore(struct call *c)
{
	if (c->rec->joined_len == c->h.len && joined_earlier_count < STATE_WRITES_MAX)
		joined_earlier[joined_earlier_count++] = c->rec->joined_request;
	LOCK_SCOPE(&c->peer->lock);
	count_entry(c);
}

/* ------------------------------------------------------------------ joining */

/* A cached file needs each reply, and the server knows a resent write by its number. */
static bool is_small_and_plain(const struct call *c)
{
	return c->h.len <= SMALL_BYTES && !(c->h.flags & (MFS_FLAG_MIRRORED | MFS_FLAG_RESENT));
}

bool queue_make_joinable(struct call *c)
{
	uint8_t *bytes;

	if (c->peer->write_back.count < 2 || !is_small_and_plain(c))
		return false;
	bytes = realloc(c->frame.bytes, MFS_HDR_SIZE + JOINED_BYTES_MAX);
	if (!bytes)
		return false;
	c->frame.bytes = bytes;
	c->out = packer_on(bytes + MFS_HDR_SIZE, JOINED_BYTES_MAX);
	c->out.len = c->h.len;
	return true;
}

/* A thread writes again only when it has its answer, so a crash leaves one request in doubt. */
static bool continues(const struct call *c, const struct call *entry)
{
	return c->peer->write_back.lingering == &entry->frame && c->pid == entry->pid &&
	       c->h.uid == entry->h.uid && c->h.gid == entry->h.gid &&
	       c->h.flags == entry->h.flags && c->h.a == entry->h.a + entry->h.len &&
	       entry->h.len + c->h.len <= JOINED_BYTES_MAX;
}

/* One store makes the write count: that of the length, with which the header begins. */
static void save_joined(const struct call *entry, const struct call *c)
{
	struct write_rec *rec = entry->rec;

	rec->joined_len = entry->h.len;
	atomic_signal_fence(memory_order_release);
	rec->joined_request = c->h.xid;
	memcpy(rec->frame + entry->frame.len - c->h.len, c->frame.bytes + MFS_HDR_SIZE, c->h.len);
	atomic_signal_fence(memory_order_release);
	memcpy(rec->frame, entry->frame.bytes, sizeof(entry->h.len));
}

bool queue_try_join(const struct call *c)
{
	struct write_back_queue *q = &c->peer->write_back;
	struct call *entry;

	LOCK_SCOPE(&c->peer->lock);
	entry = q->lingering ? call_find(c->peer, c->file->last_early_write) : NULL;
	if (!entry || !c->h.len || !is_small_and_plain(c) || !continues(c, entry) || !may_enter(c))
		return false;
	pack_raw(&entry->out, c->frame.bytes + MFS_HDR_SIZE, c->h.len);
	entry->h.len += c->h.len;
	entry->size += c->h.len;
	entry->frame.len += c->h.len;
	mfs_hdr_pack(&entry->h, entry->frame.bytes);
	save_joined(entry, c);
	q->bytes += c->h.len;
	q->early_writes++;
	c->file->wrote_ms = (uint64_t)clock_ms();
	return true;
}

/* ------------------------------------------------------------------ leaving */

void queue_judge(const struct call *c, const struct result *r)
{
	if (r->err || r->h->a < c->h.len)
		write_error_keep(c, r->err ? r->err : ENOSPC);
}

void queue_leave(struct call *c)
{
	struct write_back_queue *q = &c->peer->write_back;
	struct file *f = file_find(c->peer, c->h.file);

	if (f && f->last_early_write == c->h.xid)
		f->last_early_write = 0;
	state_put(STATE_WRITES, steal_ptr(c->rec));
	assert(q->count && q->bytes >= c->h.len);
	q->count--;
	q->bytes -= c->h.len;
	assert(q->lingering != &c->frame);
	peer_send_lingering(c->peer);
}
