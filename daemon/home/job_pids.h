/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the jobs of this home find each other's processes by their PIDs (doc/tether.md). Home gives
 * each job a block of PIDs, and passes a kill() on to the jobs that may have its PID.
 */
#ifndef MOSIX_DAEMON_HOME_JOB_PIDS_H
#define MOSIX_DAEMON_HOME_JOB_PIDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

struct job;
struct mosixd;

/* The job's last request. */
struct job_kill {
	uint32_t gen, pid, signal;
	uint64_t serial;
	int64_t begun_ms;       /* when it came first, by clock_ms() */
	unsigned int strangers; /* other users' jobs that were asked since it came last */
	uint32_t tree;          /* see Kill */
	bool is_delivered;      /* to a parked job; the guest may repeat its question */
};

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

/* These handle MSG_KILL_ASK and MSG_KILL_DONE. */
int job_pids_on_ask(struct mosixd *d, uint32_t from, Mosix__Kill *m);
int job_pids_on_done(struct mosixd *d, uint32_t from, Mosix__Kill *m);

#endif
