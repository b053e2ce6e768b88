/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a restored checkpoint from giving its user access to files that the user could not open
 * now. The worker runs these checks.
 *
 * criu reopens a job's files by name, as root. During a move the source holds them open, but after
 * a checkpoint their names and inode numbers may pass to other users' files.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_RIGHTS_H
#define MOSIX_CKPT_CHECKPOINT_RIGHTS_H

#include <stdbool.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "ckpt/process/file_user.h"
#include "common/err.h"

/*
 * Refuses images with objects that a restore would touch before they can be checked: named sockets,
 * FIFOs, watches, and files that have lost the name by which the job opened them.
 */
int rights_check_images(int images, struct err *e);

/*
 * True if, for @user, @name resolves to the file @st and permits @access (R_OK, …). @init is the
 * first process of the restored job.
 */
bool rights_can_open(const struct file_user *user, pid_t init, const char *name,
		     const struct statx *st, int access);

#endif
