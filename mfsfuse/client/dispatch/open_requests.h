/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks what is under way between mosix-mfs and the kernel, so that the process can execute its
 * successor at a moment when nothing is (wire/upgrade.h). That works even if the kernel cannot
 * resend requests.
 *
 * A wait for a file lock may never end. The successor finds those requests in the saved state, and
 * starts them again.
 *
 * Threads that read at the same time cannot tell whose request came first. While that matters
 * (closes.h), they take turns at the ordinary mount.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_OPEN_REQUESTS_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_OPEN_REQUESTS_H

#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

/*
 * Like read(2) and writev(2), for a FUSE connection. Each connection numbers its own requests, so
 * the bits of @tag are added to those numbers.
 */
ssize_t open_requests_read(int fd, uint64_t tag, void *buf, size_t len);
ssize_t open_requests_write(int fd, uint64_t tag, const struct iovec *v, int count);
/* Counts a request that the previous program has read. */
void open_requests_inherit(uint64_t tag, const void *request, size_t len);

/* Makes the threads take turns, and waits until they do. */
void open_requests_keep_order(void);
void open_requests_forget_order(void);
/* While they do, waits up to @timeout_ms until all requests so far have been read and noted. */
void open_requests_catch_up(int timeout_ms);

/*
 * Stops reading requests, and waits a moment until only waits for locks are open. If it returns
 * false, reading goes on.
 */
bool open_requests_pause(void);
/* After a pause, stops all traffic with the kernel and says so in the saved state. False as above.
 */
bool open_requests_freeze(void);
/* The thread that has frozen the traffic lets it go on. */
void open_requests_thaw(void);

#endif
