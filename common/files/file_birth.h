/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells a file from an earlier one that had its inode number, at its own node and through /mfs. */
#ifndef MOSIX_COMMON_FILES_FILE_BIRTH_H
#define MOSIX_COMMON_FILES_FILE_BIRTH_H

#include <stdint.h>

/* FUSE has no birth time, so mosix-mfsd answers for this attribute, in 8 bytes. It is not listed.
 */
#define FILE_BIRTH_XATTR "user.mosix.birth"

/* These return nanoseconds, or 0 if the file system does not tell. @fd may have O_PATH. */
int64_t file_birth(int fd);
/* Does not look through /mfs. */
int64_t file_birth_here(int fd);

#endif
