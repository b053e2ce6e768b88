/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives each job of this home its own block of PIDs (doc/tether.md). */
#ifndef MOSIX_DAEMON_HOME_JOB_PIDS_H
#define MOSIX_DAEMON_HOME_JOB_PIDS_H

#include <stdint.h>

#include "common/err.h"
#include "policy/pid_blocks.h"
#include "proto/mosix.pb-c.h"

struct job;

#define JOB_PID_RANGE_MAX (PID_LIMIT / 32) /* the largest block */

/* Sets m->spec->pids if @m asks for a block. Returns 0, or a negative errno with @e set. */
int job_pids_choose(Mosix__JobStart *m, struct err *e);
/*
 * Keeps later jobs off the PIDs that @j has used, up to @last; 0 if that is not known. Returns true
 * if they have reached those of another job of its user that runs, or has ended meanwhile.
 */
bool job_pids_spend(const struct job *j, uint32_t last);
/* Keeps later jobs off the whole block of @j, which a restore will need again. */
void job_pids_keep(const struct job *j);
/* Call the first when a job is recorded or loaded, and the second when it is dropped. */
void job_pids_note(struct job *j);
void job_pids_forget(struct job *j);

#endif
