/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a restored job the mosix-init with which it started. That is its process 1 and runs as
 * root, so the user must never be able to change it.
 *
 * A checkpoint holds its bytes among the kept files, in authenticated records. If the installed
 * file differs, the job gets them as a deleted file, which former_init_protect() gives to root.
 *
 * Checkpoints of releases up to 0.9.1 lack the bytes. For them, an upgrade keeps the mosix-init
 * that it replaces as mosix-init.BUILD-ID.SIZE (debian/mosix.preinst). The size counts because
 * strip(1) keeps the build ID.
 */
#ifndef MOSIX_CKPT_FILES_FORMER_INIT_H
#define MOSIX_CKPT_FILES_FORMER_INIT_H

#include "ckpt/process/job_tree.h"

/*
 * Makes the images in the directory @images name the copy of their mosix-init, if @tree has one.
 * criu still checks its size and build ID. Returns 0 or a negative errno.
 */
int former_init_use(int images, const struct job_tree *tree);
/* True if the path @name in the job is that of such a copy. */
bool is_former_init(const char *name);
/*
 * If the job gets mosix-init as a deleted file, criu has made that as @user, in the job's own tmpfs
 * @shm (ckpt/criu/ghost_files.h). This gives the copy to root; call it before the job runs. Returns
 * 0, -EPERM if the user might still change it, or another negative errno.
 */
int former_init_protect(pid_t init, uid_t user, const char *shm);

#endif
