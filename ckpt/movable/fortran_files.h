/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the files that a gfortran program may fail to recognise on another node. Its runtime finds
 * an open file by the device and inode numbers. Most programs never ask, so only a process that
 * uses INQUIRE (fortran_code.h) counts, with its named regular files that it writes above
 * descriptor 2.
 *
 * These functions skip unreadable files, and may wait for a file server. Call them after
 * file_reader_become(), in a process whose time is limited.
 */
#ifndef MOSIX_CKPT_MOVABLE_FORTRAN_FILES_H
#define MOSIX_CKPT_MOVABLE_FORTRAN_FILES_H

#include "ckpt/movable/numbered_file.h"
#include "common/err.h"

#define FORTRAN_MISMATCH \
	"Fortran's INQUIRE would call the file closed, and a second OPEN would overwrite it"

/* Calls @fn for each such descriptor in @cgroup. */
int fortran_files_each(const char *cgroup, numbered_file_fn *fn, void *arg);
/* Returns true if the job has one. Then @e, which may be NULL, says why balancing leaves it. */
bool fortran_files_find(const char *cgroup, struct err *e);
bool fortran_files_is_any_open(pid_t pid);

#endif
