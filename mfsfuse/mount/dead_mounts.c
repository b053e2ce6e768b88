/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds dead bind mounts of the file system in /proc/self/mountinfo. See dead_mounts.h. */
#include "mfsfuse/mount/dead_mounts.h"

#include <errno.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/files/mount_point.h"
#include "common/system/mountinfo.h"

#define VIEW (&CONF_MFS_HOME[sizeof(CONF_MFS_MOUNT) - 1]) /* what mount.mfs binds: "/.home" */

static bool is_dead(const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 && errno == ENOTCONN;
}

void mount_dead_each(void (*again)(const char *target, char *options))
{
	_cleanup_free_ char *text = NULL;
	struct mountinfo m;
	int r;

	if (mountinfo_read(0, &text) < 0)
		return;
	for (char *rest = text; (r = mountinfo_next(&rest, &m)) != 0;)
		if (r > 0 && !strcmp(m.type, MOUNT_TYPE_MFS) && !strcmp(m.root, VIEW) &&
		    is_dead(m.point) && umount2(m.point, MNT_DETACH) == 0)
			again(m.point, m.mount_options);
}
