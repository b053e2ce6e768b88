/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the ranges that criu and tar must skip, and writes them to a memfd. Runs in the
 * source's worker; see hidden_pages.h.
 */
#include "ckpt/criu/hidden_pages.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/array.h"
#include "common/fd.h"

int hidden_init(struct hidden_list *h)
{
	*h = (struct hidden_list){.fd = memfd_create("hidden", MFD_CLOEXEC | MFD_ALLOW_SEALING)};
	return h->fd < 0 || flock(h->fd, LOCK_EX) < 0 ? -errno : 0;
}

int hidden_add(struct hidden_list *h, struct hidden_owner owner, uint64_t start, uint64_t end)
{
	return ARRAY_APPEND(h->list, h->size, h->count, (struct hidden_range){owner, start, end});
}

int hidden_publish(struct hidden_list *h)
{
	int r = 0;

	if (h->count) {
		qsort(h->list, h->count, sizeof(*h->list), hidden_compare);
		r = fd_write_full(h->fd, h->list, h->count * sizeof(*h->list));
	}
	if (r == 0 && (fcntl(h->fd, F_ADD_SEALS, F_SEAL_GROW) < 0 || flock(h->fd, LOCK_UN) < 0))
		r = -errno;
	return r;
}

void hidden_cancel(struct hidden_list *h)
{
	flock(h->fd, LOCK_UN);
}

void hidden_done(struct hidden_list *h)
{
	fd_close(h->fd);
	free(h->list);
}

void hidden_environment(int fd, struct hidden_environment *ret)
{
	snprintf(ret->list, sizeof(ret->list), HIDDEN_ENV "=/proc/%d/fd/%d", (int)getppid(), fd);
}
