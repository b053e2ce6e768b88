/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes, checks and merges profiles; see profile.h. */
#include "mfsfuse/wire/profile.h"

#include <errno.h>
#include <stdio.h>

#include "common/cleanup.h"
#include "common/system_trees.h"
#include "mfsfuse/wire/name_set.h"

#define ENTRY_HEAD_BYTES 4u

static bool is_plain_path(const char *path)
{
	char name[MFS_NAME_MAX + 1];

	do {
		if (*path != '/' || mfs_parse_name(path + 1, strcspn(path + 1, "/"), name) < 0)
			return false;
		path += 1 + strlen(name);
	} while (*path);
	return true;
}

bool profile_entry_is_valid(const struct profile_entry *e)
{
	return e->kind <= PROFILE_PIECE && is_plain_path(e->path) &&
	       (e->kind == PROFILE_NAME || system_trees_around(e->path));
}

void profile_put(struct packer *profile, const struct profile_entry *e)
{
	const size_t len = strlen(e->path);

	if (profile->len + ENTRY_HEAD_BYTES + len > PROFILE_BYTES_MAX)
		return;
	pack_u8(profile, e->kind);
	pack_u8(profile, e->piece);
	mfs_put_string(profile, e->path, len);
}

int profile_get(struct unpacker *in, struct profile_entry *ret)
{
	const char *path;
	size_t len;

	if (!in->len)
		return 0;
	if (in->len > PROFILE_BYTES_MAX)
		return -EPROTO;
	ret->kind = unpack_u8(in);
	ret->piece = unpack_u8(in);
	path = mfs_get_string(in, &len);
	if (in->failed || len >= sizeof(ret->path) || memchr(path, '\0', len))
		return -EPROTO;
	memcpy(ret->path, path, len);
	ret->path[len] = '\0';
	return profile_entry_is_valid(ret) ? 1 : -EPROTO;
}

/* Returns true if the entry is new to @seen. */
static bool check_new(struct nameset *seen, const struct profile_entry *e)
{
	char key[sizeof(e->path) + 16];

	snprintf(key, sizeof(key), "%u %u%s", (unsigned int)e->kind, (unsigned int)e->piece,
		 e->path);
	if (nameset_has(seen, key))
		return false;
	nameset_add(seen, key);
	return true;
}

int profile_merge(struct packer *profile, struct unpacker in)
{
	_cleanup_(nameset_clear) struct nameset seen = {0};
	struct unpacker own = {.data = profile->data, .len = profile->len};
	struct profile_entry e;
	int r;

	while (profile_get(&own, &e) > 0)
		(void)check_new(&seen, &e);
	while ((r = profile_get(&in, &e)) > 0)
		if (check_new(&seen, &e))
			profile_put(profile, &e);
	return r;
}
