/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles the messages of deputies (mosix-run) on control.sock: start, signals and job link frames.
 */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_DEPUTY_REQUESTS_H
#define MOSIX_DAEMON_HOME_DEPUTY_DEPUTY_REQUESTS_H

#include "common/net/channel.h"
#include "daemon/home/jobs.h"

/* Handles a frame from a deputy. Returns 0, or a negative errno for a protocol error. */
int deputy_on_frame(struct client *c, struct chan_frame *f);
/* Passes on a notice from a node on which the job runs or has run. */
int deputy_on_notice(struct mosixd *d, uint32_t from, const Mosix__JobNotice *m);

#endif
