/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports the daemon's state to the service manager, and uses its file descriptor store. Without a
 * service manager these functions do nothing.
 */
#ifndef MOSIX_DAEMON_BASE_SERVICE_MANAGER_H
#define MOSIX_DAEMON_BASE_SERVICE_MANAGER_H

void notify_ready(void);
void notify_reloading(void);
void notify_stopping(void);
void notify_status(const char *text);

/* Add or remove a descriptor that the service manager keeps if the daemon restarts or dies. */
void notify_keep(const char *name, int fd);
void notify_drop(const char *name);
/*
 * Passes each descriptor that an earlier daemon stored to @take, which then owns it. Call it once,
 * at start-up.
 */
void notify_kept(void (*take)(void *data, const char *name, int fd), void *data);

#endif
