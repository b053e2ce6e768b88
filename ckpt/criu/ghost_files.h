/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prepares the restore of deleted files, which criu calls ghosts. criu creates each one as
 * NAME.cr.ID.ghost, links it to NAME, opens it and removes both names. It does all that with the
 * rights of the job's user (ckpt/preload/user_paths.h).
 *
 * So a copy always belongs to the user, and if the user cannot create files where the original was,
 * it goes to GHOST_FILES_ELSEWHERE followed by the original path. The usual case is a library that
 * an upgrade has replaced. A deleted file of home's /dev/shm goes there too, where it is local and
 * its name is nobody else's. For mosix-init, see ckpt/files/former_init.h.
 */
#ifndef MOSIX_CKPT_CRIU_GHOST_FILES_H
#define MOSIX_CKPT_CRIU_GHOST_FILES_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/job_tree.h"
#include "common/err.h"

#define GHOST_FILES_ELSEWHERE "/.deleted" /* in the job's own /dev/shm */

struct ghost_files;

/* True if the images may hold a deleted file. */
bool ghost_files_may_exist(int images);
/*
 * Makes the job get a deleted file in GHOST_FILES_ELSEWHERE wherever it had @path. That file has
 * the bytes of the image @contents, which is removed. Each call needs another @number. Returns 0 or
 * a negative errno.
 */
int ghost_files_substitute(int images, const char *path, const char *contents, uint32_t number);
/*
 * Adapts the images of deleted files; call it when the job's /dev/shm is unpacked. Returns 0, or a
 * negative errno with a message in @e: -EISDIR if the job uses a deleted directory.
 */
int ghost_files_prepare(struct ghost_files **ret, int images, const struct job_tree *tree,
			struct err *e);
struct ghost_files *ghost_files_free(struct ghost_files *g);

/*
 * Returns the temporary paths that criu will use, as the job sees them, each NUL-terminated;
 * *ret_len is 0 if there are none. A killed criu leaves these files behind
 * (ckpt/criu/leftover_files.h).
 */
const char *ghost_files_paths(const struct ghost_files *g, size_t *ret_len);
/* Returns the one at which criu will create the file that had this identity, or NULL. */
const char *ghost_files_path_of(const struct ghost_files *g, dev_t dev, uint64_t inode);
/* Returns a sentence for the user if a copy has got another name or owner, or NULL. */
const char *ghost_files_warning(const struct ghost_files *g);
/*
 * True if a deleted file had this device and inode number (common/files/identity.h) at the source.
 * A @dev of 0 matches any device.
 */
bool ghost_files_has(const struct ghost_files *g, dev_t dev, uint64_t inode);

#endif
