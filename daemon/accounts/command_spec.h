/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes the job that runs the command of mosix-run --on-end. */
#ifndef MOSIX_DAEMON_ACCOUNTS_COMMAND_SPEC_H
#define MOSIX_DAEMON_ACCOUNTS_COMMAND_SPEC_H

#include "daemon/base/counters.h"
#include "daemon/home/jobs.h"

/* Returns how the ended job @j has fared; job_result_names[] has the word for users. */
enum job_result job_result(const struct job *j);
/* Packs the JobSpec for the command of the ended job @j. The caller frees ret->data. */
int command_spec_pack(const struct job *j, ProtobufCBinaryData *ret);

#endif
