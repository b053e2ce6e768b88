/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The index of inodes by directory and name. See inode_places.h. */
#include "mfsfuse/client/inodes/inode_places.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mfsfuse/client/base/saved_state.h"

static struct inode *by_place;

static size_t place_size(const char *name)
{
	return sizeof(struct place) + strlen(name);
}

struct place *place_new(uint64_t parent, const char *name)
{
	struct place *p = calloc(1, place_size(name) + 1);

	if (p) {
		p->parent = parent;
		strcpy(p->name, name);
	}
	return p;
}

struct inode *place_find(const struct place *place)
{
	struct inode *i = NULL;

	HASH_FIND(by_place, by_place, place, place_size(place->name), i);
	return i;
}

void place_remove(struct inode *i)
{
	if (i->by_place.tbl)
		HASH_DELETE(by_place, by_place, i);
	i->by_place.tbl = NULL;
}

/* Replaces the inode that was previously found at this place. */
static void place_add(struct inode *i)
{
	struct inode *old = place_find(i->place);

	if (old)
		place_remove(old);
	HASH_ADD_KEYPTR(by_place, by_place, i->place, place_size(i->place->name), i);
}

void place_set(struct inode *i, uint64_t parent, const char *name)
{
	struct place *place;

	if (!name ||
	    (i->by_place.tbl && i->place->parent == parent && strcmp(i->place->name, name) == 0))
		return;
	place = place_new(parent, name);
	if (!place)
		return;
	place_remove(i);
	free(i->place);
	i->place = place;
	place_add(i);
	i->rec->parent = parent;
	if (strlen(name) <= STATE_NAME_MAX)
		strcpy(i->rec->name, place->name); /* name may be the record's own */
	else
		i->rec->name[0] = '\0';
}

/* The record's name begins with a NUL, and the attributes follow. */
static_assert(1 + MFS_ATTR_SIZE <= STATE_NAME_MAX, "the attributes fit in place of the name");

void place_end(struct inode *i)
{
	struct packer out = packer_on((uint8_t *)i->rec->name + 1, MFS_ATTR_SIZE);

	place_remove(i);
	i->rec->name[0] = '\0';
	mfs_put_attr(&out, &i->attr);
}

/*
 * The kernel may have reached a file or directory by a name that is out of date. It then needs
 * ESTALE to look the name up again, so these count as deleted only once their name is known to be
 * gone. Without a ctime, the attributes were lost with an earlier process.
 */
bool place_is_deleted(const struct inode *i)
{
	if (!i->attr.ctime)
		return false;
	if (!S_ISREG(i->attr.mode) && !S_ISDIR(i->attr.mode))
		return true;
	return i->fh.kind == MFS_FH_HANDLE && !i->by_place.tbl;
}

void place_restore(struct inode *i)
{
	struct inode_rec *rec = i->rec;
	struct unpacker in = {.data = (const uint8_t *)rec->name + 1, .len = MFS_ATTR_SIZE};
	struct mfs_attr a;

	rec->name[STATE_NAME_MAX] = '\0';
	if (*rec->name) {
		place_set(i, rec->parent, rec->name);
		return;
	}
	mfs_get_attr(&in, &a);
	if (!in.failed && a.ino == rec->ino && a.mode == rec->mode)
		i->attr = a;
}
