/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares binds with their sources by file handle; see mount_origins.h. */
#include "job/container/mount_origins.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"

struct mount_origins {
	char *source, *target;
	struct mount_origins *next;
};

/* Inode numbers would not do: the root of a new file system may have that of its predecessor. */
struct identity {
	unsigned int major, minor;
	union {
		struct file_handle handle;
		char room[sizeof(struct file_handle) + MAX_HANDLE_SZ];
	};
};

int mount_origins_add(struct mount_origins **list, const char *source, const char *target)
{
	struct mount_origins *o = malloc(sizeof(*o));

	if (!o)
		return -ENOMEM;
	*o = (struct mount_origins){strdup(source), target ? strdup(target) : NULL, NULL};
	if (!o->source || (target && !o->target)) {
		mount_origins_free(o);
		return -ENOMEM;
	}
	o->next = *list;
	*list = o;
	return 0;
}

bool mount_origin_is_missing(int error)
{
	return error == -ENOENT || error == -ENOTDIR || error == -EACCES || error == -ELOOP ||
	       error == -EIDRM;
}

static int identify(const char *path, struct identity *ret)
{
	_cleanup_fd_ int fd = open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_SYMLINKS);
	struct statx st;
	int mount;

	if (fd < 0)
		return fd;
	ret->handle.handle_bytes = MAX_HANDLE_SZ;
	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &st) < 0 ||
	    name_to_handle_at(fd, "", &ret->handle, &mount, AT_EMPTY_PATH | AT_HANDLE_FID) < 0)
		return -errno;
	ret->major = st.stx_dev_major;
	ret->minor = st.stx_dev_minor;
	return 0;
}

static bool is_unchanged(const struct mount_origins *o)
{
	struct identity now = {0}, bound = {0};
	const int r = identify(o->source, &now);

	if (!o->target)
		return mount_origin_is_missing(r);
	return r == 0 && identify(o->target, &bound) == 0 && now.major == bound.major &&
	       now.minor == bound.minor &&
	       memcmp(now.room, bound.room, sizeof(now.handle) + now.handle.handle_bytes) == 0;
}

bool mount_origins_are_unchanged(const struct mount_origins *list)
{
	for (const struct mount_origins *o = list; o; o = o->next)
		if (!is_unchanged(o))
			return false;
	return true;
}

void mount_origins_free(struct mount_origins *list)
{
	while (list) {
		struct mount_origins *o = list;

		list = o->next;
		free(o->source);
		free(o->target);
		free(o);
	}
}
