/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A record lock belongs to an owner (the processes that share a descriptor table) and an inode.
 * Each such pair has its own descriptor here, whose open file description locks represent the
 * owner's locks. A request names the pair by its handle and its field a.
 *
 * For a program's own open file description locks the owner is the open file, but the client's
 * kernel does not say so, and sends no FLUSH for it. An owner therefore also ends with the file
 * through which it locked last. A process has closed that file by then, and so holds no lock.
 *
 * During a move, both copies of a job hold one description (offers.h). The end of such a shared
 * owner must not unlock it, but only close it.
 */
#ifndef MOSIX_MFSFUSE_SERVER_LOCKS_OWNERS_H
#define MOSIX_MFSFUSE_SERVER_LOCKS_OWNERS_H

#include "common/fail_point.h"
#include "common/mfs/ioctl.h"
#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"

/* For this long, the lock of an open file may outlive a close() that the client has reported. */
#define REPORTED_CLOSE_MS TEST_NUMBER("mfs/closed-ticks", 1000)

struct lock_owner;

/* The next three give a counted reference. This one returns NULL if there is no such owner. */
struct lock_owner *lock_owner_find(const struct request *rq);
/* The same for an owner that will take a lock through the request's file. */
struct lock_owner *lock_owner_claim(const struct request *rq);
/* Takes ownership of @fd, which may be negative. Returns 0 or -ENOLCK. */
int lock_owner_new(const struct request *rq, int fd, struct lock_owner **ret);
void lock_owner_put(struct session *s, struct lock_owner *o);

int lock_owner_fd(const struct lock_owner *o);
bool lock_owner_is_shared(const struct lock_owner *o);
void lock_owner_set_shared(struct lock_owner *o, bool shared);
/* See lock_owners_lose(). */
bool lock_owner_is_lost(const struct lock_owner *o);
/* Call this after the owner has taken or released a lock. */
void lock_owner_note_change(struct session *s, struct lock_owner *o, bool is_unlock);
/* Offers the owner's description. Returns 0 or a negative errno. */
int lock_owner_offer(struct session *s, struct lock_owner *o, struct mfs_ticket *ret);
/* Makes the owner share the description @offered. Returns 0 or a negative errno. */
int lock_owner_join(struct session *s, struct lock_owner *o, int offered,
		    const struct mfs_ticket *ticket);

/* Releases the locks of the request's owner, which has closed a descriptor (MFS_OP_FLUSH). */
void lock_owners_flush(const struct request *rq);
/* True if a lock on the request's inode may be that of a file which is closed already. */
bool lock_owners_has_closing(const struct request *rq);
/* Ends the record locks that belong to the open file @file. */
void lock_owners_release(struct session *s, uint64_t file);
/*
 * Ends the owners that hold no lock on @node, which a transfer must cover. Returns false if a
 * request still uses one of them.
 */
bool lock_owners_end_idle(struct session *s, const struct mfs_fh *node);
void lock_owners_free(struct session *s);
/*
 * Tells the clients that have made or joined the offer @ticket that it lacks its locks: they must
 * connect again, and then fail to retake them.
 */
void lock_owners_lose(const struct mfs_ticket *ticket);
bool lock_owners_has_lost(struct session *s);

struct saved_lock_owner {
	struct mfs_fh node;
	uint64_t owner;
	uint64_t file; /* the open file with which it ends; 0: none */
	int fd;
	bool shared;
};

/* For an upgrade. The first needs the session's lock; the second takes ownership of the descriptor.
 */
void lock_owners_each(struct session *s, void (*fn)(void *arg, const struct saved_lock_owner *o),
		      void *arg);
int lock_owner_restore(struct session *s, const struct saved_lock_owner *saved);

#endif
