/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The directory in which the worker keeps criu's image files: a tmpfs that is mounted nowhere and
 * disappears when its last descriptor is closed. Also decides how much memory images may take, and
 * which file names count as images.
 */
#ifndef MOSIX_CKPT_CRIU_IMAGE_DIRECTORY_H
#define MOSIX_CKPT_CRIU_IMAGE_DIRECTORY_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define IMAGE_NAME_MAX 48
#define IMAGES_LOG "criu.log"
#define IMAGES_NO_MEMORY "The destination does not have enough memory for the job."
/* The contents of /dev/shm (ckpt/files/dev_shm.h) travel among criu's images. */
#define SHM_IMAGE "shm.tar"
#define SHM_LINKS_IMAGE "shm-links.tar"

/*
 * Creates the directory. Returns a descriptor for the *at() calls, or a negative errno. @size is
 * the limit in bytes; 0 = no limit.
 */
int images_open(uint64_t size);
/*
 * Returns how many bytes images may take on this node, or in the container that the node runs in.
 * Using more would make the kernel's OOM killer attack jobs.
 */
uint64_t images_memory_budget(void);
/* The same for a saved job, which has no source at which it could stay: all that is left. */
uint64_t images_memory_limit(void);
/* Returns how many bytes the files in the directory take. */
uint64_t images_used(int dir);
/* True if @name is one of the files that make up a dump. Logs and statistics are not. */
bool images_is_image_name(const char *name);
/*
 * Reads a whole file of at most @max bytes. The caller frees *ret. Returns 0 or a negative errno.
 */
int images_read(int dir, const char *name, size_t max, uint8_t **ret, size_t *ret_len);
int images_write(int dir, const char *name, const uint8_t *data, size_t len);

/* Calls @fn for each image in the directory until it returns non-zero, and returns that value. */
int images_each(int dir, int (*fn)(void *arg, const char *name), void *arg);
/*
 * Returns -ENOTSUP, with a message in @e, if criu has written a file that is neither a known image
 * nor a log. The job would arrive without the state in it.
 */
int images_check_known(int dir, struct err *e);

#endif
