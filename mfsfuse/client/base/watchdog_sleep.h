/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets the watchdog (session/watchdog.h) sleep until some part of mosix-mfs has work for it. */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_WATCHDOG_SLEEP_H
#define MOSIX_MFSFUSE_CLIENT_BASE_WATCHDOG_SLEEP_H

/* Wakes the watchdog: a call may be interrupted or without a connection. */
void watchdog_kick(void);
/* Waits for that, or with @tick for at most 100 ms. */
void watchdog_sleep(bool tick);

#endif
