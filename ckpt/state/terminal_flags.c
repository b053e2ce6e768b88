/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes the flag through a copy of the job's descriptor; see terminal_flags.h. */
#include "ckpt/state/terminal_flags.h"

#include <fcntl.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/number.h"

static bool is_blocking_end(struct holding *h)
{
	const bool is_end = holding_is(h, "/dev/pts/") || holding_is(h, "/dev/ptmx");
	const char *info = is_end ? holding_info(h) : NULL;

	return info && !(number_after(info, "\nflags:", 8) & O_NONBLOCK);
}

int terminal_flags_note(struct terminal_flags *t, struct snapshot *job)
{
	int r = 0;

	for (struct holding *h = NULL; r == 0 && snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (is_blocking_end(h))
			r = ARRAY_APPEND(t->list, t->room, t->count,
					 (struct blocking_end){h->pid, h->number});
	return r;
}

void terminal_flags_put_back(const struct terminal_flags *t)
{
	for (size_t i = 0; i < t->count; i++) {
		_cleanup_fd_ int fd = tasks_copy_fd(t->list[i].pid, t->list[i].fd);
		const int flags = fd < 0 ? fd : fcntl(fd, F_GETFL);

		if (flags >= 0 && flags & O_NONBLOCK)
			(void)fcntl(fd, F_SETFL, flags & ~O_NONBLOCK);
	}
}
