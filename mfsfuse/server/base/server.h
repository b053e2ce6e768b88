/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The core types of mosix-mfsd, which all its files share: the server's state, sessions, requests,
 * inodes and open files.
 *
 * A session holds the state of one client for that client's lifetime. It outlasts its connection by
 * a grace period, so that open files, locks and pinned inodes survive a broken connection. Threads
 * belong to a connection: one of them reads a request and runs it while the next one reads
 * (session.c, connection.c).
 *
 * Lock order. A thread may take a lock only while it holds none of the same or a later line:
 *
 *  1. the lock of wire/upgrade.c, which the main thread holds during an upgrade
 *  2. the lock of upgrade/upgrade.c; key_lock in main.c
 *  3. table_lock in session.c, under which sessions_each() runs its callback
 *  4. deleg.lock; events->lock; conn->send_lock
 *  5. session->lock. Only an upgrade takes several, in the order of the table.
 *  6. every other lock: callback_queue->lock, served_file->lock, and those private to one file
 *
 * Each shared field names its lock. One that names none is atomic, or is set before other threads
 * can reach it.
 */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_SERVER_H
#define MOSIX_MFSFUSE_SERVER_BASE_SERVER_H

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "common/cleanup.h"
#include "common/net/stream.h"
#include "mfsfuse/wire/hash_table.h"
#include "mfsfuse/wire/wire.h"

struct mfs_ticket;

struct server {
	int root;         /* O_PATH of the served "/" */
	int proc;         /* /proc/self; the working directory of all threads is its fd/ */
	atomic_uint node; /* this node's number; 0 = unknown */
	uint64_t epoch;   /* random per process: tells clients that a restart lost their files */
	uint64_t era;     /* tells clients that a power cut lost changes (era.h); 0 = unknown */
	atomic_bool shutting_down; /* the node is shutting down and serves no other node */
	bool fine_times;           /* the kernel has them for some file systems (mounts.h) */
	unsigned int pins_max;
	atomic_uint pins;
};
extern struct server server;

/* ------------------------------------------------------------------ sessions */

struct cached_reply;
struct conn;
struct served_file;
struct lock_owner;
struct pin;
struct program_use;
struct held_dirs;
struct hold;
struct recall;
struct events;
struct writer;

struct session {
	uint8_t id[MFS_SESSION_SIZE];
	/* Each HELLO sets these again. */
	_Atomic uint32_t node;
	_Atomic uint32_t home; /* of the jobs that use the session; 0: the node's own programs */
	_Atomic uint64_t features; /* the client's: enum mfs_feature */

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
	struct request *in_flight; /* running requests, by xid */
	struct request *ordered;   /* see request_order.h */
	struct served_file *files;
	struct served_file *closing; /* released, but their descriptors are still open */
	struct lock_owner *lock_owners;
	unsigned int lock_waiters;      /* requests that wait for a lock */
	struct pin *pins, *pins_by_use; /* see session/pins.h */
	struct events *events;          /* the client's inotify watches, or NULL (file_events.c) */
	struct cached_reply *cached_replies; /* see cached_replies.h */
	struct held_dirs *held_dirs;         /* see ops/working_directories.h; or NULL */
	uint32_t failed_jobs[64];            /* see ops/records.h */
	unsigned int failed_jobs_next;
};

/* session.c */

/*
 * Finds or creates the session and takes a reference. *@ret_resumed is true if it existed. Returns
 * 0, -ENOMEM or -EUSERS.
 */
int session_get(const uint8_t id[MFS_SESSION_SIZE], struct session **ret, bool *ret_resumed);
void session_put(struct session *s);
/* Numbers a new connection. Call it before the client can send requests on that one. */
uint64_t session_number_conn(struct session *s);
/* Makes @c the session's connection and shuts down the previous one, unless a newer one exists. */
bool session_attach(struct session *s, struct conn *c, uint64_t number);
void session_detach(struct session *s, struct conn *c);
/* Frees the sessions whose grace period is over. Call this every few seconds. */
void sessions_expire(void);
void sessions_each(void (*fn)(struct session *s, void *arg), void *arg);
/* Returns the milliseconds (at least 1) since the session lost its connection; 0 if it has one. */
uint64_t session_disconnected_ms(struct session *s);
/* Shuts down the session's connection, so that the client has to reconnect. */
void session_shut(struct session *s);

/* ------------------------------------------------------------------ requests */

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
	bool waiting;    /* blocked on a file lock: a signal may wake its thread */
	bool is_ordered; /* this and the next three lines belong to request_order.c */
	struct request *prev, *next;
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
/* Ends a request that has run, and caches its reply if it must not run twice. */
void request_end(struct session *s, struct request *rq, struct reply *rp);

/* ops/table.c */

/*
 * Runs @rq with its user's identity. The thread also has the server's capabilities until the
 * operation calls request_become(). Returns 0 or a negative errno for the client.
 */
int request_run(struct request *rq, struct reply *rp);
/*
 * False for operations that get no reply. These stay out of the session's table of requests in
 * flight.
 */
bool op_has_reply(uint16_t op);
/* Returns the operation's name for statistics, or NULL if there is no such operation. */
const char *op_name(uint16_t op);
uint64_t op_count(uint16_t op);
/* True if the operation must not run twice, so that its reply has to be cached. */
bool op_must_run_once(uint16_t op);

/* connection.c */

/*
 * Starts the threads that serve a connection until it ends. Takes ownership of @st. @key is the
 * number of the connection's TLS key, or 0 for the client of this node, which needs none.
 */
int conn_start(struct stream *st, unsigned int key);
void conn_put(struct conn *c);
void conn_get(struct conn *c);
/* Shuts the socket down, so that its threads end. */
void conn_shut(struct conn *c);
/*
 * Queues a callback frame for the client without waiting for it to be sent. Returns false if there
 * is no connection, or no room for the frame.
 */
bool conn_callback(struct session *s, const struct mfs_hdr *h, const char *name);
/* True if the connection has no TLS, so that a reply can send file data with sendfile(). */
bool conn_has_no_tls(struct session *s);
/* Returns the number of the key of the session's connection, or 0 if it has none. */
unsigned int conn_key(struct session *s);

/* ------------------------------------------------------------------ inodes */

/* An O_PATH descriptor of the inode that a handle names. */
struct inode_fd {
	int fd;     /* -1: a directory that is shown empty */
	bool owned; /* inode_fd_done() closes fd */
	struct pin *pin;
	struct session *s;
};
#define INODE_FD_NULL {.fd = -1}

/* handles.c */

/* Call this once, after server.root is open. */
int handles_init(void);
int inode_fd_open(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret);
void inode_fd_done(struct inode_fd *n);
/* Like inode_fd_open(), but returns @empty (a negative errno) for a directory that is shown empty.
 */
int inode_fd_open_real(struct session *s, const struct mfs_fh *fh, int empty, struct inode_fd *ret);

/*
 * Gets the handle and attributes of @fd, which was found in @dir. With @hidden, describes it as an
 * empty directory.
 */
int inode_describe(struct session *s, int dir, int fd, bool hidden, struct mfs_attr *ret);
/* Gets the attributes only; ret->fh is all zero. */
int inode_stat(int fd, struct mfs_attr *ret);
/* Fills in the attributes for a handle of kind MFS_FH_EMPTY. */
void inode_stat_empty(const struct mfs_fh *fh, struct mfs_attr *ret);
/* True for /proc, /sys, /dev and /run. They are local to each node, and jobs have their own. */
bool name_is_hidden(const struct mfs_fh *dir, const char *name);

/* Reopens @fd with the thread's current credentials. Returns a descriptor or a negative errno. */
int reopen_fd(int fd, int flags);
/*
 * "N" for descriptor N: a path relative to the working directory. fd_link() and fd_reopen() need
 * /proc in the root directory, which a served tree (--root) does not have.
 */
struct fd_path {
	char s[16];
};
struct fd_path fd_path(int fd);
/* Gets the path that the kernel reports for @fd. Returns 0 or a negative errno. */
int fd_read_path(int fd, char ret[PATH_MAX]);

/* ------------------------------------------------------------------ open files */

/* A file or directory that a client has open. The client chooses its id. */
struct served_file {
	uint64_t id;
	struct mfs_fh node;
	int fd;
	int flags;
	bool dir;
	bool is_remote;      /* on a network file system */
	atomic_bool appends; /* `fd` has O_APPEND */
	unsigned int refs;   /* protected by the session's lock */
	atomic_bool no_sendfile;
	atomic_bool flocked;
	atomic_int flock_fd; /* holds the flock: `fd`, or a description that the file has joined */
	atomic_bool flock_shared;    /* another copy of the job may hold that description too */
	atomic_bool was_offered;     /* @fd may have become a description that a user shares */
	bool has_open_grant;         /* has MFS_GRANT_WHILE_OPEN */
	atomic_bool has_write_gate;  /* see delegation/write_behind.c */
	uint64_t write_refused_ms;   /* last refusal of MFS_GRANT_WRITES; deleg.lock */
	struct writer *writer;       /* NULL if the file is read-only */
	struct program_use *program; /* see running_programs.h; or NULL */
	pthread_mutex_t lock;        /* protects `pos`, the position in a directory */
	uint64_t pos;
	UT_hash_handle hh;               /* protected by the session's lock */
	struct served_file *prev, *next; /* in the session's `closing` */
};

struct new_file {
	int fd;
	int flags;
	struct writer *writer; /* or NULL */
	bool may_map;          /* the client lets programs map it */
	uint64_t grants;       /* the grants in the reply */
};

/* session.c */

/*
 * Adds an open file to the session. Takes ownership of descriptor and writer, even on failure.
 * Returns -EEXIST if @id is in use.
 */
int served_file_add(struct session *s, uint64_t id, const struct mfs_fh *node,
		    const struct new_file *n);
/* Finds an open file and takes a reference. Returns 0 or -EBADF. */
int served_file_get(struct session *s, uint64_t id, struct served_file **ret);
/* The same for any open file of the inode. */
int served_file_get_by_node(struct session *s, const struct mfs_fh *node, struct served_file **ret);
bool session_is_closing(struct session *s, const struct mfs_fh *node);
void served_file_put(struct session *s, struct served_file *f);
/* Returns how the session has the inode open (enum mfs_use), or 0. Searches all its files. */
unsigned int session_uses(struct session *s, const struct mfs_fh *node);
void served_file_release(struct session *s, uint64_t id);

struct file_ref {
	struct session *s;
	struct served_file *f;
};
void file_ref_done(struct file_ref *r);
#define _cleanup_file_ref_ _cleanup_(file_ref_done)
#define _cleanup_inode_fd_ _cleanup_(inode_fd_done)

/* ------------------------------------------------------------------ operations */

/* ops/inode.c */
int op_lookup(struct request *rq, struct reply *rp);
int op_parent(struct request *rq, struct reply *rp);
int op_getattr(struct request *rq, struct reply *rp);
int op_setattr(struct request *rq, struct reply *rp);
int op_readlink(struct request *rq, struct reply *rp);
int op_access(struct request *rq, struct reply *rp);
int op_statfs(struct request *rq, struct reply *rp);

/* ops/names.c */
int op_mknod(struct request *rq, struct reply *rp);
int op_mkdir(struct request *rq, struct reply *rp);
int op_symlink(struct request *rq, struct reply *rp);
int op_link(struct request *rq, struct reply *rp);
int op_unlink(struct request *rq, struct reply *rp);
int op_remove(struct request *rq, struct reply *rp);
int op_rmdir(struct request *rq, struct reply *rp);
int op_rename(struct request *rq, struct reply *rp);

/* ops/open.c */
int op_open(struct request *rq, struct reply *rp);
int op_create(struct request *rq, struct reply *rp);
int op_tmpfile(struct request *rq, struct reply *rp);
int op_reopen(struct request *rq, struct reply *rp);
int op_opendir(struct request *rq, struct reply *rp);
int op_release(struct request *rq, struct reply *rp);

/* ops/data.c, unless another file is named */
int op_read(struct request *rq, struct reply *rp);
int op_write(struct request *rq, struct reply *rp);
int op_patch(struct request *rq, struct reply *rp);
int op_readdir(struct request *rq, struct reply *rp); /* ops/readdir.c */
int op_list(struct request *rq, struct reply *rp);    /* ops/readdir.c */
int op_fsync(struct request *rq, struct reply *rp);
int op_fallocate(struct request *rq, struct reply *rp);
int op_lseek(struct request *rq, struct reply *rp);
int op_copy(struct request *rq, struct reply *rp);
int op_answer(struct request *rq, struct reply *rp); /* questions.c */
int op_uses(struct request *rq, struct reply *rp);   /* sharing/uses.c */

/* ops/xattr.c */
int op_setxattr(struct request *rq, struct reply *rp);
int op_getxattr(struct request *rq, struct reply *rp);
int op_listxattr(struct request *rq, struct reply *rp);
int op_removexattr(struct request *rq, struct reply *rp);

/* delegation/recalls.c */
int op_delegate(struct request *rq, struct reply *rp);
int op_recalled(struct request *rq, struct reply *rp);
int op_return(struct request *rq, struct reply *rp);

/* file_events.c */
int op_events(struct request *rq, struct reply *rp);

/* ops/lock.c, unless another file is named */
int op_flush(struct request *rq, struct reply *rp);
int op_getlk(struct request *rq, struct reply *rp);
int op_setlk(struct request *rq, struct reply *rp);
int op_flock(struct request *rq, struct reply *rp);
int op_offer_locks(struct request *rq, struct reply *rp);
int op_join_locks(struct request *rq, struct reply *rp);
int op_forget(struct request *rq, struct reply *rp); /* ops/inode.c */
int op_cancel(struct request *rq, struct reply *rp);
/* Ends the record locks that belong to the open file @file. */
void lock_owners_release(struct session *s, uint64_t file);
void lock_owners_free(struct session *s);
/*
 * Tells the clients that have joined the offer @ticket that it lacks its locks: they must connect
 * again, and then fail to retake them.
 */
void lock_owners_lose(const struct mfs_ticket *ticket);
bool lock_owners_has_lost(struct session *s);
/* Installs the handler of the signal that interrupts a wait for a lock. Call this once. */
void lock_signal_init(void);
/* Cancels the request, and wakes it if it waits for a lock. The caller holds the session's lock. */
void request_cancel(struct request *rq);

/* ops/table.c, unless another file is named */

/*
 * Makes the thread act as the request's user until the next credentials_raise(). Note that
 * inode_fd_open(), inode_describe() and mutation_end() call that function.
 */
int request_become(const struct request *rq);
/* True if the request's client supports @feature (enum mfs_feature). */
bool request_has_feature(const struct request *rq, uint64_t feature);
/*
 * Finds the request's open file. It must be a directory if @dir is set, and must not be one
 * otherwise.
 */
int request_file(struct request *rq, bool dir, struct file_ref *ret); /* ops/data.c */
/*
 * Waits for the writes to a local file that are under way. Linux sets the times at their start, so
 * no time would ever show a client that the bytes read meanwhile are old.
 */
void file_await_writes(int fd); /* ops/data.c */
/* Returns the error that close(2) would report now, as NFS does for a full disk. */
int served_file_flush(const struct served_file *f); /* ops/data.c */
/*
 * Returns a descriptor for the request's inode. It prefers that of the open file, which works even
 * after the last unlink. @empty is the error for a directory that is shown empty.
 */
int request_inode(struct request *rq, int empty, struct file_ref *file, struct inode_fd *node);
/* Opens the request's directory as the request's user. */
int request_opendir(struct request *rq); /* ops/open.c */
/* Puts the attributes of @fd, which is the request's own inode, into the reply. */
int request_put_attr(const struct request *rq, int fd, struct reply *rp);
/* Parses a request body that consists of a single name. */
int request_name(const struct request *rq, char ret[MFS_NAME_MAX + 1]);

#endif
