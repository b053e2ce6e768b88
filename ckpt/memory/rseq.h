/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preserves each thread's struct rseq, where the kernel records the thread's current CPU, while the
 * destination's worker fills in the job's memory. criu registers these areas before the pages are
 * copied in. The source's stale values must not overwrite them, because newer kernels write only
 * the fields that change.
 */
#ifndef MOSIX_CKPT_MEMORY_RSEQ_H
#define MOSIX_CKPT_MEMORY_RSEQ_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define RSEQ_MAX 64u /* bytes preserved per thread */

struct rseq_area {
	pid_t inner_tid; /* thread id in the job's pid namespace */
	pid_t tid;       /* thread id on this node; 0 if not found */
	uint64_t address;
	uint32_t size;
	uint8_t bytes[RSEQ_MAX];
};

struct rseq_areas {
	struct rseq_area *list;
	size_t count, size;
};

/* Adds the rseq areas that the image core-NUMBER.img names. Returns 0, -EBADMSG or -ENOMEM. */
int rseq_find(struct rseq_areas *p, const char *name, const uint8_t *img, size_t len);
/*
 * Call rseq_save() before the restored processes in @cgroup get their memory, and rseq_put_back()
 * afterwards. Both return 0 or a negative errno.
 */
int rseq_save(struct rseq_areas *p, const char *cgroup);
int rseq_put_back(const struct rseq_areas *p);

#endif
