/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a restore on another node know which unix sockets are in use at home. There, a connect()
 * through /mfs cannot tell them from the names that dead processes have left. So home's mosixd
 * sends a key for each socket of the user with the order to restore.
 */
#ifndef MOSIX_CKPT_STATE_BOUND_NAMES_H
#define MOSIX_CKPT_STATE_BOUND_NAMES_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define BOUND_NAMES_MAX 1024

/* Device numbers differ by node, so a key has the last part of @path and the file's @inode. */
uint64_t bound_names_key(const char *path, uint64_t inode);
/*
 * Gets the keys of the sockets at which @uid waits for clients here, and returns their number.
 * BOUND_NAMES_MAX means that the list may be incomplete.
 */
size_t bound_names_list(uid_t uid, uint64_t ret[BOUND_NAMES_MAX]);

#endif
