/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Hands a job's write locks from its old copy to the new one, so that they are never free
 * (doc/files.md). The source's worker offers them at the file's server. At the destination criu
 * would wait for the old copy. So the worker joins the offers instead. At home it borrows the locks
 * while their rivals stand still (rivals.h) or, if the server cannot free them, has the job adopt
 * their description (adoption.h).
 */
#ifndef MOSIX_CKPT_LOCKS_LOCK_HANDOVER_H
#define MOSIX_CKPT_LOCKS_LOCK_HANDOVER_H

#include <sys/types.h>

#include "ckpt/images.pb-c.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/worker.pb-c.h"
#include "common/err.h"

/* The offers of locks on this node's own files. The caller sets the first three members. */
struct lock_offers {
	pid_t guest;
	uid_t uid;          /* of the job */
	int connection;     /* at first -1; the caller closes it when the move is decided */
	bool has_pledges;   /* the guest needs the connection for lock_outcome_bind() */
	struct err refusal; /* why a lock cannot leave, or empty */
};

/* Holds the connection and the descriptions that a worker at home gets from the server. */
struct lock_loans {
	int connection;    /* the caller sets it to -1 at first, and closes it */
	int rivals;        /* of rivals_start(); at first -1 too */
	int *descriptions; /* to adopt, or -1, by the index of their offers */
	size_t count, size;
};

/* Adds a lock that criu may not save to the Worker__Extra @arg. Returns 0 or -ENOMEM. */
int lock_handover_list(void *arg, const Image__FileLock *lock);
/*
 * Lists the frozen job's POSIX locks in @extra. Also offers and lists its write locks, unless
 * @offers is NULL, as for a checkpoint. Returns 0 or a negative errno.
 */
int lock_handover_offer(struct snapshot *s, Worker__Extra *extra, struct lock_offers *offers);
/* Adds the listed locks to the images, so that criu restores them. Returns the same. */
int lock_handover_add_to_image(int images, const Worker__Extra *extra);
/*
 * At home: has the server free the locks on its files for criu, a descendant of @guest, and notes
 * that in @extra. The server takes them back if the connection of @loans ends without
 * MFS_LOCKS_KEEP. Returns 0, or a negative errno with a message in @e.
 */
int lock_handover_borrow(Worker__Extra *extra, pid_t guest, uid_t uid, struct lock_loans *loans,
			 struct err *e);
/* Keeps criu from taking the other offered locks. Call it after lock_handover_add_to_image(). */
int lock_handover_edit_image(int images, const Worker__Extra *extra,
			     const struct lock_loans *loans);
/*
 * These give the restored job those locks, and return 0 or a negative errno with a message in @e.
 * Call the first inside thread_stops_call(). It ends the POSIX locks on the adopted files.
 */
int lock_handover_adopt(const char *cgroup, const Worker__Extra *extra,
			const struct lock_loans *loans, struct err *e);
int lock_handover_join(const char *cgroup, const Worker__Extra *extra,
		       const struct lock_loans *loans, struct err *e);
/* Closes the descriptions, which would keep the locks after the job has closed its files. */
void lock_loans_done(struct lock_loans *l);

#endif
