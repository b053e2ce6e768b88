/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reports the daemon's state to the service manager, and uses its file descriptor store. Without a
 * service manager these functions do nothing.
 */
#ifndef MOSIX_DAEMON_BASE_SERVICE_MANAGER_H
#define MOSIX_DAEMON_BASE_SERVICE_MANAGER_H

/* True if a service manager has started the daemon, and so starts it again after a failure. */
bool has_service_manager(void);

void notify_ready(void);
void notify_reloading(void);
void notify_stopping(void);
void notify_status(const char *text);

/* Add or remove a descriptor that the service manager keeps if the daemon restarts or dies. */
void fd_store_add(const char *name, int fd);
void fd_store_remove(const char *name);
/*
 * Passes each descriptor that an earlier daemon stored to @take, which then owns it. Call it once,
 * at start-up.
 */
void fd_store_take_all(void (*take)(void *data, const char *name, int fd), void *data);

#endif
