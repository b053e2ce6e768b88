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

/* systemd-oomd chooses among the innermost groups, which ManagedOOMPreference does not reach. */
static void hide_from_oomd(const struct mosixd *d, const char *name)
{
	char path[CGROUP_PATH_MAX + 16];

	snprintf(path, sizeof(path), "%s/%s", d->cgroup, name);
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
	char path[CGROUP_PATH_MAX + 16];
	struct err limits;
	int r;

	r = cgroup_self(d->cgroup, sizeof(d->cgroup));
	if (r == 0)
		r = cgroup_name_of(getpid(), d->cgroup_name, sizeof(d->cgroup_name));
	if (r < 0)
		return err_sys(e, r,
			       "Cannot find my control group; MOSIX needs control groups v2 at "
			       "/sys/fs/cgroup");
	strip_suffix(d->cgroup, OWN_GROUP);
	strip_suffix(d->cgroup_name, OWN_GROUP);
	strip_suffix(d->cgroup_name, "/");
	r = make_group(d, "main", e);
	if (r == 0)
		r = make_group(d, "guests", e);
	if (r == 0)
		r = make_group(d, "jobs", e);
	if (r < 0)
		return r;
	hide_from_oomd(d, "main");
	hide_from_oomd(d, "guests");
	snprintf(path, sizeof(path), "%s" OWN_GROUP, d->cgroup);
	r = cgroup_enter(path, 0);
	if (r < 0)
		return err_sys(e, r, "Cannot enter the control group %s", path);
	/* The limits may have changed while no daemon ran. The jobs need a daemon in any case. */
	if (user_cgroups_update(d, &limits) < 0)
		log_err("%s", limits.text);
	return 0;
}
