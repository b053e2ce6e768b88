/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies a file without filling its holes. */
#ifndef MOSIX_COMMON_FILES_SPARSE_COPY_H
#define MOSIX_COMMON_FILES_SPARSE_COPY_H

#include <sys/stat.h>

/*
 * Gives the empty file @to the size and times in @st, and the bytes of @from unless that is
 * negative. Returns 0 when the file system has stored them, or a negative errno.
 */
int sparse_copy(int from, const struct stat *st, int to);
/* Leaves out the bytes before @start. */
int sparse_copy_part(int from, const struct stat *st, int to, off_t start);

#endif
