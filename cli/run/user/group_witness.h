/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether a signal was sent to the deputy alone or to its process group, as timeout(1) and
 * "kill %1" do. The kernel delivers both in the same way. So the deputy keeps a child in its group
 * that blocks all signals: a signal for the group is pending there too.
 */
#ifndef MOSIX_CLI_RUN_USER_GROUP_WITNESS_H
#define MOSIX_CLI_RUN_USER_GROUP_WITNESS_H

#include <stdint.h>
#include <sys/types.h>

/* A zeroed struct has no child. */
struct group_witness {
	pid_t pid;
	int pidfd;
	uint64_t seen; /* by earlier children, and not yet asked for; signal n is bit n - 1 */
};

/* If no child can be started, every signal counts as one for the deputy alone. */
void group_witness_start(struct group_witness *w);
/* Lets the child die early, so that group_witness_stop() need not wait for that. */
void group_witness_kill(const struct group_witness *w);
void group_witness_stop(struct group_witness *w);
/* Returns true if the group has got @sig since the last question about that signal. */
bool group_witness_saw(struct group_witness *w, int sig);

/* Keeps "pgrep -f" and "pkill -f" from taking the calling child of the deputy for the job. */
void witness_erase_command_line(void);

#endif
