/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A *call* is a request to a server, with the inodes, the open file and the kernel's request that
 * it is about. dispatch/sending.h sends and ends calls.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_CALLS_H
#define MOSIX_MFSFUSE_CLIENT_INODES_CALLS_H

#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/transport/outbox.h"

struct call;

struct result {
	int err; /* 0 or a positive errno */
	const struct mfs_hdr *h;
	struct unpacker in;
};

typedef void call_fn(struct call *c, struct result *r);

/* The peer's lock protects a call while it is in peer->calls; else one thread has it. */
struct call {
	struct peer *peer;
	struct mfs_hdr h; /* h.xid identifies the call */
	struct packer out;
	struct frame frame;
	bool in_calls;
	bool busy;           /* a thread is submitting or finishing it: others leave it alone */
	bool parked;         /* in the table, but unsent until call_unpark() */
	bool awaits_turn;    /* unsent for now: see lock_must_wait() */
	bool must_arrive;    /* send it even if the caller stops waiting */
	bool is_undo;        /* undoes a lock whose caller stopped waiting */
	bool waits_for_lock; /* any signal interrupts it */
	bool changes_locks;  /* takes or releases locks */
	uint8_t write_units; /* what it counts against its user's share */
	bool interrupted;
	bool stale_retried; /* ESTALE is final */
	uint64_t start;     /* milliseconds */
	fuse_req_t req;     /* NULL: no kernel request waits (any more) */
	pid_t pid;
	call_fn *done;

	/* Context for done(). call_free() releases the references. */
	struct inode *inode, *inode2;
	struct file *file, *pinned;
	char *name;
	struct fuse_file_info fi;
	size_t size;
	uint64_t off;
	uint64_t dir_changes;  /* peer->term.dir_changes when the call was sent */
	struct own_call own;   /* what it does to a cached file */
	struct write_rec *rec; /* its copy, while it is in the write-back queue */
	uint64_t parked_xid;   /* xid of a parked call that waits for this one; 0: none */

	UT_hash_handle hh;
};

/* Like call_new(), but without a kernel request or an inode. */
struct call *call_new_internal(struct peer *p, enum mfs_op op, const struct mfs_fh *fh,
			       size_t room);
/*
 * Creates a call about @i for the kernel's request @req (may be NULL), with @room bytes for the
 * body in c->out. Takes its own reference to @i. On failure, answers @req and returns NULL.
 */
struct call *call_new(fuse_req_t req, enum mfs_op op, struct inode *i, size_t room);
/* Sets the open file that the call is about. */
void call_set_file(struct call *c, struct file *f);
/* Creates a call about an open file. On failure, answers @req and returns NULL. */
struct call *call_new_file(fuse_req_t req, enum mfs_op op, const struct fuse_file_info *fi,
			   size_t room);
/* Like call_new(), for a call about @name in @dir. Keeps a copy of the name in c->name. */
struct call *call_new_named(fuse_req_t req, enum mfs_op op, struct inode *dir, const char *name,
			    size_t room);
/*
 * Returns a copy of the call for a retry; the copy takes over the kernel's request. Returns NULL
 * and leaves @c unchanged if out of memory.
 */
struct call *call_again(struct call *c);
/* Returns the new name of a RENAME. */
const char *call_second_name(const struct call *c);
/* Returns the peer's waiting call with that number, or NULL. Needs the peer's lock. */
struct call *call_find(struct peer *p, uint64_t xid);
/* Removes a call from the peer's table. Needs the peer's lock. */
void call_remove(struct call *c);
/*
 * Returns true if the caller no longer waits, but the call must still reach the server, or has
 * reached it and must be undone.
 */
bool call_is_abandoned(const struct call *c);
/* Like attr_get(), for the result of a call. Returns false, with r->err set, if it has none. */
bool result_attr(const struct call *c, struct result *r, struct mfs_attr *ret);
/* Returns what the result grants. */
struct grant_reply result_grants(const struct call *c, const struct result *r);

#endif
