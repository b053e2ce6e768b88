/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Buffers for the header and body of the server's replies. All connections share a few, so that
 * memory use follows the number of requests in flight, not the number of threads.
 */
#ifndef MOSIX_MFSFUSE_SERVER_REPLY_BUFFERS_H
#define MOSIX_MFSFUSE_SERVER_REPLY_BUFFERS_H

#include <stdint.h>

/* Returns a buffer, or NULL without memory. */
uint8_t *reply_buffer_take(void);
/* Releases *@buffer; ignores NULL. */
void reply_buffer_putp(uint8_t **buffer);

#endif
