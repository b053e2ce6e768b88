/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each mark in an extended attribute, which ends with the copy; see adopted_files.h. */
#include "ckpt/files/adopted_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/xattr.h>

#include "common/files/identity.h"

struct mark_name {
	char s[80];
};

static struct mark_name name_mark(const struct statx *st)
{
	struct mark_name name;

	snprintf(name.s, sizeof(name.s), "user.mosix.adopted.%" PRIx64 ".%" PRIx64 ".%" PRIx64,
		 (uint64_t)st->stx_mnt_id, (uint64_t)file_dev(st), (uint64_t)st->stx_ino);
	return name;
}

int adopted_file_mark(const char *cgroup, const struct statx *st, struct adopted_file file)
{
	const uint64_t value[] = {file.mount, file.has_name};

	return setxattr(cgroup, name_mark(st).s, value, sizeof(value), 0) < 0 ? -errno : 0;
}

struct adopted_file adopted_file_find(const char *cgroup, const struct statx *st)
{
	uint64_t value[2];

	if (!cgroup || getxattr(cgroup, name_mark(st).s, value, sizeof(value)) != sizeof(value))
		return (struct adopted_file){.mount = st->stx_mnt_id};
	return (struct adopted_file){.mount = value[0], .has_name = value[1]};
}
