/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu opens files by name, and Linux cannot give a deleted file a name again. So a parked job gets
 * a stand-in for each file that has lost its name: a further link if the file still has another
 * name, or else a copy, or an empty directory. A stand-in has a hidden name until the job holds it.
 */
#ifndef MOSIX_CKPT_KEPT_STAND_IN_H
#define MOSIX_CKPT_KEPT_STAND_IN_H

#include <limits.h>

#include "ckpt/kept/list.h"

/*
 * Makes a stand-in for @f, which is open as @fd and last had the name @name. It lies in the nearest
 * directory above that name which can take it, or else in /var/tmp or /tmp. The caller has the
 * rights of the job's user. Returns 0 with the path in @ret, or a negative errno.
 */
int stand_in_make(int root, const Kept__File *f, int fd, const char *name, char ret[PATH_MAX]);
/* True if the last part of @path is one that stand_in_make() gives. */
bool stand_in_has_name(const char *path);
/* Removes the stand-in @name from @dir. Returns 0 or a negative errno. */
int stand_in_remove(int dir, const char *name);

#endif
