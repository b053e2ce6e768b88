/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a call on a kept descriptor, for a job that cannot come home to make it. */
#ifndef MOSIX_CLI_RUN_FAMILY_KEPT_CALL_H
#define MOSIX_CLI_RUN_FAMILY_KEPT_CALL_H

#include "job/link/fifo.h"
#include "job/link/lane.h"

/* Answers the LANE_FORWARD @record, and clears its @payload. Returns 0, -ENOMEM or -EPROTO. */
int kept_call_make(struct lane *lane, int fd, const struct lane_record *record,
		   struct fifo *payload);

#endif
