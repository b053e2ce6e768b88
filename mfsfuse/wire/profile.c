/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes, checks and merges profiles; see profile.h. */
#include "mfsfuse/wire/profile.h"

#include <errno.h>

#include "common/system_trees.h"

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

/* A path with control characters may hide another entry from this search, which costs one trip. */
int profile_merge(struct packer *profile, struct unpacker in)
{
	struct profile_entry e;
	int r;

	for (const uint8_t *at = in.data; (r = profile_get(&in, &e)) > 0; at = in.data)
		if (!profile->len ||
		    !memmem(profile->data, profile->len, at, (size_t)(in.data - at)))
			profile_put(profile, &e);
	return r;
}
