/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl leave: what becomes of jobs before the node stops. */
#ifndef MOSIX_CLI_CTL_SETUP_LEAVE_H
#define MOSIX_CLI_CTL_SETUP_LEAVE_H

#include "cli/ctl/setup/setup.h"

struct leaving {
	struct setup *s;
	const Mosix__Reply *nodes; /* the cluster with this node */
	const Mosix__NodeRow *self;
	bool drained;           /* by this command */
	unsigned int unreached; /* jobs that were started here and did not end */
};

/* Sends the jobs of other nodes away, and drains this node for that. Jobs that were started here
 * are a reason to refuse; --force ends them, and gives up guests that cannot leave. 0, or an exit
 * status after having said why. */
int leave_jobs(struct leaving *l);
/* Takes that drain back, since this machine stays a node. */
void leave_jobs_undo(struct leaving *l);

/* Without mosixd nobody can be asked: refuses if there may be jobs, unless with --force. */
int leave_jobs_unasked(struct setup *s);
/* Removes the daemon's notes of jobs, once all their processes are dead. */
void leave_jobs_forget(void);

#endif
