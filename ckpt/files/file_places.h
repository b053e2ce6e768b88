/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A place is a number for a holding (ckpt/process/snapshot.h) that stays the same after a restore.
 * A descriptor's place is its own number.
 */
#ifndef MOSIX_CKPT_FILES_FILE_PLACES_H
#define MOSIX_CKPT_FILES_FILE_PLACES_H

#include "ckpt/process/snapshot.h"

/* Like process_next() for all kinds, but yields only the first piece of a private mapping. */
bool file_places_next(struct job_process *p, struct holding **h);
uint64_t file_places_of(const struct holding *h);
uint64_t file_places_of_mapping(uint64_t start);
/* Returns NULL if the process has nothing there. */
struct holding *file_places_find(struct job_process *p, uint64_t place);
/* Compares two places by the order of file_places_next(), for bsearch(). */
int file_places_compare(const void *a, const void *b);

/* Like holding_stat(), but asks the file server if mosix-mfs has invented the attributes. */
bool file_places_stat(struct holding *h, struct statx *ret);
bool file_places_stat_path(const char *path, struct statx *ret);
/* True if @error means that the process has exited or has already released its files. */
bool file_places_is_process_gone(int error);

#endif
