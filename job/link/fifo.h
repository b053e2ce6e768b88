/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A bounded byte queue that buffers the streams of a job link. Its contents are contiguous, so they
 * can be passed directly to write().
 */
#ifndef MOSIX_JOB_LINK_FIFO_H
#define MOSIX_JOB_LINK_FIFO_H

#include <stddef.h>
#include <stdint.h>

struct fifo {
	uint8_t *buf; /* grows on demand; a large buffer is freed when the queue empties */
	size_t size, head, len; /* bytes: allocated, before the contents, of the contents */
};

/* Appends data. Returns 0, -ENOMEM, or -ENOBUFS if the queue would exceed @max bytes. */
int fifo_put(struct fifo *f, const void *data, size_t len, size_t max);
void fifo_drop(struct fifo *f, size_t len); /* from the front */
void fifo_clear(struct fifo *f);

static inline const uint8_t *fifo_data(const struct fifo *f)
{
	return f->buf ? f->buf + f->head : NULL;
}

#endif
