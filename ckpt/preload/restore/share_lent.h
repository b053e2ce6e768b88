/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu opens an inherited pipe anew, and sets the saved flags on it. But where a lent file
 * (common/files/lent_file.h) takes the pipe's place, the job must share the deputy's open file, as
 * it is. Only the library for a restore has this function.
 */
#ifndef MOSIX_CKPT_PRELOAD_RESTORE_SHARE_LENT_H
#define MOSIX_CKPT_PRELOAD_RESTORE_SHARE_LENT_H

/* Precedes an open. If that would reopen a lent file, sets *@ret_fd to its result instead. */
__attribute__((weak)) bool share_lent(int dir, const char *path, int flags, int *ret_fd);

#endif
