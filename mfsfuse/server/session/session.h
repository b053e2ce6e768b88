/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A session holds the state of one client for that client's lifetime. It outlasts its connection by
 * a grace period, so that open files, locks and pinned inodes survive a broken connection. Higher
 * layers keep their own structs in it, and session_end.c frees them.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_SESSION_H
#define MOSIX_MFSFUSE_SERVER_SESSION_SESSION_H

#include <pthread.h>
#include <stdatomic.h>

#include "mfsfuse/wire/wire.h"

struct cached_reply;
struct conn;
struct events;
struct held_dirs;
struct hold;
struct lock_owner;
struct pin;
struct recall;
struct request;
struct served_file;

struct session {
	uint8_t id[MFS_SESSION_SIZE];
	/* Each HELLO sets these again. */
	_Atomic uint32_t node;
	_Atomic uint32_t home;    /* of the jobs that use the session; 0: the node's own programs */
	_Atomic uint64_t journal; /* see struct mfs_hello */

	_Atomic int64_t retry_until_ms; /* see fleeting_files.h */
	atomic_uint_fast64_t requests, read_bytes, written_bytes;

	/* Protected by table_lock (session.c). */
	struct session *next;
	unsigned int refs;

	/* Protected by deleg.lock (delegation/object.h). */
	bool delegating;         /* the client accepts grants */
	struct hold *holds;      /* of directories */
	struct hold *file_holds; /* of files and symbolic links */
	struct recall *recalls;
	uint64_t recall_count;

	pthread_mutex_t lock;      /* protects the rest */
	struct conn *conn;         /* the current one, or NULL; a counted reference */
	uint64_t conn_number;      /* of the latest one; they count from 1 */
	uint64_t disconnected_ms;  /* when conn became NULL */
	bool is_orphan;            /* its client's node has rebooted, so it gets no grace */
	struct request *in_flight; /* running requests, by xid */
	struct request *ordered;   /* see request_order.h */
	struct served_file *files;
	struct served_file *closing; /* released, but their descriptors are still open */
	struct lock_owner *lock_owners;
	struct request *aside;     /* see request_put_aside() */
	unsigned int lock_waiters; /* requests that wait for a lock */
	struct pin *pins;          /* see session/pins.h */
	struct pin_user *pin_users;
	struct events *events; /* the client's inotify watches, or NULL (file_events.c) */
	struct cached_reply *cached_replies; /* see cached_replies.h */
	struct held_dirs *held_dirs;         /* see ops/working_directories.h; or NULL */
};

/*
 * Finds or creates the session and takes a reference. *@ret_resumed is true if it existed. Returns
 * 0, -ENOMEM or -EUSERS.
 */
int session_get(const uint8_t id[MFS_SESSION_SIZE], struct session **ret, bool *ret_resumed);
/* Takes a reference, in the callback of sessions_each(). */
void session_hold(struct session *s);
void session_put(struct session *s);
/* Numbers a new connection. Call it before the client can send requests on that one. */
uint64_t session_number_conn(struct session *s);
/*
 * Makes @c the session's connection, unless a newer one exists. The caller must shut down and put
 * *@ret_previous, if that is not NULL.
 */
bool session_attach(struct session *s, struct conn *c, uint64_t number, struct conn **ret_previous);
void session_detach(struct session *s, struct conn *c);
void sessions_each(void (*fn)(struct session *s, void *arg), void *arg);
/* Returns the milliseconds (at least 1) since the session lost its connection; 0 if it has one. */
uint64_t session_disconnected_ms(struct session *s);
/* Shuts down the session's connection, so that the client has to reconnect. */
void session_shut(struct session *s);

/* Disconnects the sessions that @node had with another @journal. Returns true if there are any. */
bool sessions_orphan(uint32_t node, uint64_t journal);
/* Takes the sessions whose grace period is over out of the table. Returns them, linked by `next`.
 */
struct session *sessions_take_expired(void);
/* Frees such a session, once the higher layers have freed their parts. */
void session_free(struct session *s);

bool session_is_closing(struct session *s, const struct mfs_fh *node);
/* Returns how the session has the inode open (enum mfs_use), or 0. Searches all its files. */
unsigned int session_uses(struct session *s, const struct mfs_fh *node);

#endif
