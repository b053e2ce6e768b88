/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts, reloads and stops all parts of the daemon, in the right order. */
#ifndef MOSIX_DAEMON_LIFECYCLE_H
#define MOSIX_DAEMON_LIFECYCLE_H

#include "daemon/base/mosixd.h"

/* With loop and config_path set. 0 or negative; then the process is to end. */
int mosixd_new(struct mosixd *d, struct err *e);
/* Jobs, guests and file systems stay. */
void mosixd_free(struct mosixd *d);
/* Reads the configuration again. Negative: it was refused, for the reason in @e, and the old one
 * stays. */
int mosixd_reload(struct mosixd *d, struct err *e);

#endif
