/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the commands of mosix-run --on-end, a few of each user at a time. Each becomes a detached
 * job at home, and so has the container, the limits and the journal of any job. A command is *due*
 * until that job runs; the caller keeps the due ones on disk. A command has the number of its ended
 * job.
 */
#ifndef MOSIX_DAEMON_ACCOUNTS_END_COMMANDS_H
#define MOSIX_DAEMON_ACCOUNTS_END_COMMANDS_H

#include "daemon/home/jobs.h"

/*
 * Makes a command due; it starts later, from the loop. @spec is from command_spec_pack(). Returns
 * 0, -ENOBUFS if too many are due, or another negative errno.
 */
int end_commands_add(struct mosixd *d, ProtobufCBinaryData spec);
/* Forgets a due command, because an earlier daemon has run it. */
void end_commands_remove(uint64_t ended_job);
/* Returns a command of @uid that has no job yet, or 0. */
uint64_t end_commands_first_waiting(uint32_t uid);
void end_commands_each_due(void (*fn)(ProtobufCBinaryData spec));
void end_commands_free(struct mosixd *d);

/* These take any job, and return true if it runs a command that has now ceased to be due. */
bool end_commands_adopt(struct job *j); /* an earlier daemon has started @j */
bool end_commands_job_recorded(struct job *j);
bool end_commands_job_ended(struct job *j);

#endif
