/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses criu's image files for the worker. A file holds two magic numbers, then entries of {u32
 * size; protobuf}, little-endian.
 */
#ifndef MOSIX_CKPT_CRIU_CRIU_IMAGE_H
#define MOSIX_CKPT_CRIU_CRIU_IMAGE_H

#include <stddef.h>
#include <stdint.h>

#define IMAGE_HEADER 8
#define IMAGE_MAGIC_COMMON 0x54564319u /* the first number; the second gives the kind */
#define IMAGE_MAGIC_CORE 0x55053847u
#define IMAGE_MAGIC_FILES 0x56303138u
#define IMAGE_MAGIC_FDINFO 0x56213732u
#define IMAGE_MAGIC_IDS 0x54432030u
#define IMAGE_MAGIC_REMAP_FPATH 0x59133954u
#define IMAGE_MAGIC_FILE_LOCKS 0x54323616u
#define IMAGE_MAGIC_MEMFD 0x48453499u
#define IMAGE_MAGIC_GHOST 0x52583605u
#define IMAGE_MAGIC_MEMORY 0x57492820u
#define IMAGE_MAGIC_PAGEMAP 0x56084025u
#define IMAGE_MAGIC_MOUNTS 0x55563928u
#define IMAGE_MAGIC_PROCESSES 0x50273030u
#define IMAGE_MAGIC_TERMINALS 0x59453036u

/* Types of the entries in files.img. */
enum {
	IMAGE_FILE_REGULAR = 1,
	IMAGE_FILE_PIPE = 2,
	IMAGE_FILE_FIFO = 3,
	IMAGE_FILE_INOTIFY = 8,
	IMAGE_FILE_FANOTIFY = 12,
};

/* Returns 0 if @img is an image of the kind @magic, or else -EBADMSG. */
int image_check(const uint8_t *img, size_t len, uint32_t magic);

/*
 * Gets the entry at *pos, which starts at IMAGE_HEADER, and advances *pos. Returns 1 with *ret
 * pointing into @img, 0 at the end, or -EBADMSG.
 */
int image_next(const uint8_t *img, size_t len, size_t *pos, const uint8_t **ret, size_t *ret_len);

#endif
