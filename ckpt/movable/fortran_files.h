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
#include "ckpt/process/snapshot.h"

#define FORTRAN_MISMATCH \
	"Fortran's INQUIRE would call the file closed, and a second OPEN would overwrite it"

/* Calls @fn for each such descriptor in @s. */
int fortran_files_each(struct snapshot *s, numbered_file_fn *fn, void *arg);
/* Returns the first one, or NULL. */
struct holding *fortran_files_find(struct snapshot *s);

#endif
