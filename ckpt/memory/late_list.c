/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the worker's messages about processes with late pages; see late_list.h. Only the last
 * entry of the list can be incomplete.
 */
#include "ckpt/memory/late_list.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "ckpt/memory/late_pages.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"

int late_list_add_message(struct late_list *l, int fd, const uint8_t *data, size_t len)
{
	_cleanup_fd_ int own = fd;
	const size_t n = len / sizeof(struct range);
	struct late_process *p = l->count ? &l->list[l->count - 1] : NULL;

	if (!len)
		return ARRAY_APPEND(l->list, ARRAY_NO_CAPACITY, l->count,
				    (struct late_process){steal_fd(&own), -1, {0}});
	if (!p || p->map.list)
		return -EPROTO;
	p->map = (struct ranges){malloc(len), n, n};
	if (!p->map.list)
		return -ENOMEM;
	memcpy(p->map.list, data, n * sizeof(struct range));
	p->page_fd = steal_fd(&own);
	return 0;
}

int late_list_hand_over(struct late_list *l, struct late_pages *to)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < l->count; i++) {
		struct late_process *p = &l->list[i];

		r = late_pages_add(to, steal_fd(&p->uffd), steal_fd(&p->page_fd), &p->map);
	}
	return r;
}

void late_list_done(struct late_list *l)
{
	for (size_t i = 0; i < l->count; i++) {
		fd_close(l->list[i].uffd);
		fd_close(l->list[i].page_fd);
		ranges_done(&l->list[i].map);
	}
	free(l->list);
	*l = (struct late_list){0};
}
