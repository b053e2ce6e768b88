/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Home's part in the commands of mosix-run --on-end, which daemon/accounts/ keeps. */
#ifndef MOSIX_DAEMON_HOME_ENDED_ON_END_H
#define MOSIX_DAEMON_HOME_ENDED_ON_END_H

#include "daemon/home/jobs.h"

/*
 * Records the job that runs a command at home; LIFE_ON_BEGIN starts it. Trusts the @packed JobSpec,
 * whose last argument is the command. Returns NULL with @e set if home takes no job now.
 */
struct job *on_end_add_job(struct mosixd *d, ProtobufCBinaryData packed, struct err *e);

#endif
