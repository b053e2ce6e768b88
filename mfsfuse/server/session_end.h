/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends the sessions whose clients have stayed away, in all layers. */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_END_H
#define MOSIX_MFSFUSE_SERVER_SESSION_END_H

#include <stdint.h>

/* Frees the sessions whose grace period is over. Call this every few seconds. */
void sessions_expire(void);
/*
 * Frees the sessions that @node had before it got this @journal, and so before a reboot. Waits up
 * to a second for their requests; sessions_expire() does the rest.
 */
void sessions_end_earlier(uint32_t node, uint64_t journal);

#endif
