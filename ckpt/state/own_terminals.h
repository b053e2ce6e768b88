/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes up for what criu does to the terminals that a job has made. It sets O_NONBLOCK on both ends
 * in order to read them, and leaves it so. It also reads a waiting end of file (Ctrl-D), and does
 * not save that. Unread data would fare no better, so the guest waits until there are none.
 */
#ifndef MOSIX_CKPT_STATE_OWN_TERMINALS_H
#define MOSIX_CKPT_STATE_OWN_TERMINALS_H

#include "ckpt/process/snapshot.h"
#include "ckpt/worker.pb-c.h"

/* The caller frees @list. */
struct own_terminals {
	struct terminal_end {
		pid_t pid;
		int fd;
		bool blocks, has_sent_eof;
	} *list;
	size_t count, room;
};

/* True if descriptor @h is an end of such a terminal, and data wait there. */
bool own_terminal_is_unread(struct snapshot *job, struct holding *h);

/* Notes the ends of a frozen job in @t and @extra. Returns 0 or a negative errno. */
int own_terminals_save(struct own_terminals *t, struct snapshot *job, Worker__Extra *extra);
/* Undoes criu's changes at the source. The job must not have run meanwhile. */
void own_terminals_put_back(const struct own_terminals *t);
/* Sends each end of file again, in the restored job. Returns 0 or a negative errno. */
int own_terminals_restore(const char *cgroup, const Worker__Extra *extra);

#endif
