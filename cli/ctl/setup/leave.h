/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of mosixctl leave that move or end jobs before the node stops (leave_jobs.c). */
#ifndef MOSIX_CLI_CTL_SETUP_LEAVE_H
#define MOSIX_CLI_CTL_SETUP_LEAVE_H

#include "cli/ctl/setup/setup.h"

struct leaving {
	struct setup *s;
	const Mosix__Reply *nodes; /* all nodes, including this one */
	const Mosix__NodeRow *self;
	bool started_drain;            /* this command started the drain */
	unsigned int unreachable_jobs; /* jobs started here that did not end when killed */
};

/*
 * Drains this node to send the jobs of other nodes away. Refuses while jobs that were started here
 * exist. With --force, kills those jobs and gives up on guests that cannot leave. Returns 0, or an
 * exit status after printing why.
 */
int leave_jobs(struct leaving *l);
/* Ends the drain that leave_jobs() started, because this machine remains a node. */
void leave_jobs_undo(struct leaving *l);

/*
 * Replaces leave_jobs() when mosixd is not running: refuses if the daemon's records show jobs,
 * unless --force is set.
 */
int leave_jobs_without_daemon(struct setup *s);
/* Removes the daemon's records of jobs. Call it once all their processes are dead. */
void leave_jobs_forget(void);

#endif
