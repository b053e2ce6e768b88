/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements pieces.h. Nothing here needs to survive a restart. */
#include "mfsfuse/client/cache/pieces.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/rules/grants.h"
#include "mfsfuse/client/transport/peers.h"

#define KEEP_MS 20000
#define PIECES_MAX 16384u
#define BYTES_MAX (128u << 20)

struct piece_key {
	struct inode *inode; /* a counted reference */
	uint64_t version, kind, index;
};

struct piece {
	struct piece_key key;
	int64_t until_ms;
	size_t len;
	UT_hash_handle hh;
	uint8_t bytes[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next two */
static struct piece *pieces;                             /* oldest first */
static size_t total_bytes;

uint64_t pieces_version(struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return grants_public_version(&i->grants);
}

/* Returns the length of the hashes of @span bytes. */
static uint64_t length_of(uint64_t span)
{
	return howmany(span, MFS_HASH_BLOCK) * MFS_HASH_SIZE;
}

/* Needs the lock. */
static const struct piece *find_piece(const struct piece_key *key)
{
	struct piece *p = NULL;

	HASH_FIND(hh, pieces, key, sizeof(*key), p);
	return p;
}

static bool has_piece(const struct piece_key *key)
{
	LOCK_SCOPE(&lock);
	return find_piece(key);
}

/* Needs the lock. */
static bool has_room(size_t len)
{
	return HASH_COUNT(pieces) < PIECES_MAX && total_bytes + len <= BYTES_MAX;
}

static bool insert_piece(struct piece *p)
{
	LOCK_SCOPE(&lock);
	if (find_piece(&p->key) || !has_room(p->len))
		return false;
	HASH_ADD(hh, pieces, key, sizeof(p->key), p);
	if (p->hh.tbl)
		total_bytes += p->len;
	return p->hh.tbl;
}

static void free_piece(struct piece *p)
{
	inode_put(p->key.inode);
	free(p);
}

/* Takes the oldest piece out of the table, if it has expired or there is no room for @len bytes. */
static struct piece *take_old_piece(size_t len)
{
	struct piece *p;

	LOCK_SCOPE(&lock);
	p = pieces;
	if (!p || (clock_ms() < p->until_ms && has_room(len)))
		return NULL;
	HASH_DEL(pieces, p);
	total_bytes -= p->len;
	return p;
}

static void add_piece(const struct piece_key *key, const void *bytes, size_t len)
{
	struct piece *p = malloc(sizeof(*p) + len);

	if (!p)
		return;
	*p = (struct piece){.key = *key, .until_ms = clock_ms() + KEEP_MS, .len = len};
	memcpy(p->bytes, bytes, len);
	inode_ref(key->inode);
	for (struct piece *old; (old = take_old_piece(len));)
		free_piece(old);
	if (!insert_piece(p))
		free_piece(p);
}

void pieces_mark(struct inode *i, enum piece_kind kind)
{
	add_piece(&(struct piece_key){i, pieces_version(i), kind, 0}, "", 0);
}

bool pieces_has_mark(struct inode *i, enum piece_kind kind)
{
	return has_piece(&(struct piece_key){i, pieces_version(i), kind, 0});
}

struct call *pieces_call(struct file *reader, uint64_t offset)
{
	struct call *c = call_new(NULL, MFS_OP_HASHES, reader->inode, 0);

	if (!c)
		return NULL;
	call_set_file(c, reader);
	c->h.a = offset - offset % MFS_HASH_SPAN;
	c->piece_version = pieces_version(c->inode);
	return c;
}

bool pieces_take(const struct call *c, const struct result *r)
{
	const struct piece_key key = {c->inode, c->piece_version, PIECE_HASHES,
				      c->h.a / MFS_HASH_SPAN};
	struct mfs_attr a;

	if (r->err || deleg_attr(c->inode, &a) <= 0 || !key.version ||
	    key.version != pieces_version(c->inode) || c->h.a >= a.size ||
	    r->in.len != length_of(MIN(a.size - c->h.a, MFS_HASH_SPAN)))
		return false;
	add_piece(&key, r->in.data, r->in.len);
	return has_piece(&key);
}

size_t pieces_copy(struct inode *i, uint64_t offset, size_t len, uint8_t *ret)
{
	const uint64_t whole = length_of(MFS_HASH_SPAN);
	struct piece_key key = {i, pieces_version(i), PIECE_HASHES, offset / whole};
	size_t done = 0;

	LOCK_SCOPE(&lock);
	for (size_t at = offset % whole; done < len; at = 0, key.index++) {
		const struct piece *p = find_piece(&key);
		const size_t n = p && at < p->len ? MIN(p->len - at, len - done) : 0;

		if (!n)
			break;
		memcpy(ret + done, p->bytes + at, n);
		done += n;
	}
	return done;
}

void pieces_expire(void)
{
	size_t freed = 0;
	struct piece *p;

	while ((p = take_old_piece(0))) {
		freed += p->len;
		free_piece(p);
	}
	if (freed >= MFS_DATA_MAX)
		malloc_trim(0);
}
