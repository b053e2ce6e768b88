/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The list of restored processes that get their pages late (ckpt/memory/late_pages.h). The engine
 * in the destination's guest builds it from the worker's messages. Each process takes two messages,
 * because a message carries only one file descriptor.
 */
#ifndef MOSIX_CKPT_MEMORY_LATE_LIST_H
#define MOSIX_CKPT_MEMORY_LATE_LIST_H

#include <stddef.h>
#include <stdint.h>

#include "ckpt/memory/private_memory.h"

struct late_pages;

struct late_list {
	struct late_process {
		int uffd, page_fd;
		struct ranges map;
	} *list;
	size_t count;
};

/*
 * Adds a message to the list. The first message of a process carries its userfaultfd and no data,
 * the second its page file and its map. Takes ownership of @fd. Returns 0 or a negative errno.
 */
int late_list_add_message(struct late_list *l, int fd, const uint8_t *data, size_t len);
/* Hands all processes over to @to. Returns 0 or a negative errno. */
int late_list_hand_over(struct late_list *l, struct late_pages *to);
void late_list_done(struct late_list *l);

#endif
