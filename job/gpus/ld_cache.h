/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and extends /etc/ld.so.cache, in which the dynamic linker looks up libraries. The format is
 * that of glibc 2.32 and later (sysdeps/generic/dl-cache.h). The file may be hostile.
 */
#ifndef MOSIX_JOB_GPUS_LD_CACHE_H
#define MOSIX_JOB_GPUS_LD_CACHE_H

#include <stddef.h>
#include <stdint.h>

#define LD_CACHE_FILE "/etc/ld.so.cache"
#define LD_CACHE_BYTES_MAX (16u << 20)

/* Borrows the file's bytes. */
struct ld_cache {
	const char *data;
	size_t size;
	uint32_t count;
};

struct ld_library {
	const char *name, *path;
};

/* A NUL must follow the @size bytes, as after file_read_at(). Returns 0 or -EBADMSG. */
int ld_cache_parse(const char *data, size_t size, struct ld_cache *ret);
/* Gets entry @index. Returns false unless that is for all CPUs of x86-64. */
bool ld_cache_get(const struct ld_cache *c, uint32_t index, struct ld_library *ret);
/*
 * Makes a file in which the libraries @added replace those of the same names. They must have the
 * order of a cache. The caller frees *@ret. Returns 0 or -ENOMEM.
 */
int ld_cache_extend(const struct ld_cache *c, const struct ld_library *added, size_t count,
		    char **ret, size_t *ret_size);

#endif
