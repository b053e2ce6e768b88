/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds SQLite in the program and the libraries of a process, whatever their names. */
#ifndef MOSIX_CKPT_MOVABLE_SQLITE_CODE_H
#define MOSIX_CKPT_MOVABLE_SQLITE_CODE_H

#include "ckpt/process/snapshot.h"

/*
 * False if the process contains no SQLite that would open a database with these @flags. Call it
 * after file_reader_become().
 */
bool sqlite_code_may_have_opened(struct job_process *p, int flags);

#endif
