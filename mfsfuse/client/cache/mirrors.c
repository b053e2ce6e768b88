/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the mirrors of new files in step with the calls about them; see mirrors.h. */
#include "mfsfuse/client/cache/mirrors.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"

#define MIRROR_MS TEST_NUMBER("mfs/mirror-ms", MFS_MIRROR_MS)
#define FILE_BYTES_MAX (1u << 20)
#define PEER_BYTES_MAX (32u << 20)

struct mirror {
	struct inode *inode;
	uint64_t generation;          /* peer->deleg_generation when it was granted */
	uint64_t until;               /* milliseconds */
	uint64_t version;             /* rises when a change begins or ends */
	unsigned int changes;         /* calls under way; `attr` is valid without any */
	const struct call *unordered; /* the one of them that a later call could overtake */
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

	if (!m->has_contents || len > FILE_BYTES_MAX || (len > before && *total > PEER_BYTES_MAX) ||
	    ARRAY_RESERVE(m->data, m->room, len) < 0) {
		drop_contents(m);
		return false;
	}
	*total += m->room - before;
	if (len > m->len)
		memset(m->data + m->len, 0, len - m->len);
	m->len = len;
	return true;
}

static void apply_write(struct mirror *m, const struct call *c)
{
	const uint64_t at = c->file && c->file->flags & O_APPEND ? m->len : c->h.a;

	if (c->h.len && resize(m, MAX(m->len, at + c->h.len)))
		memcpy(m->data + at, c->msg + MFS_HDR_SIZE, c->h.len);
}

/* ------------------------------------------------------------------ start and end */

void mirror_take(const struct call *c, const struct result *r, struct inode *i,
		 const struct mfs_attr *a)
{
	struct peer *p = i->peer;
	struct mirror *m = deleg_granted(r, i, MFS_GRANT_MIRROR) ? malloc(sizeof(*m)) : NULL;

	if (!m)
		return;
	*m = (struct mirror){.inode = i,
			     .generation = p->deleg_generation,
			     .until = c->start + MIRROR_MS,
			     .version = 1,
			     .attr = *a,
			     .has_contents = a->size == 0};
	deleg_keep(i);
	LOCK_SCOPE(&p->lock);
	i->mirror = m;
	DL_APPEND(p->mirrors.list, m);
}

void mirror_free(struct inode *i)
{
	struct mirror *m = steal_ptr(i->mirror);

	if (!m)
		return;
	drop_contents(m);
	DL_DELETE(i->peer->mirrors.list, m);
	free(m);
}

void mirrors_expire(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	while (p->mirrors.list && p->mirrors.list->until <= (uint64_t)clock_ms())
		mirror_free(p->mirrors.list->inode);
}

/* Needs the peer's lock. */
static struct mirror *valid_mirror(const struct inode *i)
{
	struct mirror *m = i->mirror;

	return m && m->generation == i->peer->deleg_generation && (uint64_t)clock_ms() < m->until
		       ? m
		       : NULL;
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
		m->changes++;
		m->version++;
		m->unordered = c;
	}
	c->mirror_version = m->version;
	if (c->h.op == MFS_OP_WRITE)
		apply_write(m, c);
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
	m->changes--;
	m->version++;
	m->attr = *a;
	if (c->h.op == MFS_OP_WRITE)
		inode_note(c->inode, a);
	else if (!m->changes) /* else it is a record, which leaves the size alone */
		(void)resize(m, a->size);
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
	if (!deleg_granted(&r, c->inode, MFS_GRANT_MIRROR) || !result_attr(c, &r, &a) ||
	    (c->h.op == MFS_OP_WRITE && r.h->a != c->h.len) || !take_result(m, c, &a)) {
		mirror_free(c->inode);
		return false;
	}
	m->until = MAX(m->until, c->start + MIRROR_MS);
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
		fuse_lowlevel_notify_inval_inode(peer_session(c->peer), c->inode->id, -1, 0);
}

/* ------------------------------------------------------------------ answers */

/* Only a reply of the server can tell the kernel to drop pages whose times prove nothing. */
double mirror_attr(struct inode *i, struct mfs_attr *ret)
{
	const uint64_t now = (uint64_t)clock_ms();
	const struct mirror *m = valid_mirror(i);

	if (!m || m->changes || (i->has_pages && inode_is_racy(i)))
		return 0.0;
	if (ret)
		*ret = m->attr;
	return (double)(m->until - now) / 1000;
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
