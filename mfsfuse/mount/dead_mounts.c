/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds dead bind mounts of the file system in /proc/self/mountinfo. See dead_mounts.h. */
#include "mfsfuse/mount/dead_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/mount_point.h"

#define MOUNTINFO_MAX (16u << 20)
#define VIEW (CONF_MFS_HOME + sizeof(CONF_MFS_MOUNT) - 1) /* what mount.mfs binds: "/.home" */

static bool is_dead(const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 && errno == ENOTCONN;
}

/* Handles a line like "36 35 0:63 /.home /mfs rw,nosuid,nodev shared:1 - fuse.mfs mosix rw,…". */
static void remount_if_dead(char *line, void (*again)(const char *target, char *options))
{
	const bool ours = strstr(line, " - fuse.mfs ");
	char *fields[6], *save = NULL;

	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
		fields[i] = strtok_r(i ? NULL : line, " ", &save);
		if (!fields[i])
			return;
	}
	if (!ours || strcmp(fields[3], VIEW) != 0)
		return;
	mount_point_unescape(fields[4]);
	if (is_dead(fields[4]) && umount2(fields[4], MNT_DETACH) == 0)
		again(fields[4], fields[5]);
}

void mount_dead_each(void (*again)(const char *target, char *options))
{
	_cleanup_free_ char *text = NULL;
	char *save = NULL;

	if (file_read_at(AT_FDCWD, "/proc/self/mountinfo", MOUNTINFO_MAX, &text, NULL) < 0)
		return;
	for (char *line = strtok_r(text, "\n", &save); line; line = strtok_r(NULL, "\n", &save))
		remount_if_dead(line, again);
}
