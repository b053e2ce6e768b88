/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the user's pipe or stream socket without consuming it. The deputy sends the job a copy of
 * what waits there, and removes only the bytes that the job has read. The rest stays for the next
 * reader, such as the shell in "find | while read f; do mosix-run x; done".
 *
 * A process that reads at the same time takes bytes of which the job has a copy. That does no harm
 * unless the job reads them too, which input_peek_remove() reports. It compares the next 4096
 * bytes, so it misses the theft from input that repeats itself.
 */
#ifndef MOSIX_CLI_RUN_USER_INPUT_PEEK_H
#define MOSIX_CLI_RUN_USER_INPUT_PEEK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct input_peek;

/* Borrows @fd. Returns NULL if it is of another kind, or if resources are short. */
struct input_peek *input_peek_new(int fd);
struct input_peek *input_peek_free(struct input_peek *p);

/* Returns the descriptor that becomes readable when input_peek_read() may have more, or -1. */
int input_peek_fd(struct input_peek *p);
/* Copies the next bytes. Returns their count, 0 at the end, -EAGAIN, or another negative errno. */
ssize_t input_peek_read(struct input_peek *p, void *buf, size_t len);
/*
 * Removes bytes until @total have been removed since the start. Returns false if another process
 * has taken them; the caller must then stop using @p.
 */
bool input_peek_remove(struct input_peek *p, uint64_t total);
/* Counts from 0 again, after the caller has read the input itself. The job keeps @copied bytes. */
void input_peek_restart(struct input_peek *p, size_t copied);
/* True if the input begins with these copies of the job, and has no more if the stream @has_ended.
 */
bool input_peek_matches(const struct input_peek *p, const uint8_t *copies, bool has_ended);

#endif
