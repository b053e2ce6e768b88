/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The places in which a process holds files: descriptors, mappings, working directory, root
 * directory and executable. A place is a number that stays the same after a restore. These
 * functions reach each file through /proc, by identity, and use the attributes in the cache.
 */
#ifndef MOSIX_CKPT_STATE_FILE_PLACES_H
#define MOSIX_CKPT_STATE_FILE_PLACES_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

struct file_places;

enum place_mapping { PLACE_MAPS_NOTHING, PLACE_MAPS_PRIVATELY, PLACE_MAPS_SHARED };

struct place_name {
	char s[PATH_MAX];
};

/* Returns 0 or a negative errno. */
int file_places_open(struct file_places **ret, pid_t pid);
void file_places_freep(struct file_places **p);

/* Calls @fn for each place until it returns non-zero, and returns that value or a negative errno.
 */
int file_places_each(const struct file_places *p, int (*fn)(void *arg, uint64_t place), void *arg);
uint64_t file_places_of_mapping(uint64_t start);
/* Compares two places by the order of file_places_each(), for bsearch(). */
int file_places_compare(const void *a, const void *b);
/* Gets the cached attributes of the file, with its mount. Returns 0 or a negative errno. */
int file_places_stat(const struct file_places *p, uint64_t place, struct statx *ret);
/* Does the same for any path. */
int file_places_stat_at(int dir, const char *path, struct statx *ret);
/* Returns the access that the place gives: R_OK and W_OK, or 0 for a directory link or O_PATH. */
int file_places_access(const struct file_places *p, uint64_t place);
/* The executable counts as a private mapping. */
enum place_mapping file_places_mapping(const struct file_places *p, uint64_t place);
bool file_places_is_executable(uint64_t place);
/* True if the descriptor @place has O_APPEND. */
bool file_places_is_appending(const struct file_places *p, uint64_t place);
/* True if @error means that the process has exited or has already released its files. */
bool file_places_is_process_gone(int error);
/* Returns the file's name as /proc shows it, or words that can stand for it in a sentence. */
struct place_name file_places_name(const struct file_places *p, uint64_t place);

#endif
