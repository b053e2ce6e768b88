/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A request of a client, and its reply.
 *
 * After a broken connection the client resends its requests, and the server may hold two copies of
 * one, each in a thread that can be slow. Three rules let a change take effect exactly once:
 *
 *  - No request begins once a newer connection has replaced its own. So the resent copy finds the
 *    first one running or finished, or else that one never runs.
 *  - A reply goes only to a connection on which its request has come. So the client cannot go on,
 *    and for example release a lock, while a copy has yet to begin.
 *  - A finished request that must not run twice leaves its reply (cached_replies.h).
 */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_REQUEST_H
#define MOSIX_MFSFUSE_SERVER_SESSION_REQUEST_H

#include <pthread.h>

#include "mfsfuse/server/session/served_file.h"
#include "mfsfuse/server/session/session.h"
#include "mfsfuse/wire/hash_table.h"
#include "mfsfuse/wire/wire.h"

struct request {
	struct session *s;
	struct mfs_hdr h;
	uint8_t *body; /* h.len bytes, malloc()ed */
	/* It is resent, and no record says whether it has run: the operation has to guess. */
	bool may_have_run;
	pthread_t thread;

	/* Protected by the session's lock. */
	uint64_t conn_number; /* the connection on which it came last gets the reply */
	bool cancelled;
	bool waiting;                /* blocked on a file lock: a signal may wake its thread */
	bool is_ordered;             /* this and the next three lines belong to request_order.c */
	struct request *prev, *next; /* afterwards also for the session's `aside` */
	const struct request *waits_for;
	pthread_cond_t turn;
	UT_hash_handle hh;
};

/* A reply. Its body comes from a buffer or straight from a file. */
struct reply {
	struct mfs_hdr h;
	struct packer out;        /* room for MFS_BODY_MAX bytes */
	struct served_file *file; /* if set, send its `len` bytes at `off` instead of `out` */
	off_t off;
	size_t len;
	bool has_sequel; /* the next reply follows at once, and may share its packet */
};

/*
 * Registers the request as in flight. Returns 1 if the caller must run it, -EPROTO if its xid is in
 * use, -ECONNRESET if a newer connection has replaced its own, or -ENOMEM. Returns 0 for a resent
 * request that has run (@rp then holds the cached reply) or is still running (rp->h.flags is then
 * 0: send no reply).
 */
int request_begin(struct session *s, struct request *rq, struct reply *rp);
/* Ends a request that has run, and caches its reply if it @runs_once. */
void request_end(struct session *s, struct request *rq, struct reply *rp, bool runs_once);

/*
 * A user's requests can block for long, as at a lease, so each user has a share of the session's
 * threads. Returns true, and takes @rq, if that share is in use. @rq must not be in the order.
 */
bool request_put_aside(struct request *rq);
/* Returns the next such request of @uid, or NULL. A thread asks this after each request. */
struct request *request_take_aside(struct session *s, uint32_t uid);

/*
 * Makes the thread act as the request's user until the next credentials_raise(). Note that
 * inode_fd_open(), inode_describe() and mutation_end() call that function.
 */
int request_become(const struct request *rq);
/* Parses a request body that consists of a single name. */
int request_name(const struct request *rq, char ret[MFS_NAME_MAX + 1]);

/* Installs the handler of the signal that interrupts a wait for a lock. Call this once. */
void request_signal_init(void);
/* Enclose a wait for a lock. The first returns 0, -EINTR, or -ENOLCK if too many wait. */
int request_wait_begin(struct request *rq);
void request_wait_end(struct request *rq);
bool request_is_cancelled(struct request *rq);
/* Cancels the request, and wakes it if it waits for a lock. The caller holds the session's lock. */
void request_cancel(struct request *rq);
/* Wakes the requests that wait for a lock on @node, without cancelling them. */
void requests_wake(struct session *s, const struct mfs_fh *node);
int op_cancel(struct request *rq, struct reply *rp);

#endif
