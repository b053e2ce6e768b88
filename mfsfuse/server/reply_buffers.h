/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Buffers for a reply's header and body. All connections share a few, so that the server's memory
 * follows the requests in progress and not the number of its threads.
 */
#ifndef MOSIX_MFSFUSE_SERVER_REPLY_BUFFERS_H
#define MOSIX_MFSFUSE_SERVER_REPLY_BUFFERS_H

#include <stdint.h>

/* NULL: no memory. */
uint8_t *buffer_take(void);
/* Ignores NULL. */
void buffer_putp(uint8_t **buffer);

#endif
