/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A part whose scratch folder covers /tmp has home's under another name. */
#ifndef MOSIX_JOB_SCRATCH_HOME_TMP_H
#define MOSIX_JOB_SCRATCH_HOME_TMP_H

#include <stdio.h>
#include <unistd.h>

#include "common/config/settings.h"
#include "common/files/mount_point.h"

#define HOME_TMP_ROOT CONF_RUN "/home"

/* Returns the name under which such a part reaches home's absolute @path, or NULL. Free it. */
static inline char *home_tmp_path(const char *path)
{
	char *name;

	return path_is_within(path, "/tmp") && access(HOME_TMP_ROOT "/tmp", F_OK) == 0 &&
			       asprintf(&name, HOME_TMP_ROOT "%s", path) >= 0
		       ? name
		       : nullptr;
}

#endif
