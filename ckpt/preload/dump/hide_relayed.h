/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Shows criu a relayed file (ckpt/process/relayed_name.h) as the pipe that it has replaced. So the
 * images hold only pipes, and the destination decides what takes their place.
 */
#ifndef MOSIX_CKPT_PRELOAD_DUMP_HIDE_RELAYED_H
#define MOSIX_CKPT_PRELOAD_DUMP_HIDE_RELAYED_H

#include <sys/stat.h>

/* Takes the result of fstat(). If @fd is a relayed file, makes both it and @st those of a pipe.
 * Only the library for a dump has this function. */
__attribute__((weak)) int hide_relayed(int fd, struct stat *st);
/* Does that to any @fd, and gives the pipe the inode @number. Returns 0, or -1 with errno set. */
int hide_as_pipe(int fd, ino_t number, struct stat *st);

#endif
