/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the worker enable symbolic links again after a restore. While criu restores a job, the job's
 * mounts are "nosymfollow": the job's user could have replaced a directory with a link since the
 * dump, and criu builds the mounts as root.
 */
#ifndef MOSIX_CKPT_FILES_SYMLINKS_H
#define MOSIX_CKPT_FILES_SYMLINKS_H

#include <sys/types.h>

struct Worker__Mount;

/*
 * Enables symbolic links in the mount namespace of process @init, except on the @mounts that have
 * no_symlinks. Returns 0 or a negative errno.
 */
int symlinks_follow(pid_t init, struct Worker__Mount *const *mounts, size_t count);
/*
 * Sets those flags on the mount at @point below the working directory, and returns the same. Call
 * it inside the job's namespace, because Linux locks a noexec that a namespace inherits.
 */
int mount_restrict(const char *point, bool no_exec, bool no_symlinks);

#endif
