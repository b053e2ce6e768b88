/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the mirrors of new files in step with the calls about them; see mirrors.h. */
#include "mfsfuse/client/cache/mirrors.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <utlist.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/rules/grants.h"
#include "mfsfuse/client/rules/stamps.h"
#include "mfsfuse/client/transport/peers.h"

#define PEER_BYTES_MAX (32u << 20)

struct mirror {
	struct inode *inode;
	uint64_t version;                   /* rises when a change begins or ends */
	unsigned int changes;               /* calls under way; `attr` is valid without any */
	const struct call *unordered;       /* the one of them that a later call could overtake */
	unsigned int appends, mode_changes; /* those of them of these kinds */
	uint64_t owner;                     /* the job with MFS_GRANT_SOLE, or 0 */
	bool is_on_exec_mount;
	struct mfs_attr attr;
	bool has_contents;
	uint8_t *data;
	size_t len, room;
	struct mirror *prev, *next;
};

/* A call has one of these effects on c->inode. The server recalls the mirror for other changes. */
enum effect { NO_EFFECT, LOOKS, CHANGES, UNKNOWN_CHANGE };

static enum effect effect_of(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_OPEN:
		return c->h.a & O_TRUNC ? CHANGES : LOOKS;
	case MFS_OP_GETATTR:
		return LOOKS;
	case MFS_OP_WRITE:
	case MFS_OP_SETATTR:
		return CHANGES;
	case MFS_OP_PATCH:
	case MFS_OP_FALLOCATE:
	case MFS_OP_COPY:
		return UNKNOWN_CHANGE;
	default:
		return NO_EFFECT;
	}
}

/* ------------------------------------------------------------------ contents */

static void drop_contents(struct mirror *m)
{
	m->inode->peer->mirrors.bytes -= m->room;
	free(steal_ptr(m->data));
	m->len = m->room = 0;
	m->has_contents = false;
}

/* Returns false if the mirror has no contents afterwards. */
static bool resize(struct mirror *m, uint64_t len)
{
	size_t *total = &m->inode->peer->mirrors.bytes;
	const size_t before = m->room;

	if (!m->has_contents || len > MFS_MIRROR_BYTES ||
	    (len > before && *total > PEER_BYTES_MAX) || ARRAY_RESERVE(m->data, m->room, len) < 0) {
		drop_contents(m);
		return false;
	}
	*total += m->room - before;
	if (len > m->len)
		memset(m->data + m->len, 0, len - m->len);
	m->len = len;
	return true;
}

/* Returns what a change sets besides data. */
static struct mfs_setattr settings_of(const struct call *c)
{
	struct mfs_setattr s = {.valid = c->h.op == MFS_OP_OPEN ? MFS_SET_SIZE : 0};

	if (c->h.op == MFS_OP_SETATTR)
		mfs_get_setattr(&(struct unpacker){.data = c->out.data, .len = c->h.len}, &s);
	return s;
}

static void apply_change(struct mirror *m, struct call *c)
{
	const struct mfs_setattr s = settings_of(c);

	/* A restarted server looks there to see whether the append has run. */
	if (c->is_append && m->has_contents)
		c->h.a = m->len;
	if (s.valid & MFS_SET_SIZE)
		(void)resize(m, s.size);
	if (c->h.op == MFS_OP_WRITE && c->h.len && resize(m, MAX(m->len, c->h.a + c->h.len)))
		memcpy(m->data + c->h.a, c->out.data, c->h.len);
}

/* Counts a change that begins (1) or ends (-1). */
static void count_change(struct mirror *m, const struct call *c, int step)
{
	m->version++;
	m->changes += (unsigned int)step;
	if (c->is_append)
		m->appends += (unsigned int)step;
	if (settings_of(c).valid & MFS_SET_MODE)
		m->mode_changes += (unsigned int)step;
}

/* ------------------------------------------------------------------ start and end */

void mirror_take(const struct call *c, const struct result *r, struct inode *i,
		 const struct mfs_attr *a)
{
	struct peer *p = i->peer;
	const struct grant_reply reply = result_grants(c, r);
	struct mirror *m = malloc(sizeof(*m));

	LOCK_SCOPE(&p->lock);
	if (!m || !grants_take_cached_file(&i->grants, reply, deleg_clock())) {
		free(m);
		return;
	}
	*m = (struct mirror){.inode = i,
			     .version = 1,
			     .owner = r->h->b & MFS_GRANT_SOLE ? c->file->job : 0,
			     .is_on_exec_mount = r->h->b & MFS_GRANT_EXEC,
			     .attr = *a,
			     .has_contents = a->size == 0};
	deleg_keep_locked(i);
	i->mirror = m;
	i->grants.cached_file = (void *)m;
	DL_APPEND(p->mirrors.list, m);
}

void mirror_free(struct inode *i)
{
	struct mirror *m = steal_ptr(i->mirror);

	if (!m)
		return;
	i->grants.cached_file = NULL;
	i->grants.held[GRANT_CACHED_FILE].term = 0;
	drop_contents(m);
	DL_DELETE(i->peer->mirrors.list, m);
	free(m);
}

void mirrors_expire(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	while (p->mirrors.list && p->mirrors.list->inode->grants.held[GRANT_CACHED_FILE].until_ms <=
					  (uint64_t)clock_ms())
		mirror_free(p->mirrors.list->inode);
}

/* Needs the peer's lock. */
static struct mirror *valid_mirror(const struct inode *i)
{
	return grants_hold_now(&i->grants, GRANT_CACHED_FILE, deleg_clock()) ? i->mirror : NULL;
}

/* ------------------------------------------------------------------ calls */

void mirror_call_begins(struct call *c)
{
	const enum effect effect = c->inode ? effect_of(c) : NO_EFFECT;
	struct mirror *m;

	if (effect == NO_EFFECT)
		return;
	LOCK_SCOPE(&c->peer->lock);
	m = valid_mirror(c->inode);
	c->mirror_version = m ? m->version : 0;
	if (!m || effect == UNKNOWN_CHANGE || (effect == CHANGES && m->unordered)) {
		mirror_free(c->inode);
		return;
	}
	c->h.flags |= MFS_FLAG_MIRRORED;
	if (effect == CHANGES) {
		c->is_append = c->h.flags & MFS_FLAG_APPENDS;
		count_change(m, c, 1);
		m->unordered = c;
		apply_change(m, c);
	}
	c->mirror_version = m->version;
}

void mirror_write_is_ordered(struct call *c)
{
	struct mirror *m = c->inode->mirror;

	if (m && m->unordered == c)
		m->unordered = NULL;
}

/* Returns false if @a shows a change that is not ours, whose recall is still on its way. */
static bool take_result(struct mirror *m, struct call *c, const struct mfs_attr *a)
{
	if (effect_of(c) == LOOKS)
		return m->changes || m->version != c->mirror_version ||
		       stamp_is_same_version(stamp_of(a), stamp_of(&m->attr));
	mirror_write_is_ordered(c);
	count_change(m, c, -1);
	m->attr = *a;
	if (c->h.op == MFS_OP_WRITE)
		inode_note(c->inode, a);
	return m->changes || !m->has_contents || m->len == a->size;
}

/* Returns false if it has ended the mirror. */
static bool follow_call(struct call *c, struct result r)
{
	struct mirror *m;
	struct mfs_attr a;

	LOCK_SCOPE(&c->peer->lock);
	m = c->inode->mirror;
	if (!m)
		return true;
	if (!grants_take_cached_file(&c->inode->grants, result_grants(c, &r), deleg_clock()) ||
	    !result_attr(c, &r, &a) || (c->h.op == MFS_OP_WRITE && r.h->a != c->h.len) ||
	    !take_result(m, c, &a)) {
		mirror_free(c->inode);
		return false;
	}
	if (!(r.h->b & MFS_GRANT_SOLE))
		m->owner = 0;
	DL_DELETE(c->peer->mirrors.list, m);
	DL_APPEND(c->peer->mirrors.list, m);
	return true;
}

/* Any other answer brings new attributes, or makes the kernel drop its own. */
void mirror_call_ends(struct call *c, const struct result *r)
{
	const bool was_abandoned = !c->req && !c->rec;

	if (c->mirror_version &&
	    ((!follow_call(c, *r) && c->h.op == MFS_OP_OPEN) || r->err || was_abandoned))
		kernel_drop_attr(c->inode);
}

/* ------------------------------------------------------------------ answers */

/* Only a reply of the server can tell the kernel to drop pages whose times prove nothing. */
double mirror_attr(struct inode *i, struct mfs_attr *ret)
{
	/* A reader of an own file has no lease, so its GETATTR must renew the mirror in time. */
	const uint64_t soon = (uint64_t)clock_ms() + deleg_clock().brief_ms / 4;
	const uint64_t until = i->grants.held[GRANT_CACHED_FILE].until_ms;
	const struct mirror *m = valid_mirror(i);

	if (!m || soon >= until || m->changes || (i->has_pages && inode_is_racy(i)))
		return 0.0;
	if (ret)
		*ret = m->attr;
	return (double)(until - soon) / 1000;
}

bool mirror_exists(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return valid_mirror(i);
}

/* Returns a copy of what the READ @c gets, or NULL. */
static uint8_t *copy_range(const struct call *c, size_t *ret_len)
{
	const struct mirror *m;
	uint8_t *copy;

	LOCK_SCOPE(&c->peer->lock);
	m = valid_mirror(c->inode);
	if (!m || !m->has_contents || m->unordered)
		return NULL;
	*ret_len = c->h.a < m->len ? MIN(m->len - c->h.a, c->size) : 0;
	copy = malloc(*ret_len + 1);
	if (copy && *ret_len)
		memcpy(copy, m->data + c->h.a, *ret_len);
	return copy;
}

bool mirror_read(const struct call *c,
		 void (*answer)(const struct call *c, const uint8_t *data, size_t len))
{
	size_t len = 0;
	_cleanup_free_ uint8_t *copy = copy_range(c, &len);

	if (copy)
		answer(c, copy, len);
	return copy;
}

/* ------------------------------------------------------------------ own files */

bool mirror_is_own(const struct inode *i, uint64_t job, uint64_t *ret_size)
{
	const struct mirror *m = valid_mirror(i);

	if (!m || !job || m->owner != job || !m->has_contents)
		return false;
	if (ret_size)
		*ret_size = m->len;
	return true;
}

void mirror_disown(struct inode *i)
{
	if (i->mirror)
		i->mirror->owner = 0;
}

bool mirror_allows_access(const struct inode *i, uint32_t uid, int mask)
{
	const struct mirror *m = valid_mirror(i);

	return m && m->owner && m->attr.uid == uid && !m->mode_changes &&
	       (m->is_on_exec_mount || !(mask & X_OK)) && ((int)(m->attr.mode >> 6) & mask) == mask;
}

bool mirror_allows_open(const struct inode *i, uint64_t job, int flags)
{
	const int mode = flags & O_ACCMODE;
	const int mask = (mode == O_WRONLY ? 0 : R_OK) | (mode == O_RDONLY ? 0 : W_OK) |
			 (flags & FMODE_EXEC ? X_OK : 0);

	return mirror_is_own(i, job, NULL) && (mask & W_OK || !(flags & O_TRUNC)) &&
	       mirror_allows_access(i, i->mirror->attr.uid, mask);
}

/*
 * A restarted server gets the records under way again, and must come to the same result. It could
 * not change a removed file, and would repeat an append whose bytes have been overwritten.
 */
bool mirror_allows_record(const struct call *c, uint64_t job)
{
	const struct inode *i = c->h.op == MFS_OP_REMOVE ? c->inode2 : c->inode;
	const struct mirror *m = i->mirror;

	if (!mirror_is_own(i, job, NULL) || m->attr.uid != c->h.uid)
		return false;
	if (c->h.op == MFS_OP_REMOVE)
		return !m->changes;
	return m->unordered == c && (c->is_append || !m->appends);
}
