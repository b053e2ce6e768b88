/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shows criu a lent file (common/files/lent_file.h) as the pipe that it has replaced. Only the
 * library for a dump has these functions.
 */
#ifndef MOSIX_CKPT_PRELOAD_DUMP_HIDE_LENT_H
#define MOSIX_CKPT_PRELOAD_DUMP_HIDE_LENT_H

#include <sys/stat.h>

/*
 * Precedes fstat(). If @fd writes a lent file, makes both it and @ret those of a pipe, and returns
 * 1. Otherwise it returns 0, or -1 with errno set.
 */
__attribute__((weak)) int hide_lent(int fd, struct stat *ret);
/* Takes the result of an open. Replaces the fdinfo of that file: its offset, flags and locks. */
__attribute__((weak)) int hide_lent_info(int fd, const char *path);

#endif
