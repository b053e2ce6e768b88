/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends calls that wait too long for a connection, and calls whose caller was killed. */
#ifndef MOSIX_MFSFUSE_CLIENT_SESSION_WATCHDOG_H
#define MOSIX_MFSFUSE_CLIENT_SESSION_WATCHDOG_H

/* Starts the watchdog thread. */
int watchdog_start(void);

#endif
