/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the unread data out of a pseudo-terminal, and puts them back exactly. Needs root. */
#ifndef MOSIX_CKPT_STATE_TERMINAL_QUEUES_H
#define MOSIX_CKPT_STATE_TERMINAL_QUEUES_H

#include <stddef.h>
#include <stdint.h>

#include "ckpt/worker.pb-c.h"

#define TERMINAL_CARRIED_MAX 2048 /* leaves room for data that the kernel passes on late */
#define TERMINAL_QUEUE_MAX 4095
#define TERMINAL_KEYS_MAX (2 * TERMINAL_QUEUE_MAX + 2) /* all quoted, and a pending quote */

struct terminal_queues {
	Worker__Terminal note; /* points into the buffers */
	uint8_t output[TERMINAL_QUEUE_MAX];
	uint8_t raw_input[TERMINAL_QUEUE_MAX];
	uint8_t keys[TERMINAL_KEYS_MAX];
};

/* Counts the bytes that wait at either end. A status of packet mode counts as too many. */
int terminal_unread(int end);
/* True if nobody has ever opened the slave. Its input cannot be seen without hanging it up. */
bool terminal_is_unopened(int master, bool slave_is_open);
/* True if an end takes no output, as after Ctrl-S. The slave must have been open. */
bool terminal_is_stopped(int master);
/*
 * Fills @ret, which also after an error holds what was taken. Fails with -ENOBUFS if an end is full
 * or has more than @limit bytes. It leaves a slave alone that was never open, because closing that
 * would hang it up.
 */
int terminal_queues_take(int master, bool slave_is_open, int limit, struct terminal_queues *ret);
/* Fills an empty terminal, whose modes are as before. Returns 0 or a negative errno. */
int terminal_queues_fill(int master, const Worker__Terminal *contents);
/* Fills the terminal that @contents came from. False if that fails, or if it has newer data. */
bool terminal_queues_put_back(int master, const Worker__Terminal *contents);
bool terminal_has_data(const Worker__Terminal *contents);

#endif
