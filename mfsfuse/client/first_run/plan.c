/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements plan.h. During a wave, only the result of an item's lookup changes that item. */
#include "mfsfuse/client/first_run/plan.h"

#include <errno.h>
#include <sys/param.h>

#include "common/fd.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/first_run/duplicates.h"
#include "mfsfuse/client/first_run/pieces.h"
#include "mfsfuse/client/ops/operations.h"
#include "mfsfuse/client/sealed/opening.h"
#include "mfsfuse/client/sealed/readers.h"
#include "mfsfuse/wire/profile.h"

#define ITEMS_MAX 4096u
#define WAVE_BYTES (8u << 20)  /* a recall may have to wait behind these */
#define PLAN_BYTES (96u << 20) /* that home reads, to send or to hash them */

enum step {
	STEP_NAME,
	STEP_INODE, /* a directory's attributes, a link's target, or a file's OPEN */
	STEP_CONTENTS,
	STEP_END,
};

struct item {
	struct item *parent, *children, *sibling;
	char *path;
	struct inode *inode; /* a counted reference, or NULL */
	enum step step;
	bool is_read;
	uint8_t pieces[PROFILE_PIECES / NBBY]; /* a bit for each that is still to be fetched */
};

struct plan {
	uint64_t bytes, wave_bytes;
	unsigned int count;
	struct item items[ITEMS_MAX]; /* first the "/" of the ordinary and of the sealed mount */
};

/* ------------------------------------------------------------------ the tree */

static void add_root(struct plan *p, struct peer *peer)
{
	struct inode *root = inode_of_peer(peer);

	if (root)
		inode_forget(root->id, 1);
	p->items[p->count++] = (struct item){.inode = root, .step = STEP_INODE};
}

/* Finds or adds the item for the first @len bytes of @path. Returns NULL if there is no room. */
static struct item *get_child(struct plan *p, struct item *parent, const char *path, size_t len)
{
	struct item *it;
	char *copy;

	for (it = parent->children; it; it = it->sibling)
		if (strncmp(it->path, path, len) == 0 && !it->path[len])
			return it;
	copy = p->count < ITEMS_MAX ? strndup(path, len) : NULL;
	if (!copy)
		return NULL;
	it = &p->items[p->count++];
	*it = (struct item){.parent = parent, .sibling = parent->children, .path = copy};
	parent->children = it;
	return it;
}

static void add_entry(struct plan *p, const struct profile_entry *e)
{
	struct item *it = &p->items[e->kind != PROFILE_NAME];

	for (size_t len = 0; it && e->path[len];) {
		len += 1 + strcspn(e->path + len + 1, "/");
		it = get_child(p, it, e->path, len);
	}
	if (it && e->kind == PROFILE_PIECE) {
		it->is_read = true;
		it->pieces[e->piece / NBBY] |= (uint8_t)(1u << e->piece % NBBY);
	}
}

struct plan *plan_new(struct peer *home, struct unpacker profile)
{
	struct plan *p = profile.len ? calloc(1, sizeof(*p)) : NULL;
	struct profile_entry e;

	if (!p)
		return NULL;
	add_root(p, peer_find(home->number));
	add_root(p, home);
	while (profile_get(&profile, &e) > 0)
		add_entry(p, &e);
	return p;
}

void plan_free(struct plan *p)
{
	for (unsigned int n = 0; p && n < p->count; n++) {
		struct item *it = &p->items[n];

		if (it->inode)
			pieces_mark(it->inode, PIECE_INODE);
		inode_put(it->inode);
		free(it->path);
	}
	free(p);
}

/* ------------------------------------------------------------------ requests */

static void add_call(struct wave *w, struct call *c)
{
	if (c)
		w->calls[w->count++] = c;
}

static void ask_name(const struct plan *p, struct item *it, struct wave *w)
{
	const char *name = strrchr(it->path, '/') + 1;
	struct inode *dir = it->parent->inode;
	struct call *c;

	it->step = STEP_INODE;
	if (name_cache_has(dir, name))
		it->inode = inode_at(dir->id, name);
	/* Another user may have found it where ours cannot look. */
	if (it->inode && !deleg_may_reach(it->inode))
		inode_put(steal_ptr(it->inode));
	c = it->inode ? NULL : call_new_named(NULL, MFS_OP_LOOKUP, dir, name, MFS_NAME_MAX);
	if (!c)
		return;
	pack_raw(&c->out, name, strlen(name));
	c->off = (uint64_t)(it - p->items);
	add_call(w, c);
}

/* A file with pages is left to the program's own open(), which waits until stale ones are gone. */
static void ask_inode(struct item *it, struct wave *w)
{
	struct inode *i = it->inode;
	const uint32_t mode = inode_attr(i).mode;

	it->step = S_ISREG(mode) && it->is_read && !i->has_pages ? STEP_CONTENTS : STEP_END;
	if (deleg_holds(i))
		return;
	if (S_ISDIR(mode) && i->fh.kind != MFS_FH_EMPTY)
		add_call(w, call_new(NULL, MFS_OP_GETATTR, i, 0));
	else if (lacks_link_target(i))
		add_call(w, call_new(NULL, MFS_OP_READLINK, i, 0));
	else if (it->step == STEP_CONTENTS)
		add_call(w, opening_call(NULL, i));
}

static bool has_duplicate(const struct item *it, uint64_t size)
{
	_cleanup_fd_ int fd = size > MFS_FIRST_BYTES_MAX ? duplicate_open(it->path, size) : -1;

	return fd >= 0;
}

/* Clears the bits for @span bytes at @offset. Returns true if one was set. */
static bool take_pieces(struct item *it, uint64_t offset, uint64_t span)
{
	bool is_wanted = false;

	for (uint64_t n = offset / MFS_DATA_MAX; n < (offset + span) / MFS_DATA_MAX; n++) {
		const uint8_t bit = it->pieces[n / NBBY] & (uint8_t)(1u << n % NBBY);

		it->pieces[n / NBBY] ^= bit;
		is_wanted |= bit;
	}
	return is_wanted;
}

static struct call *piece_call(struct inode *i, enum piece_kind kind, uint64_t offset)
{
	_cleanup_pin_ struct file *reader = reader_get(i);

	return reader ? pieces_call(reader, kind, offset) : NULL;
}

static void ask_contents(struct plan *p, struct item *it, struct wave *w)
{
	const uint64_t size = pieces_version(it->inode) ? inode_attr(it->inode).size : 0;
	const uint64_t end = MIN(size, (uint64_t)PROFILE_PIECES * MFS_DATA_MAX);
	const enum piece_kind kind = has_duplicate(it, size) ? PIECE_HASHES : PIECE_DATA;
	const uint64_t span = pieces_span(kind);

	for (uint64_t at = 0; at < end && p->bytes < PLAN_BYTES; at += span) {
		if (w->count == WAVE_CALLS_MAX || p->wave_bytes >= WAVE_BYTES)
			return;
		if (!take_pieces(it, at, span))
			continue;
		add_call(w, piece_call(it->inode, kind, at));
		p->bytes += MIN(span, size - at);
		if (kind == PIECE_DATA)
			p->wave_bytes += MIN(span, size - at);
	}
	it->step = STEP_END;
}

void plan_next_wave(struct plan *p, struct wave *ret)
{
	ret->count = 0;
	p->wave_bytes = 0;
	for (unsigned int n = 0; n < p->count && ret->count < WAVE_CALLS_MAX; n++) {
		const unsigned int before = ret->count;
		struct item *it = &p->items[n];

		if (it->step == STEP_NAME && it->parent->inode && inode_is_dir(it->parent->inode))
			ask_name(p, it, ret);
		if (it->step == STEP_INODE && it->inode)
			ask_inode(it, ret);
		if (it->step == STEP_CONTENTS && ret->count == before)
			ask_contents(p, it, ret);
	}
}

/* ------------------------------------------------------------------ results */

/* Leaves the attributes of a known inode alone, because the kernel gets no answer about it. */
static struct inode *take_inode(const struct call *c, struct result *r)
{
	struct mfs_attr a;
	struct inode *i;

	if (!result_attr(c, r, &a) || !(S_ISDIR(a.mode) || S_ISREG(a.mode) || S_ISLNK(a.mode)))
		return NULL;
	i = inode_find(c->peer, &a.fh);
	if (i) {
		/* The denials of the directories above it count (denied_names.h). */
		inode_note_place(i, c->inode->id, c->name);
		return i;
	}
	i = inode_learn(c->peer, &a, c->inode->id, c->name, NULL);
	if (!i)
		return NULL;
	inode_forget(i->id, 1);
	i->rec->finder = c->h.uid + 1;
	(void)deleg_attr_seconds(c, r, i, &a);
	return i;
}

static void take_name(struct item *it, const struct call *c, struct result *r)
{
	it->inode = take_inode(c, r);
	if ((it->inode || r->err == ENOENT) && deleg_granted(r, c->inode, MFS_GRANT_NAME) &&
	    !name_cache_has(c->inode, c->name))
		(void)deleg_take_name(c, r, it->inode ? it->inode->id : 0, false);
}

static void take_directory(const struct call *c, struct result *r)
{
	struct mfs_attr a;

	if (!result_attr(c, r, &a))
		return;
	inode_note(c->inode, &a);
	(void)deleg_attr_seconds(c, r, c->inode, &a);
}

void plan_take(struct plan *p, struct call *c, struct result *r)
{
	if (c->h.op == MFS_OP_LOOKUP)
		take_name(&p->items[c->off], c, r);
	else if (c->h.op == MFS_OP_GETATTR)
		take_directory(c, r);
	else if (c->h.op == MFS_OP_READLINK)
		done_readlink(c, r);
	else if (c->h.op == MFS_OP_OPEN)
		opening_done(c, r);
	else
		(void)pieces_take(c, r);
}
