/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The worker's part in giving a parked job its own files, whatever has become of their names.
 * mosix-store adds the answer of the job's holder (ckpt/checkpoint/holder.h) to criu's images. In
 * that list, a file in the state KEPT_SAME has the name File.new_path if it has one. Any other file
 * is out of the holder's reach, and File.remark says why.
 */
#ifndef MOSIX_CKPT_KEPT_RENAMED_H
#define MOSIX_CKPT_KEPT_RENAMED_H

#include "ckpt/files/open_files.h"
#include "ckpt/kept/list.h"
#include "ckpt/process/job_tree.h"

#define RENAMED_IMAGE "renamed.img"

/*
 * At the parking: fails with a message unless @list has each file of home that criu's images name.
 * Others can rename or remove one between criu's look and ours, and no holder would find it.
 */
int renamed_check_list(int images, const Kept__List *list, const struct open_files_job *job,
		       struct err *e);

/* True if the job is to get @f, which may be NULL, under another name. */
bool renamed_has_new_name(const Kept__File *f);
/*
 * Reads the list and gives the files their new names in criu's images, after kept_outcome_take().
 * Leaves *@ret alone if there is no list. Returns 0 or a negative errno.
 */
int renamed_take(int images, Kept__List **ret);
/* True if the holder has this file under this new name. @list and @path may be NULL. */
bool renamed_is_approved(const Kept__List *list, const char *path, uint64_t inode);
/* Takes the names of the stand-ins away, once the job holds them. @list may be NULL. */
void renamed_remove_stand_ins(const Kept__List *list, const struct job_tree *tree);

#endif
