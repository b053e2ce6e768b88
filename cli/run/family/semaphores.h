/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The named semaphores that this deputy keeps for its child (ckpt/process/far_semaphore.h). */
#ifndef MOSIX_CLI_RUN_FAMILY_SEMAPHORES_H
#define MOSIX_CLI_RUN_FAMILY_SEMAPHORES_H

#include <semaphore.h>
#include <stdint.h>

#include "ckpt/process/far_semaphore.h"

struct semaphore {
	uint64_t key;
	sem_t *real;         /* NULL: the entry is free */
	uint64_t late_posts; /* they wait for output … */
	uint64_t streams;    /* … on these, by link_output_bit() */
};

/* Adds the semaphore in the file @fd, which the child has at @address. Returns 0 or -errno. */
int semaphores_adopt(uint64_t address, int fd);
/* Returns the key, or a negative errno. @name comes from the child, and may lack its NUL. */
int semaphores_open(const char name[FAR_NAME_BYTES]);
/* Returns NULL if there is none. */
struct semaphore *semaphores_find(uint64_t key);
/* Makes the late posts that wait for none of the streams in @behind. */
void semaphores_post(uint64_t behind);

#endif
