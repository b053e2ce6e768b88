/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shows criu each carried file (ckpt/process/carried_file.h) as an empty memfd. Only the library
 * for a dump has these functions.
 */
#ifndef MOSIX_CKPT_PRELOAD_DUMP_HIDE_CARRIED_H
#define MOSIX_CKPT_PRELOAD_DUMP_HIDE_CARRIED_H

#include <sys/stat.h>

/* Takes the result of fstat(). If @fd is a carried file, makes both it and @st those of a memfd. */
__attribute__((weak)) int hide_carried(int fd, struct stat *st);
/* Takes the result of an open. Replaces the fdinfo of that file, whose locks the deputy keeps. */
__attribute__((weak)) int hide_carried_info(int fd, const char *path);

#endif
