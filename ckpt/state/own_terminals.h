/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries what criu spoils in the terminals that a job has made. criu takes their unread data even
 * if the dump fails, and restores them by writing, so that the terminal edits and echoes them
 * again. It drops half-typed lines and Ctrl-Ds, forgets that a slave was closed, and overwrites the
 * flags of both ends. So the worker empties each terminal before criu sees it, and fills it again.
 */
#ifndef MOSIX_CKPT_STATE_OWN_TERMINALS_H
#define MOSIX_CKPT_STATE_OWN_TERMINALS_H

#include "ckpt/process/snapshot.h"
#include "ckpt/worker.pb-c.h"
#include "common/err.h"

struct own_terminals {
	struct terminal_end {
		pid_t pid;
		int fd, flags;
		Worker__Terminal *contents; /* of a master; NULL if there is nothing to carry */
	} *list;
	size_t count, room;
};

enum terminal_load { TERMINAL_EMPTY, TERMINAL_UNREAD, TERMINAL_TOO_FULL };

/* Says what waits at descriptor @h, if that is an end of such a terminal. */
enum terminal_load own_terminal_load(struct snapshot *job, struct holding *h);

/*
 * Moves the contents of a frozen job's terminals into @t and @extra. Without @may_carry, it refuses
 * unread data. Returns 0, or a negative errno and perhaps a message. Even then the caller must call
 * own_terminals_put_back().
 */
int own_terminals_save(struct own_terminals *t, struct snapshot *job, bool may_carry,
		       Worker__Extra *extra, struct err *e);
/* Undoes all changes at the source once criu reads no more, and empties @t. */
void own_terminals_put_back(struct own_terminals *t);
/* Fills the terminals of the restored job. Returns 0 or a negative errno. */
int own_terminals_restore(const char *cgroup, const Worker__Extra *extra);

#endif
