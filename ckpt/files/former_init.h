/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a checkpoint outlive an upgrade. Each job has mosix-init as its process 1, which runs as
 * root, so a checkpoint does not keep it like the user's programs. An upgrade therefore keeps a
 * copy of the mosix-init that it replaces, as mosix-init.BUILD-ID.SIZE (debian/mosix.preinst), and
 * a restore runs that copy. The size counts because strip(1) keeps the build ID.
 */
#ifndef MOSIX_CKPT_FILES_FORMER_INIT_H
#define MOSIX_CKPT_FILES_FORMER_INIT_H

#include <stdbool.h>

#include "ckpt/process/job_tree.h"

/*
 * Makes the images in the directory @images name the copy of their mosix-init, if @tree has one.
 * criu still checks its size and build ID. Returns 0 or a negative errno.
 */
int former_init_use(int images, const struct job_tree *tree);
/* True if the path @name in the job is that of such a copy. */
bool is_former_init(const char *name);
/*
 * If mosix-init was deleted before the dump, criu has made a copy as @user, in the job's own tmpfs
 * @shm (ckpt/criu/ghost_files.h). This gives the copy to root; call it before the job runs. Returns
 * 0, -EPERM if the user might still change it, or another negative errno.
 */
int former_init_protect(pid_t init, uid_t user, const char *shm);

#endif
