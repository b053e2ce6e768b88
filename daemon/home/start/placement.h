/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the node on which a job starts. */
#ifndef MOSIX_DAEMON_HOME_START_PLACEMENT_H
#define MOSIX_DAEMON_HOME_START_PLACEMENT_H

#include "daemon/home/jobs.h"
#include "policy/balance/balance.h"

/*
 * Checks that some node could ever take the job. Sets *@ret_node to the only one on which it may
 * start, or to 0. Returns 0, or a negative errno with @e set.
 */
int job_check_placement(struct mosixd *d, const Mosix__JobStart *m, uint32_t *ret_node,
			struct err *e);
/*
 * Chooses the node for a new job. The reason in @dec is BALANCE_NOTHING if the user named the node.
 * Returns 0, or a negative errno with @e set.
 */
int job_choose_node(struct mosixd *d, const Mosix__JobStart *m, struct node **ret,
		    struct balance_decision *dec, struct err *e);
/* Logs and counts the placement, and keeps it for mosixctl explain. */
void job_note_placement(struct job *j, const struct balance_decision *dec);
/* Adds the CPU features of a node where the job may run. Returns 0 or a negative errno. */
int job_note_cpu(struct job *j, const Mosix__NodeInfo *info);
/*
 * The same for the node on which the job runs, if that has other registers. Call it before a move
 * or a checkpoint, because a restart of mosixd may have lost the result of a recovery.
 */
int job_note_changed_registers(struct job *j);

#endif
