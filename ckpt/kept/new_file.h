/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps by which a restore writes a file and gives it a name. They return 0 or a negative
 * errno.
 */
#ifndef MOSIX_CKPT_KEPT_NEW_FILE_H
#define MOSIX_CKPT_KEPT_NEW_FILE_H

#include <limits.h>

#include "ckpt/kept/list.h"

struct kept_name {
	char s[NAME_MAX + 1];
};

struct kept_name new_file_temporary_name(uint32_t number);
/*
 * Returns the descriptor of a file without a name. NFS has no such files; there it gets a temporary
 * name, whose number is not 0 and goes to *@ret_temporary.
 */
int new_file_create(int dir, uint32_t *ret_temporary);
/* @data is NULL for a hole. */
int new_file_write_piece(const Kept__File *f, int fd, size_t i, const uint8_t *data);
/* The last three arguments are those of utimensat(2). */
int new_file_set_time(const Kept__File *f, int dir, const char *name, int flags);
/* Sets the time too. If the group or the ACL cannot be set, only the owner gets access. */
int new_file_set_rights(const Kept__File *f, int fd, mode_t more);
/* Replaces no other file. */
int new_file_link(int fd, int dir, const char *name);

#endif
