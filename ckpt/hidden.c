/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the hidden ranges, and writes them to a file in memory. */
#include "ckpt/hidden.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "ckpt/spawn.h"
#include "common/fd.h"

#define HIDDEN_LIBRARY "mosix-criu-dump.so"

int hidden_init(struct hidden_list *h)
{
	*h = (struct hidden_list){.fd = memfd_create("hidden", MFD_CLOEXEC)};
	return h->fd < 0 ? -errno : 0;
}

int hidden_add(struct hidden_list *h, struct hidden_owner owner, uint64_t start, uint64_t end)
{
	if (h->count == h->size) {
		const size_t size = h->size ? h->size * 2 : 64;
		struct hidden *list = reallocarray(h->list, size, sizeof(*list));

		if (!list)
			return -ENOMEM;
		h->list = list;
		h->size = size;
	}
	h->list[h->count++] = (struct hidden){owner, start, end};
	return 0;
}

int hidden_publish(struct hidden_list *h)
{
	if (!h->count)
		return 0;
	qsort(h->list, h->count, sizeof(*h->list), hidden_compare);
	return fd_write_full(h->fd, h->list, h->count * sizeof(*h->list));
}

void hidden_done(struct hidden_list *h)
{
	fd_close(h->fd);
	free(h->list);
}

void hidden_environment(int fd, struct hidden_environment *ret)
{
	snprintf(ret->preload, sizeof(ret->preload), "LD_PRELOAD=%s/" HIDDEN_LIBRARY, spawn_dir());
	snprintf(ret->list, sizeof(ret->list), HIDDEN_ENV "=/proc/%d/fd/%d", (int)getppid(), fd);
}
