/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts the requests that run, and holds up new ones while an upgrade is tried. */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_QUIESCE_H
#define MOSIX_MFSFUSE_SERVER_BASE_QUIESCE_H

#include <stdint.h>

/* Enclose each request. The first waits while new requests are held up. */
void quiesce_enter(uint16_t op);
void quiesce_leave(void);

void quiesce_hold(bool value);
/* Returns the number of running requests. None begins or ends until quiesce_unlock(). */
unsigned int quiesce_lock(void);
void quiesce_unlock(void);

#endif
