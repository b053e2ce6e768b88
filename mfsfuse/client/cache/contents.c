/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the items of contents.h in one table. Nothing here needs to survive a restart. */
#include "mfsfuse/client/cache/contents.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"

#define BYTES_MAX TEST_NUMBER("mfs/contents-bytes", 64u << 20)

struct contents_item {
	struct contents_key key;
	int64_t until_ms;
	uint8_t *bytes;
	size_t len, room;
	struct contents_item *prev, *next; /* in inode->contents */
	UT_hash_handle hh;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects all items, and the rest */
static struct contents_item *items;                      /* oldest first */
static size_t total_bytes;

static void free_item(struct contents_item *it)
{
	assert(items && it->key.inode->contents);
	HASH_DEL(items, it);
	DL_DELETE(it->key.inode->contents, it);
	total_bytes -= sizeof(*it) + it->room;
	free(it->bytes);
	free(it);
}

/* Returns NULL also for an item that has expired, and frees it. */
static struct contents_item *find_item(struct contents_key key)
{
	struct contents_item *it = NULL;

	HASH_FIND(hh, items, &key, sizeof(key), it);
	if (!it || clock_ms() <= it->until_ms)
		return it;
	free_item(it);
	return NULL;
}

static void keep_to_budget(const struct contents_item *spared)
{
	const size_t bytes_max = BYTES_MAX;
	struct contents_item *it, *next;

	HASH_ITER (hh, items, it, next) {
		if (total_bytes <= bytes_max)
			break;
		if (it != spared)
			free_item(it);
	}
}

/* Frees the item if it returns false. */
static bool resize_item(struct contents_item *it, size_t len)
{
	const size_t before = it->room;

	if (ARRAY_RESERVE(it->bytes, it->room, len) < 0) {
		free_item(it);
		return false;
	}
	total_bytes += it->room - before;
	if (len > it->len)
		memset(it->bytes + it->len, 0, len - it->len);
	it->len = len;
	keep_to_budget(it);
	return true;
}

bool contents_put(struct contents_key key, const void *data, size_t len, int64_t keep_ms)
{
	struct contents_item *it;

	LOCK_SCOPE(&lock);
	it = find_item(key);
	if (it)
		free_item(it);
	HASH_ADD_NEW(items, key, key, it);
	if (!it)
		return false;
	it->until_ms = clock_ms() + keep_ms;
	DL_APPEND(key.inode->contents, it);
	total_bytes += sizeof(*it);
	if (!resize_item(it, len))
		return false;
	if (len)
		memcpy(it->bytes, data, len);
	return true;
}

void contents_write(struct contents_key key, uint64_t offset, const void *data, size_t len)
{
	struct contents_item *it;

	LOCK_SCOPE(&lock);
	it = find_item(key);
	if (it && len && resize_item(it, MAX(it->len, offset + len)))
		memcpy(it->bytes + offset, data, len);
}

void contents_resize(struct contents_key key, size_t len)
{
	struct contents_item *it;

	LOCK_SCOPE(&lock);
	it = find_item(key);
	if (it)
		(void)resize_item(it, len);
}

uint8_t *contents_read(struct contents_key key, uint64_t offset, size_t size, size_t *ret_len)
{
	const struct contents_item *it;
	uint8_t *copy;
	size_t len;

	LOCK_SCOPE(&lock);
	it = find_item(key);
	if (!it)
		return NULL;
	len = offset < it->len ? MIN(it->len - offset, size) : 0;
	copy = malloc(len + 1);
	if (!copy)
		return NULL;
	if (len)
		memcpy(copy, it->bytes + offset, len);
	*ret_len = len;
	return copy;
}

void contents_remove(struct contents_key key)
{
	struct contents_item *it;

	LOCK_SCOPE(&lock);
	it = find_item(key);
	if (it)
		free_item(it);
}

void contents_drop(struct inode *i)
{
	LOCK_SCOPE(&lock);
	while (i->contents)
		free_item(i->contents);
}

void contents_expire(void)
{
	const int64_t now_ms = clock_ms();
	struct contents_item *it, *next;

	LOCK_SCOPE(&lock);
	HASH_ITER (hh, items, it, next) {
		if (now_ms > it->until_ms)
			free_item(it);
	}
}
