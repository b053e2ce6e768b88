/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the daemon's delegated cgroup subtree and creates its groups at start-up (cgroups.h). */
#include "daemon/base/cgroups.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/log.h"
#include "common/system/cgroup.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_cgroup.h"

#define OWN_GROUP "/main"

static int make_group(const struct mosixd *d, const char *name, struct err *e)
{
	char path[CGROUP_PATH_MAX + 16];
	int r;

	snprintf(path, sizeof(path), "%s/%s", d->cgroup, name);
	/* Recreate an empty group: if it was ever killed, cgroup_fork() into it would fail. */
	(void)rmdir(path);
	r = cgroup_create(path);
	return r < 0 && r != -EEXIST ? err_sys(e, r, "Cannot make the control group %s", path) : 0;
}

void cgroups_hide_from_oomd(const char *path)
{
	(void)setxattr(path, "user.oomd_omit", "1", 1, 0);
}

static void strip_suffix(char *path, const char *end)
{
	size_t len = strlen(path), n = strlen(end);

	if (len >= n && strcmp(path + len - n, end) == 0)
		path[len - n] = '\0';
}

int cgroups_init(struct mosixd *d, struct err *e)
{
	char path[CGROUP_PATH_MAX + 16], name[CGROUP_PATH_MAX];
	struct err limits;
	int r;

	r = cgroup_self(d->cgroup, sizeof(d->cgroup));
	if (r == 0)
		r = cgroup_name_of(getpid(), name, sizeof(name));
	if (r < 0)
		return err_sys(e, r,
			       "Cannot find my control group; MOSIX needs control groups v2 at "
			       "/sys/fs/cgroup");
	strip_suffix(d->cgroup, OWN_GROUP);
	strip_suffix(name, OWN_GROUP);
	strip_suffix(name, "/");
	r = make_group(d, "main", e);
	if (r == 0)
		r = make_group(d, "guests", e);
	if (r == 0)
		r = jobs_cgroup_init(d->cgroup, name, e);
	if (r < 0)
		return r;
	cgroups_hide_from_oomd(cgroup_below(d->cgroup, "main").s);
	cgroups_hide_from_oomd(cgroup_below(d->cgroup, "guests").s);
	snprintf(path, sizeof(path), "%s" OWN_GROUP, d->cgroup);
	r = cgroup_enter(path, 0);
	if (r < 0)
		return err_sys(e, r, "Cannot enter the control group %s", path);
	/* The limits may have changed while no daemon ran. The jobs need a daemon in any case. */
	if (user_cgroups_update(d, &limits) < 0)
		log_err("%s", limits.text);
	return 0;
}
