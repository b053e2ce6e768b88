/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares real paths with the job's own mounts; see private_folders.h. */
#include "cli/run/command/private_folders.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/config/settings.h"
#include "common/files/mount_point.h"
#include "common/files/own_shm.h"
#include "job/init/init.h"

/* Resolves the longest beginning of @path that exists. */
static bool resolve_existing(const char *path, char ret[PATH_MAX])
{
	char copy[PATH_MAX], *rest = copy;

	snprintf(copy, sizeof(copy), "%s", path);
	for (; !realpath(rest, ret); rest = dirname(rest))
		if (!strcmp(rest, ".") || !strcmp(rest, "/"))
			return false;
	return true;
}

int private_folders_refuse(const char *path, struct err *e)
{
	const char *folder;
	char real[PATH_MAX];

	if (!path || access(INIT_STATE_FILE, F_OK) < 0 || !resolve_existing(path, real))
		return 0;
	if (path_is_within(real, CONF_SCRATCH_IN_JOB))
		folder = CONF_SCRATCH_IN_JOB;
	else
		folder = access(OWN_SHM_IN_FAMILY, F_OK) == 0 ? OWN_SHM_IN_FAMILY : OWN_SHM_USUAL;
	if (!path_is_within(real, folder))
		return 0;
	return err_set(e, -EINVAL,
		       "a new job cannot use %.200s: it lies in the %s that only this job has; use "
		       "a directory of its home",
		       path, folder);
}
