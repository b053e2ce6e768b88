/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers which of the kernel's requests each thread of mosix-mfs is serving. */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_REQUESTS_H
#define MOSIX_MFSFUSE_CLIENT_BASE_REQUESTS_H

#include <stdint.h>

/*
 * Returns the kernel's number of this thread's current request. The number stays the same when the
 * kernel resends the request to the next mosix-mfs.
 */
uint64_t request_number(void);
/* Returns true if an earlier process received the current request and may have carried it out. */
bool request_is_resent(void);
/* These make the current request of one thread that of another. */
uint64_t request_context(void);
void request_adopt(uint64_t context);

#endif
