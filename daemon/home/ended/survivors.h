/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A detached job on another node survives a reboot of its home, but its files may not: a power cut
 * loses the last writes, and any reboot empties /tmp. No call tells the job, and nobody can check.
 * So it runs on, but counts as a success only if its user accepts that.
 */
#ifndef MOSIX_DAEMON_HOME_ENDED_SURVIVORS_H
#define MOSIX_DAEMON_HOME_ENDED_SURVIVORS_H

#include "daemon/home/jobs.h"

/*
 * Records the jobs that will lose nothing. Call it when the machine shuts down, and /mfs has
 * stopped. It waits for the disks.
 */
void survivors_prepare(struct mosixd *d);
/* Call it for a job that has been found running after a reboot. */
void survivor_found(struct job *j);
/* Handles "mosixctl continue". */
void survivor_accept(struct job *j);
/* Returns why the job's exit status must not be 0, or nullptr. */
const char *survivor_doubt(const struct job *j);

#endif
