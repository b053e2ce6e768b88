/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the pages that criu has saved itself, and will restore before it forks. */
#ifndef MOSIX_CKPT_MEMORY_SAVED_PAGES_H
#define MOSIX_CKPT_MEMORY_SAVED_PAGES_H

#include <stdint.h>

#include "ckpt/memory/private_memory.h"

/* Replaces @ret by those of the job's process @pid, sorted. Returns 0 or a negative errno. */
int saved_pages_find(int images, uint32_t pid, struct ranges *ret);

#endif
