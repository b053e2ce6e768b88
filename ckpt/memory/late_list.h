/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Processes whose memory comes late, on their way from the worker to the guest: see
 * ckpt/memory/late_pages.h. Each takes two messages, as a message carries one descriptor.
 */
#ifndef MOSIX_CKPT_MEMORY_LATE_LIST_H
#define MOSIX_CKPT_MEMORY_LATE_LIST_H

#include <stddef.h>
#include <stdint.h>

#include "ckpt/memory/private_memory.h"

struct late_pages;

struct late_list {
	struct late_process {
		int uffd, store;
		struct ranges map;
	} *list;
	size_t count;
};

/* The first message has no data and the userfaultfd, the second one the map and the file. Takes
 * @fd. 0 or negative. */
int late_list_take(struct late_list *l, int fd, const uint8_t *data, size_t len);
/* Hands all over. 0 or negative. */
int late_list_give(struct late_list *l, struct late_pages *to);
void late_list_done(struct late_list *l);

#endif
