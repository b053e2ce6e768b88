/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Delegations let clients cache this node's files until mosix-mfsd recalls them (doc/files.md).
 * This header is the interface for the rest of the server; object.h has the internals.
 *
 * A session may hold a directory or a file (see enum mfs_grant). For a directory, each reply may
 * grant names, including missing ones, and the directory's attributes. For a file, it may grant
 * contents, attributes, and the right of any user or its owner to open it. A client's kernel caches
 * only names that every user may look up, and asks mosix-mfs at each open.
 *
 * fanotify and leases report the changes of local processes, and the server's own too. A thread
 * that changes something for a client drains the event queue and waits for the other clients to
 * acknowledge their recalls before it replies (struct mutation).
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_DELEGATIONS_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_DELEGATIONS_H

#include "common/cleanup.h"
#include "mfsfuse/server/changes/object_key.h"
#include "mfsfuse/server/session/request.h"

/* watch_thread.c */

/* Starts the watch thread. If this node cannot watch files, it logs that and delegates nothing. */
void deleg_start(void);
/* Blocks the signals that the watch thread reads. Call this before any thread exists. */
void deleg_block_signals(void);

/* recalls.c */

/* False if the server cannot watch files, and so grants nothing. */
bool deleg_is_available(void);

/* Stops grants to a session that has a new connection, until its client confirms an empty cache. */
void deleg_pause(struct session *s);
/* Drops all holds and recalls of a session that has ended. */
void deleg_end(struct session *s);
int op_delegate(struct request *rq, struct reply *rp);
int op_recalled(struct request *rq, struct reply *rp);
int op_return(struct request *rq, struct reply *rp);

/* The grant functions record their grants in the reply. They need the server's capabilities. */

/* grant.c */

/* Grants @name in the request's directory. Call this before looking the name up. */
void grant_name(const struct request *rq, int dir, const char *name, struct reply *rp);
/* Takes that grant back if the name of @fd, with attributes @a, can change without an event. */
void grant_review_name(int fd, const struct mfs_attr *a, struct reply *rp);
/*
 * Like grant_name(), for another directory. Returns the grants and puts only their age in the
 * reply.
 */
uint64_t grant_name_in(const struct request *rq, const struct mfs_fh *fh, int dir, const char *name,
		       struct reply *rp);
/*
 * Call this before reading the names of the request's directory. Returns false if none of them will
 * be granted.
 */
bool grant_listing(const struct request *rq, int dir, struct reply *rp);
/* Grants a listed name. Call this before looking it up. Returns false if it is not granted. */
bool grant_listed(const struct request *rq, const char *name);
/* Grants MFS_GRANT_EMPTY for a directory that the request has just created. */
void grant_empty(const struct request *rq, const struct mfs_fh *fh, int dir, struct reply *rp);
/* Grants the attributes of the request's own directory. Call this before reading them. */
void grant_attr(const struct request *rq, int dir, struct reply *rp);
/*
 * Grants @a, the attributes just read of a directory, if the session already holds that directory.
 */
void grant_attr_known(const struct request *rq, const struct mfs_attr *a, struct reply *rp);
/* Grants MFS_GRANT_LIST for a directory that the request has just opened. */
void grant_list(const struct request *rq, int dir, struct reply *rp);

/* grant_file.c */

/*
 * Grants the contents of a file that was opened for reading. Call this before reading its
 * attributes.
 */
void grant_file(const struct request *rq, int fd, struct reply *rp);
/*
 * Tries to grant the attributes of @fd. On success it rereads them into @a and returns true. It
 * puts only their age in the reply.
 */
bool grant_stat(const struct request *rq, int fd, struct mfs_attr *a, struct reply *rp);
/* Ends the grants that last for as long as @f is open. */
void grant_end(struct session *s, const struct served_file *f);
/*
 * Recalls the attributes of @fd, which a client has opened for writing, and waits for the other
 * clients to acknowledge.
 */
void deleg_begin_writing(const struct request *rq, int fd);
/* Recalls all of a file, without waiting. */
void deleg_recall_key(const struct object_key *key);
/*
 * Recalls the session's MFS_GRANT_UNLEASED of a file, if any, and waits. The server then knows all
 * its opens, and the client reads afresh, as NFS promises to the holder of a new lock.
 */
void deleg_end_unleased(struct session *s, const struct mfs_fh *fh);

/*
 * Reopens a file whose contents the session holds, even if it is unlinked. Returns a descriptor or
 * a negative errno (-ESTALE: no such hold).
 */
int deleg_reopen(struct session *s, const struct mfs_fh *fh);

/* ------------------------------------------------------------------ changes */

#define MUTATION_DIRS 4

/* A change that a request makes to names, attributes or files. deleg.lock protects it once begun.
 */
struct mutation {
	struct mutation *prev, *next;
	struct session *s;
	const struct mfs_fh *node; /* of its request */
	int tid;
	bool begun;
	bool brief;       /* see mutation_begin() */
	bool times_only;  /* it changes no permissions */
	bool is_mirrored; /* its client's mirror follows it (mirrors.h) */
	struct object_key dirs[MUTATION_DIRS];
	unsigned int dir_count;
	unsigned int pending_recalls; /* its recalls that are not acknowledged yet */
};

/* mutation.c */

/* Adds a directory that the client's kernel keeps locked until it has the reply. */
void mutation_dir(struct mutation *m, int fd);
/* Like mutation_dir(), for the entry @name in @dir if that is a directory. */
void mutation_child(struct mutation *m, int dir, const char *name);
/*
 * Begins the change; call mutation_dir() first. Changes in one directory run one at a time. While
 * the recalls of one change are outstanding, another client's kernel may hold the directory's lock
 * for a change that waits here, and so cannot complete its recall. The waiting change then fails
 * with -ESTALE, which makes that kernel look the path up again and retry. If the change may be such
 * a retry already, it becomes brief instead.
 *
 * @brief means that the kernel cannot retry this change. It then waits for no other change, and
 * only briefly for a client that has a change of its own in flight.
 */
int mutation_begin(struct mutation *m, const struct request *rq, bool brief);
/* Begins a change of the inode @fd itself. The change is brief if @fd is a directory. */
void mutation_begin_inode(struct mutation *m, const struct request *rq, int fd);
/*
 * Waits for the other clients to acknowledge the recalls, and fences off those that do not. The
 * thread has the server's capabilities afterwards. Does nothing if the change has not begun.
 */
void mutation_end(struct mutation *m);
#define _cleanup_mutation_ _cleanup_(mutation_end)
/* Sends the recalls for all changes so far, so that they precede the reply to @rq. */
void deleg_catch_up(const struct request *rq);

/* ------------------------------------------------------------------ barrier */

/* control.c */

/*
 * Processes all queued change events. Returns 0 if no recall is outstanding, or else a mark for
 * deleg_barrier_is_done().
 */
uint64_t deleg_barrier_begin(void);
/* True if all recalls that were outstanding at deleg_barrier_begin() have ended. */
bool deleg_barrier_is_done(uint64_t mark);
/* From now on the end of each recall writes to the eventfd @fd, unless that is -1. */
void deleg_barrier_notify(int fd);

/* These ask the servers of NFS; see polling_begin_round() and polling_end_round(). */
uint64_t deleg_round_begin(void);
bool deleg_round_end(uint64_t round, bool is_overdue);

/* ------------------------------------------------------------------ the rest of the server */

/* Recalls all that lets a client use a file without asking, which leaves only files' attributes. */
void deleg_recall_access(void);
/* True if the client may have opened @fh under a delegation. */
bool deleg_may_have_open(struct session *s, const struct mfs_fh *fh);

struct deleg_counts {
	bool delegating;
	unsigned int directories, files;
	uint64_t recalls;
};
struct deleg_counts deleg_count(const struct session *s);

/*
 * Recalls all contents, early writes and mirrors, and grants nothing until deleg_resume(). Returns
 * a mark for deleg_barrier_is_done().
 */
uint64_t deleg_suspend(void);
void deleg_resume(void);
/* Get and set the logical clock of grants and recalls, which must outlast an upgrade. */
uint64_t deleg_age(void);
void deleg_set_age(uint64_t age);

#endif
