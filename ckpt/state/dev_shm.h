/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves the contents of the job's /dev/shm, in the worker. The mount is external to criu, which
 * would run tar and gzip for each tmpfs, even an empty one; that takes longer than the rest of a
 * small job's move.
 */
#ifndef MOSIX_CKPT_STATE_DEV_SHM_H
#define MOSIX_CKPT_STATE_DEV_SHM_H

#include <sys/types.h>

#include "common/err.h"

#define SHM_IMAGE "shm.tar"
#define SHM_LINKS_IMAGE "shm-links.tar"

/*
 * Starts packing the contents of @dir into the image directory, without the pages that the file
 * @hidden lists (ckpt/memory/hidden_pages.h). Returns the pid to pass to shm_pack_wait(), which
 * waits for it; 0 if @dir is empty; or a negative errno.
 */
pid_t shm_pack(const char *dir, int images, int hidden, struct err *e);
int shm_pack_wait(pid_t pid, struct err *e);
/*
 * Saves the links that the dump has made in @dir, together with their files. criu makes them for
 * open files that have lost their first name, such as semaphores.
 */
int shm_pack_links(const char *dir, int images, int hidden, struct err *e);

/* Unpacks the saved files, if there are any, into @dir at the destination. */
int shm_unpack(const char *dir, int images, struct err *e);

#endif
