/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Repeats each write of a child on the real open file; see relayed_output.h. */
#include "cli/run/family/relayed_output.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "job/link/fifo.h"
#include "job/link/link.h"

static struct {
	bool exists;
	bool appended;   /* the child has got it with O_APPEND */
	bool is_cleared; /* and has cleared that flag, as xz does to leave holes */
	struct fifo collected;
} outputs[LINK_STREAM_END];

void relayed_output_add(unsigned int stream, int fd)
{
	outputs[stream].appended = fcntl(fd, F_GETFL) & O_APPEND;
	outputs[stream].exists = true;
}

static void clear_append(unsigned int stream, int fd, bool clears)
{
	const int flags = outputs[stream].is_cleared == clears ? -1 : fcntl(fd, F_GETFL);

	if (flags >= 0 && fcntl(fd, F_SETFL, clears ? flags & ~O_APPEND : flags | O_APPEND) == 0)
		outputs[stream].is_cleared = clears;
}

/* Only a write shows the child's flags, so we assume that it has set O_APPEND again. */
void relayed_output_end(unsigned int stream, int fd)
{
	(void)relayed_output_write(stream, fd,
				   outputs[stream].appended ? LINK_AT_END : LINK_AT_OFFSET);
	clear_append(stream, fd, false);
}

bool relayed_output_is(unsigned int stream)
{
	return outputs[stream].exists;
}

ssize_t relayed_output_collect(unsigned int stream, const void *data, size_t len)
{
	const int r = fifo_put(&outputs[stream].collected, data, len, 2 * (size_t)LINK_WRITE_MAX);

	return r < 0 ? r : (ssize_t)len;
}

static int64_t write_at(int fd, const struct iovec *v, uint64_t at)
{
	_cleanup_fd_ int own = -1;
	ssize_t n;

	/* After a restore, the file may be a pipe. */
	if (at == LINK_AT_OFFSET || (at > INT64_MAX && lseek(fd, 0, SEEK_CUR) < 0)) {
		n = writev(fd, v, 1);
	} else if (at > INT64_MAX) {
		n = pwritev2(fd, v, 1, at == LINK_AT_END ? -1 : 0, RWF_APPEND);
	} else {
		/* With O_APPEND, Linux ignores the offset. */
		if (fcntl(fd, F_GETFL) & O_APPEND && (own = fd_reopen(fd, O_WRONLY)) < 0)
			return own;
		n = pwritev(own < 0 ? fd : own, v, 1, (off_t)at);
	}
	return n < 0 ? -errno : n;
}

int64_t relayed_output_write(unsigned int stream, int fd, uint64_t at)
{
	struct fifo *f = &outputs[stream].collected;
	const struct iovec v = {(void *)fifo_data(f), f->len};
	int64_t r;

	if (f->len && outputs[stream].appended && (at == LINK_AT_OFFSET || at == LINK_AT_END))
		clear_append(stream, fd, at == LINK_AT_OFFSET);
	r = f->len ? write_at(fd, &v, at) : 0;
	fifo_drop(f, f->len);
	return r;
}
