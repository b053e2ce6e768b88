/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts, reloads and stops all parts of mosixd, in the right order. main.c calls it. */
#ifndef MOSIX_DAEMON_LIFECYCLE_H
#define MOSIX_DAEMON_LIFECYCLE_H

#include "daemon/base/mosixd.h"

/*
 * Starts all parts; set d->loop and d->config_path first. Returns 0, or a negative errno after
 * which the process must exit.
 */
int mosixd_new(struct mosixd *d, struct err *e);
/* Stops all parts. Jobs, guests and the file-system processes keep running. */
void mosixd_free(struct mosixd *d);
/*
 * Reloads the configuration. If it is refused, returns a negative errno with the reason in @e and
 * keeps the old configuration.
 */
int mosixd_reload(struct mosixd *d, struct err *e);

#endif
