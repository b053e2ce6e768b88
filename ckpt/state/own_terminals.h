/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries what criu spoils in the terminals that a job has made. criu takes their unread data even
 * if the dump fails, and restores them by writing, so that the terminal edits and echoes them
 * again. It drops half-typed lines and Ctrl-Ds, forgets that a slave was closed, and overwrites the
 * flags of both ends. So the guest empties each terminal before criu sees it, and fills it again
 * if the job stays. The worker cannot do that, because an abort kills it.
 */
#ifndef MOSIX_CKPT_STATE_OWN_TERMINALS_H
#define MOSIX_CKPT_STATE_OWN_TERMINALS_H

#include "ckpt/process/snapshot.h"
#include "ckpt/worker.pb-c.h"
#include "common/err.h"

#define OWN_TERMINAL_UNREAD "a terminal that it has made holds unread data"

struct own_terminals {
	struct terminal_end {
		pid_t pid;
		int fd, flags;
		dev_t device;
		const Worker__Terminal *contents; /* of a master, or NULL */
		int master; /* our copy if there are contents, because its holder may die */
	} *list;
	size_t count, room;
	Worker__Terminal **contents;
	size_t n_contents;
};

/* The ends of terminals that one snapshot holds. It begins zeroed, and is read at its first use. */
struct held_ends {
	bool is_read;
	int error; /* a negative errno if the list is incomplete */
	int64_t *keys;
	size_t count, room;
};

void held_ends_done(struct held_ends *held);

enum terminal_load {
	TERMINAL_EMPTY,
	TERMINAL_UNREAD,
	TERMINAL_TOO_FULL,
	TERMINAL_UNOPENED, /* it may hold input that nobody can see */
	TERMINAL_STOPPED,  /* it may hold an echo that nobody can see */
};

/* Says what waits at descriptor @h, if that is an end of such a terminal. */
enum terminal_load own_terminal_load(struct snapshot *job, struct held_ends *held,
				     struct holding *h);

/*
 * Moves the contents of the frozen job's terminals into the empty @t. Returns 0 or a negative
 * errno; even then the caller must put them back.
 */
int own_terminals_take(struct own_terminals *t, const char *cgroup, struct err *e);
/*
 * Undoes our and criu's changes before the thaw, and empties @t. Returns false if a terminal may
 * have lost data or changed their order.
 */
bool own_terminals_put_back(struct own_terminals *t);
/* Fills the terminals of the restored job. Returns 0 or a negative errno. */
int own_terminals_restore(const char *cgroup, const Worker__Extra *extra);

#endif
