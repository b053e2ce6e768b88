/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows calls and their results to the rules; see cached_files.h. */
#include "mfsfuse/client/cache/cached_files.h"

#include <fcntl.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/contents.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/rules/own_changes.h"

struct cached_file {
	struct own_changes state; /* first, because inode->grants points here */
	struct inode *inode;
	struct cached_file *prev, *next; /* in peer->cached_files */
};

static struct cached_file *cached_file_of(const struct inode *i)
{
	return (struct cached_file *)i->grants.own_changes;
}

static struct contents_key key_of(struct inode *i)
{
	return (struct contents_key){.inode = i, .kind = CONTENTS_CACHED_FILE};
}

/* ------------------------------------------------------------------ start and end */

void cached_file_take(const struct call *c, const struct result *r, struct inode *i,
		      const struct mfs_attr *a)
{
	_cleanup_free_ struct cached_file *f = malloc(sizeof(*f));

	LOCK_SCOPE(&i->peer->lock);
	cached_file_end(i);
	if (!f || !own_changes_begin(&i->grants, &f->state, result_grants(c, r), a, deleg_clock()))
		return;
	deleg_keep_locked(i);
	if (f->state.has_size)
		(void)contents_put(key_of(i), "", 0, CONTENTS_KEEP_FOREVER);
	f->inode = i;
	DL_APPEND(i->peer->cached_files, f);
	f = NULL;
}

void cached_file_end(struct inode *i)
{
	struct cached_file *f = cached_file_of(i);

	if (!f)
		return;
	grants_end_cached_file(&i->grants);
	contents_remove(key_of(i));
	DL_DELETE(i->peer->cached_files, f);
	free(f);
}

void cached_files_expire(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	while (p->cached_files &&
	       !grants_hold_now(&p->cached_files->inode->grants, GRANT_CACHED_FILE, deleg_clock()))
		cached_file_end(p->cached_files->inode);
}

/* ------------------------------------------------------------------ calls */

static struct own_call describe_setattr(const struct call *c)
{
	struct mfs_setattr s;

	mfs_get_setattr(&(struct unpacker){.data = c->out.data, .len = c->h.len}, &s);
	return (struct own_call){
		.effect = OWN_CHANGE, .sets_size = s.valid & MFS_SET_SIZE, .size = s.size};
}

static struct own_call describe(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_OPEN:
		if (c->h.a & O_TRUNC)
			return (struct own_call){.effect = OWN_CHANGE, .sets_size = true};
		return (struct own_call){.effect = OWN_LOOK};
	case MFS_OP_GETATTR:
		return (struct own_call){.effect = OWN_LOOK};
	case MFS_OP_WRITE:
		return (struct own_call){.effect = OWN_CHANGE,
					 .is_write = true,
					 .is_append = c->h.flags & MFS_FLAG_APPENDS,
					 .offset = c->h.a,
					 .len = c->h.len};
	case MFS_OP_SETATTR:
		return describe_setattr(c);
	case MFS_OP_PATCH:
	case MFS_OP_FALLOCATE:
	case MFS_OP_COPY:
		return (struct own_call){.effect = OWN_UNKNOWN_CHANGE};
	default:
		return (struct own_call){.effect = OWN_NO_EFFECT};
	}
}

static void change_bytes(const struct call *c)
{
	const struct contents_key key = key_of(c->inode);

	if (!c->inode->grants.own_changes->has_size)
		contents_remove(key);
	else if (c->own.sets_size)
		contents_resize(key, c->own.size);
	else if (c->own.is_write)
		contents_write(key, c->own.offset, c->out.data, c->own.len);
}

void cached_file_call_begins(struct call *c)
{
	if (!c->inode)
		return;
	c->own = describe(c);
	if (c->own.effect == OWN_NO_EFFECT)
		return;
	LOCK_SCOPE(&c->peer->lock);
	if (!c->inode->grants.own_changes)
		return;
	if (!own_changes_note_call(&c->inode->grants, &c->own, deleg_clock())) {
		cached_file_end(c->inode);
		return;
	}
	c->h.flags |= MFS_FLAG_MIRRORED;
	if (c->own.is_write)
		c->h.a = c->own.offset;
	if (c->own.effect == OWN_CHANGE)
		change_bytes(c);
}

/* Returns false if it has ended the grant. */
static bool follow_result(struct call *c, struct result r)
{
	struct cached_file *f;
	struct mfs_attr a;
	bool is_whole;

	LOCK_SCOPE(&c->peer->lock);
	f = cached_file_of(c->inode);
	if (!f)
		return true;
	is_whole = result_attr(c, &r, &a) && (!c->own.is_write || r.h->a == c->own.len);
	if (!own_changes_note_result(&c->inode->grants, &c->own, result_grants(c, &r),
				     is_whole ? &a : NULL, deleg_clock())) {
		cached_file_end(c->inode);
		return false;
	}
	if (c->own.is_write)
		inode_note(c->inode, &a);
	DL_DELETE(c->peer->cached_files, f);
	DL_APPEND(c->peer->cached_files, f);
	return true;
}

/* Any other answer brings new attributes, or makes the kernel drop its own. */
void cached_file_call_ends(struct call *c, const struct result *r)
{
	const bool was_abandoned = !c->req && !c->rec;
	bool has_ended;

	if (!c->own.version)
		return;
	has_ended = !follow_result(c, *r);
	if ((has_ended && c->h.op == MFS_OP_OPEN) || r->err || was_abandoned)
		kernel_drop_attr(c->inode);
}

/* ------------------------------------------------------------------ answers */

bool cached_file_exists(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return i->grants.own_changes &&
	       grants_hold_now(&i->grants, GRANT_CACHED_FILE, deleg_clock());
}

uint8_t *cached_file_read(const struct call *c, size_t *ret_len)
{
	const struct grants *g = &c->inode->grants;

	LOCK_SCOPE(&c->peer->lock);
	if (!g->own_changes || !own_changes_allow_read(g, deleg_clock()))
		return NULL;
	return contents_read(key_of(c->inode), c->h.a, c->size, ret_len);
}
