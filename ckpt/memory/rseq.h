/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Where the kernel writes for each thread on which CPU it runs (struct rseq). criu registers these
 * places before a process has its memory back, and what the threads had there at the source must
 * not stay: newer kernels write only what changes.
 */
#ifndef MOSIX_CKPT_MEMORY_RSEQ_H
#define MOSIX_CKPT_MEMORY_RSEQ_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define RSEQ_MAX 64u /* bytes of one that are kept */

struct rseq_place {
	pid_t number; /* of the thread in the job's pid namespace */
	pid_t tid;    /* here; 0: not found */
	uint64_t address;
	uint32_t size;
	uint8_t bytes[RSEQ_MAX];
};

struct rseq_places {
	struct rseq_place *list;
	size_t count, size;
};

/* Adds those of an image core-NUMBER.img. 0, -EBADMSG, -ENOMEM. */
int rseq_find(struct rseq_places *p, const char *name, const uint8_t *img, size_t len);
/* Before and after the restored processes in @cgroup are given their memory. 0 or negative. */
int rseq_save(struct rseq_places *p, const char *cgroup);
int rseq_put_back(const struct rseq_places *p);

#endif
