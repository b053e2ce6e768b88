/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recalls what a change of the mount table has made wrong: the names of its mount points, and all
 * that lies on a mount that has gone or has other flags.
 *
 * A name is recalled in every directory that has granted it. The right directory would have to be
 * looked up, and a file system on the way may hang.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <utlist.h>

#include "common/fd.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/object.h"

/* Both are protected by deleg.lock. Each poll() consumes the news of its descriptor. */
static int mountinfo = -1;
static struct mount_names names;

static bool is_on_steady_mount(const struct mfs_fh *fh)
{
	return fh->kind == MFS_FH_ROOT || mounts_is_steady(fh->mount);
}

static void check_hold(struct hold *h)
{
	if (!is_on_steady_mount(&h->fh) || (h->o->dir && names.is_partial))
		recall_all(h, NULL);
	for (size_t i = 0; h->o->dir && i < names.count; i++)
		recall_name(h, names.list[i]);
}

/* A file system loses its marks with its last mount. */
static bool keeps_mark(const struct object *o)
{
	return o->dir ? is_on_steady_mount(&o->fh) : o->mount == mounts_detached_id(o->fh.mount);
}

void mount_changes_check(void)
{
	struct object *o, *next;
	struct hold *h;

	if (!fd_poll(mountinfo, POLLPRI, 0))
		return;
	mounts_reload(&names);
	HASH_ITER (hh, deleg.objects, o, next) {
		DL_FOREACH (o->holds, h)
			check_hold(h);
		if (!o->marked || keeps_mark(o))
			continue;
		object_recall(o, NULL);
		o->marked = false;
		object_release_unused(o);
	}
}

int mount_changes_start(void)
{
	mountinfo = openat(server.proc, "mountinfo", O_RDONLY | O_CLOEXEC);
	if (mountinfo < 0)
		return -errno;
	mounts_reload(&names);
	return 0;
}
