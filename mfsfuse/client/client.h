/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Types and functions shared by all parts of mosix-mfs, the FUSE client.
 *
 * A FUSE thread turns the kernel's request into a call (struct call), sends it and takes the next
 * request. Each peer (another node, or this one) has a thread that connects, receives replies and
 * answers the kernel. When a connection breaks, calls wait for the next one and are sent again; if
 * none comes in time, they fail with EHOSTUNREACH. A watchdog thread ends calls that time out or
 * whose caller was killed (session/watchdog.c).
 *
 * Lock order. A thread may take a lock only while it holds none of the same or a later line:
 *
 *  1. the lock of wire/upgrade.c, which the main thread holds during an upgrade
 *  2. peer->grants_lock, and the lock of sealed/descriptions.c
 *  3. the locks of cache/cached_names.c, transport/peers.c and inotify/subscriptions.c
 *  4. peer->lock
 *  5. the lock of inodes.c
 *  6. every other lock, except:
 *  7. the locks of saved_state.c and open_requests.c
 *  8. the lock of closes.c
 *
 * Each shared field names its lock. One that names none is atomic, or is set before other threads
 * can reach it. The kernel orders some accesses: it sends no request about an inode or open file
 * before it has the answer that introduced it, and releases a file only after its last answer.
 * ThreadSanitizer sees that order, because each request and answer passes open_requests.c's lock.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CLIENT_H
#define MOSIX_MFSFUSE_CLIENT_CLIENT_H

#define FUSE_USE_VERSION FUSE_MAKE_VERSION(3, 17)
#include <fuse3/fuse_lowlevel.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/net/stream.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/cached_attributes.h"
#include "mfsfuse/client/cache/mirrors.h"
#include "mfsfuse/client/cache/writable_dirs.h"
#include "mfsfuse/client/dispatch/write_behind.h"
#include "mfsfuse/client/inodes/unsynced.h"
#include "mfsfuse/wire/hash_table.h"

#define NODE_MAX 65535u
#define NODE_NAME_MAX 64

/* Numbers of the inodes that the client makes up. Those of files begin at CLIENT_INO_FIRST. */
#define CLIENT_INO_PEER 0x10000u      /* + node: the node's "/" */
#define CLIENT_INO_LINK 0x20000u      /* + node: the symlink with the node's name; + 0: to "/" */
#define CLIENT_INO_ELSEWHERE 0x30000u /* REPLAY_ELSEWHERE, see inotify/replay.h */
#define CLIENT_INO_HOME 0x30000u      /* + node: the root as that node and its jobs see it */
#define CLIENT_INO_FIRST 0x40000u

struct client {
	struct fuse_session *se;
	struct fuse_session *sealed_se; /* of the sealed mount (sealed/operations.h), or NULL */
	unsigned int timeout_ms;        /* how long a call may wait for an unreachable node */
	_Atomic uint32_t self;          /* this node's number; 0: unknown */
	bool no_tls;                    /* connect to servers without TLS */
	const char *server_sock;        /* socket of this node's server */
	atomic_bool expires_absence;    /* the kernel can expire negative entries */
};
extern struct client client;

/* ------------------------------------------------------------------ threads */

/*
 * Work that may block on the kernel or on a server. Each peer has its own threads for each kind of
 * task, so an unresponsive peer delays no other.
 */
struct task {
	struct task *prev, *next;
	void (*run)(struct task *t);
};

enum task_kind {
	TASK_DELEG,       /* makes the kernel drop what is no longer delegated */
	TASK_PAGES,       /* makes the kernel drop a file's pages, for a lock */
	TASK_FIRST_PAGES, /* sends the first page, which TASK_PAGES waits for */
	TASK_RECOVER,     /* looks up inodes that the server has lost */
	TASK_QUESTIONS,   /* see questions.h */
	TASK_LOCKS,       /* see sealed/locks.h */
	TASK_DUPLICATES,  /* see ops/duplicates.h */
	TASK_SIZES,       /* see cache/kernel_size.h */
	TASK_KINDS,
};

/* A thread pool. Threads start on demand and exit after being idle for a while. */
struct workers {
	pthread_mutex_t lock; /* protects the rest */
	pthread_cond_t cond;
	struct task *tasks;
	unsigned int waiting; /* tasks that no thread has taken */
	unsigned int threads, idle;
};

/* ------------------------------------------------------------------ peers */

#define PEER_SILENCE_MS 5000u /* then a connection counts as broken */

struct peer {
	uint32_t number;
	uint32_t view;             /* 0, or the home of the jobs that use this view: peer_view() */
	_Atomic uint64_t features; /* the server's: enum mfs_feature */
	atomic_uint inotify_watches; /* inotify watches on its inodes (inotify/subscriptions.c) */
	struct {
		atomic_uint_fast64_t requests; /* kernel requests sent to the server */
		atomic_uint_fast64_t read_bytes, written_bytes;
	} counts;
	struct workers workers[TASK_KINDS];

	/* Protected by the lock of transport/peers.c. */
	struct peer *next_view; /* next view of the same node; view 0 heads the list */
	bool listed;            /* still in the table of nodes */

	/* Configuration. A change needs that lock and `lock`; either is enough for reading. */
	char name[NODE_NAME_MAX];
	struct sockaddr_in addr;
	bool self;

	/* For the peer's thread only. */
	uint32_t wrong_node; /* the wrong node that answered at this address, last logged */
	uint64_t epoch;      /* the server's; changes when it restarts */
	uint64_t era;        /* the server's, see unsynced.h; 0: unknown */
	bool needs_reopen;   /* the server has lost our open files */
	bool has_lost_locks; /* and our locks, which were free for a while */

	atomic_bool has_watched_locks; /* see lock_notices.h */

	/* Protected by the lock of inodes.c. */
	uint64_t unknown_recall; /* number of the last recall of an unknown inode */

	/* Held while processing a recall, and while using a grant outside the peer's thread. */
	pthread_mutex_t grants_lock;
	/* The peer's thread changes these under both locks; others need either for reading. */
	bool deleg_on;             /* delegations are in force (cache/delegations.c) */
	uint64_t deleg_min_age;    /* minimum age of a reply that may be cached */
	uint64_t deleg_generation; /* counts how often all delegations were lost */

	/* Protects the rest. The peer's thread reads without it what no other thread changes. */
	pthread_mutex_t lock;
	pthread_cond_t cond;

	/* The connection. Only the peer's thread creates, reads and frees the stream. */
	struct stream *stream; /* NULL: not connected */
	int wake_fd;           /* eventfd that wakes the peer's thread; -1: no thread yet */
	bool broken;           /* the connection must be closed */
	bool is_corked;
	unsigned int gathered; /* calls behind that cork */
	bool wanted;           /* a call or open file needs the connection */
	bool connect_failed;   /* the last attempt to connect failed, and that was logged */
	uint64_t connect_failed_since;
	uint64_t down_since;      /* milliseconds */
	uint64_t last_connect_ms; /* end of the last attempt to connect */
	uint64_t session_count;   /* sessions with the server; changes only without a stream */

	/* Delegations. */
	bool deleg_supported;    /* the server supports delegations */
	bool deleg_requested;    /* MFS_OP_DELEGATE is in flight */
	uint64_t dir_changes;    /* counts starts and ends of our own directory changes */
	uint64_t dir_changed_ms; /* when the last one ended, or a lookup prolonged its burst */
	struct write_window write_window;
	unsigned int records; /* under way (dispatch/records.h) */
	size_t record_bytes;
	pthread_cond_t record_ended;
	struct mirrors mirrors;
	unsigned int pending_invalidations; /* inodes that the kernel is being told to drop */
	unsigned int dir_changes_in_flight; /* our own directory changes in flight */
	unsigned int unswept_drops;         /* see readers_on_drop() */
	unsigned int drops_in_sweep;        /* those of them that the current round covers */
	unsigned int reopening;             /* local opens that are being sent to the server */
	unsigned int reopening_unleased;    /* those of them on NFS, which may hang */
	pthread_cond_t reopened;            /* signals the end of each */

	struct call *calls; /* calls that await a reply, by xid, oldest first */
	struct call *queue; /* calls that wait for the socket; the first may be partly sent */
	struct file *files; /* open files, by number */
};

/* A node's view for its own jobs lies in the sealed mount, and every other in the ordinary one. */
static inline bool peer_is_sealed(const struct peer *p)
{
	return p->view == p->number;
}

static inline struct fuse_session *peer_session(const struct peer *p)
{
	return peer_is_sealed(p) ? client.sealed_se : client.se;
}

/* session/thread.c */

/* Sends a message that has no reply: op, node, a and b of @h. Drops it if memory is short. */
void peer_notify(struct peer *p, const struct mfs_hdr *h);
/* The same for a caller that holds the peer's lock. */
void peer_notify_locked(struct peer *p, const struct mfs_hdr *h);

/* transport/peers.c */

/* Queues the task for one of the peer's threads. */
void peer_work(struct peer *p, enum task_kind kind, struct task *t);

/* Returns the peer with that node number, or NULL. Peers are never freed. */
struct peer *peer_find(uint32_t number);
/*
 * Returns a separate peer for the same node, for jobs whose home is @home.
 *
 * The kernel allows only one path per directory: if a job used the same directories as other
 * processes, those would lose the path of their working directory. So each view is a different node
 * to the kernel, with its own inodes and its own session at the server.
 */
struct peer *peer_view(struct peer *p, uint32_t home);
/* Returns the number by which the next mosix-mfs finds the peer again with peer_by_record(). */
uint32_t peer_record(const struct peer *p);
struct peer *peer_by_record(uint32_t record);
struct peer *peer_by_name(const char *name);
/* Returns the listed peer with the lowest number above @number, or NULL. */
struct peer *peer_after(uint32_t number);
/* Copies the name of the node, which a new configuration may change. */
void peer_name(const struct peer *p, char ret[NODE_NAME_MAX]);
bool peer_is_self(struct peer *p);
/* Walks all peers and their views. NULL stands before the first and after the last. */
struct peer *peer_next(const struct peer *p);
struct node_config {
	uint32_t number;
	const char *name;
	struct sockaddr_in addr;
	bool self;
};
int peer_configure(const struct node_config *c);
/* Unlists every node that peer_configure() has not named since the last sweep. */
void peers_sweep(void);
void peers_set_key(const uint8_t key[32]);
bool peers_key(uint8_t ret[32]);

/* session/thread.c */

/* Sends or queues the call; without a connection, requests one. Needs the peer's lock. */
void peer_send(struct peer *p, struct call *c);
/* Asks the peer's thread to connect. */
void peer_want(struct peer *p);
/* While @on, no peer begins to connect. */
void peers_hold_connections(bool on);
/* Wakes the peer's thread. Other threads need the peer's lock. */
void peer_kick(struct peer *p);
/* Returns the time at which the call stops waiting for a connection; 0 while connected. */
uint64_t peer_deadline(const struct peer *p, const struct call *c);

/* ------------------------------------------------------------------ inodes */

struct inode {
	uint64_t id;
	struct peer *peer; /* NULL: the root. Forms a hash key together with fh */
	struct mfs_fh fh;
	struct inode_rec *rec; /* its record in the saved state */
	atomic_uint locks; /* nonzero: record locks were taken, so close must reach the server */
	atomic_bool was_locked;    /* a program here has ever locked it */
	atomic_bool has_pages;     /* the kernel may have cached pages since the last lock */
	atomic_bool kernel_caches; /* the kernel may cache something of this inode */
	atomic_bool has_loose_acl; /* see opening_limit_seconds() */
	atomic_bool is_twin;       /* see inode_give_handle() */
	struct unsynced unsynced;  /* our changes that a power cut may lose */

	_Atomic uint64_t kernel_size; /* see cache/kernel_size.h */
	_Atomic int64_t appended_ms;  /* when a program here last did so; 0: never */
	atomic_bool writes_alone;     /* see ops/shared_pages.h */
	uint64_t shared_ms;           /* when the server last ended that; peer's thread only */

	_Atomic uint64_t page_doubt, ended_page_doubt; /* see cache/kept_pages.c */

	/* Protected by the lock of inodes.c. */
	uint64_t nlookup;       /* the kernel's references */
	unsigned int refs;      /* references of calls and files */
	uint64_t referenced_ms; /* when the kernel was last given a reference */
	struct mfs_attr attr;   /* as last seen */
	bool attr_known;
	bool racy;            /* cached pages may date from an MFS_ATTR_RECENT moment */
	bool has_new_ctime;   /* see inode_take_new_ctime() */
	uint8_t mtime_shifts; /* see inode_shift_time() */
	bool stamp_known;     /* the kernel's pages match `stamp` */
	struct stamp {
		uint64_t size;
		int64_t mtime, ctime;
		uint32_t mtime_ns, ctime_ns;
	} stamp;
	struct place *place;       /* where it was last found; NULL: unknown */
	struct inode *next_cached; /* for temporary lists */
	UT_hash_handle by_id, by_key, by_place;

	/* The peer's thread sets it under that lock and peer->grants_lock; others need either. */
	uint64_t last_recall; /* the number of the last recall */

	/*
	 * Protected by the peer's lock. A grant is stored as peer->deleg_generation + 1, so it
	 * lapses when delegations are lost.
	 */
	uint64_t grant;             /* grant of a file, or of a directory's attributes */
	uint64_t open_grants;       /* what came with that grant: enum mfs_grant */
	uint64_t search_grant;      /* grant: everybody may search the directory */
	bool grant_list;            /* everybody may also read the directory */
	struct mfs_attr grant_attr; /* the attributes that the grants cover */
	struct attr_grant stat_grant;
	struct write_grant write_grant;
	struct mirror *mirror; /* or NULL */
	uint64_t dir_changes;  /* counts starts and ends of our own changes in this directory */
	uint64_t grant_count;  /* counts new grants of the directory's attributes */
	uint64_t listed_grant_count; /* grant_count when the kernel cached the entries */
	uint64_t listed_until;       /* ms until which the kernel may cache the entries */
	uint64_t attrs_listed_until; /* ms until which listings need no attributes */
	struct known_dir *known_dir; /* see cache/known_directories.h; or NULL */
	struct dir_writer writer;
	char *target;                /* of a symbolic link */
	struct stamp target_stamp;   /* of a pinned link, when it had that target */
	struct file *files;          /* those in the peer's table */
	struct file *logged;         /* the file whose records are all of its changes; or NULL */
	struct file *reader;         /* see sealed/readers.h; or NULL */
	unsigned int flocks_closing; /* closed files whose flock the server may still hold */

	/* Protected by the lock of ops/shared_pages.c. */
	unsigned int page_drops; /* page drops, queued or running */
	bool dropping_pages;     /* a drop is running; next_drops wait for it */
	struct task *next_drops;
	bool first_page_waits; /* the first page must be sent after the others */

	/* Protected by the lock of cache/refused_mappings.c. */
	unsigned int unmappable; /* open files that must not be mapped */
	unsigned int mappable;   /* open files that may be mapped */
	atomic_uint mappable_rw; /* mappable files that are open for writing */
	unsigned int rivalled;   /* those of them that only the tether keeps from being mapped */
	uint64_t job_arrived_ms; /* ms when a job that has it open moved here; 0: never */

	/* Protected by the lock of inotify/subscriptions.c. */
	atomic_uint watchers;         /* users who watch it with inotify */
	unsigned int denied_watchers; /* watching users who may not read it */

	/* Each is protected by the lock of the file that it names. */
	struct page_copy *page_copies;    /* copies of pages that may be mapped (page_copies.c) */
	struct cached_name *cached_names; /* cached names in this directory (cached_names.c) */
	struct denied *denied;            /* users who may not use it (denied_names.c) */
};

/* inodes.c */

/* Returns a counted reference, or NULL. */
struct inode *inode_get(fuse_ino_t id);
void inode_ref(struct inode *i);
void inode_put(struct inode *i);
void inode_putp(struct inode **i);
#define _cleanup_inode_ _cleanup_(inode_putp)
/*
 * Returns the inode that a reply describes, creating it if necessary, with one reference for the
 * kernel and one for the caller. Sets *ret_known (may be NULL) if the kernel already knew it.
 */
struct inode *inode_learn(struct peer *p, const struct mfs_attr *a, uint64_t parent,
			  const char *name, bool *ret_known);
/*
 * Returns true if the inode's attributes are good enough to answer a lookup; takes references and
 * sets *ret_known as inode_learn() does. On false, *ret_inode is NULL or holds a reference.
 * That may be the last one, so the caller must put it with no lock held.
 */
bool inode_for_lookup(uint64_t id, struct mfs_attr *ret, struct inode **ret_inode, bool *ret_known);
/* Returns a counted reference, or NULL. */
struct inode *inode_find(struct peer *p, const struct mfs_fh *fh);
/* Like inode_find(), and records the recall's number, even if we learn of the inode only later. */
struct inode *inode_recalled(struct peer *p, const struct mfs_fh *fh, uint64_t number);
/* Resets the recall numbers, because a new server counts from the beginning. */
void inodes_forget_recalls(struct peer *p);
/* Calls @fn for each inode of @p that the kernel may cache. @fn must put the reference. */
void inodes_each_cached(struct peer *p, void (*fn)(struct inode *i));
/* Calls @fn for each inode of @p, with the table's lock held. */
void inodes_each(struct peer *p, void (*fn)(struct inode *i));
void inode_forget(fuse_ino_t id, uint64_t count);
/*
 * Returns a counted reference to the inode last found as @name in @parent; NULL if the kernel knows
 * none.
 */
struct inode *inode_at(uint64_t parent, const char *name);
/* Records that we have removed or replaced @name in @parent. */
void inode_name_deleted(uint64_t parent, const char *name);
/*
 * Gets the attributes of an inode that the server no longer finds. Returns false if the kernel must
 * get ESTALE instead.
 */
bool inode_deleted_attr(struct inode *i, struct mfs_attr *ret);
/* Returns true if the kernel knows the inode and last found it as @name in @parent. */
bool inode_is_at(struct inode *i, uint64_t parent, const char *name);
/* Returns a number that no inode has or ever will have. */
uint64_t inode_unused_id(void);
/* Returns a counted reference to the directory where the inode was last found, or NULL. */
struct inode *inode_parent(struct inode *i);
/* True if @test passes for each directory from there up to the peer's "/". It may take no lock. */
bool inode_all_above(const struct inode *i, bool (*test)(const struct inode *dir));
/* Like inode_parent(), and copies the name under which the inode was last found. */
struct inode *inode_place(struct inode *i, char ret_name[MFS_NAME_MAX + 1]);
/*
 * Stores new attributes; @opened says that the file is being opened. Returns false if the caller
 * must make the kernel drop its pages, true if the kernel's own check of size and mtime is enough.
 */
bool inode_update(struct inode *i, const struct mfs_attr *a, bool opened);
/* Stores attributes that the kernel does not get. */
void inode_note(struct inode *i, const struct mfs_attr *a);
/* Returns true, once, if only the ctime has changed: a writer may have set the mtime back. */
bool inode_take_new_ctime(struct inode *i);
/* True if the next inode_update() will make its caller drop the pages. */
bool inode_is_racy(const struct inode *i);
/* Makes that true again, if the caller of inode_update() has left the pages. */
void inode_doubt_pages(struct inode *i);
/*
 * Shifts the mtime by a few nanoseconds to a value that is new to the kernel, which then drops its
 * pages.
 */
void inode_shift_time(struct inode *i, struct stat *st);
/* Returns true if neither our writes nor later replies show a change of contents since @a. */
bool inode_is_unchanged(struct inode *i, const struct mfs_attr *a);
/* Returns true if the kernel may be about to process a reply that introduces the inode. */
bool inode_is_arriving(struct inode *i);
/* Records that we have, or may have, changed the file's contents. */
void inode_changed(struct inode *i);

void inode_lock_taken(struct inode *i);
/* Marks the inode as free of record locks, unless one was taken since i->locks was @locks. */
void inode_locks_over(struct inode *i, unsigned int locks);
/* Counts one more reference for the kernel. */
void inode_ref_kernel(struct inode *i);
/* Returns the peer's "/", with references as in inode_learn(). */
struct inode *inode_of_peer(struct peer *p);
/* An unborn file (ops/new_files.h) has such a handle, which names nothing at the server. */
struct mfs_fh inode_unborn_handle(uint64_t mount, uint64_t file);
bool inode_handle_is_unborn(const struct mfs_fh *fh);
/* Gives it its real one. False if another inode has that too; this one then caches nothing. */
bool inode_give_handle(struct inode *i, const struct mfs_attr *a);
/* Returns i->fh. Only its kind and mount can be read without this, if the file may be unborn. */
struct mfs_fh inode_handle(const struct inode *i);
/* Returns the attributes as last seen. */
struct mfs_attr inode_attr(struct inode *i);
bool inode_is_dir(const struct inode *i);
/* attributes.c */
struct stamp stamp_of(const struct mfs_attr *a);
/* The first compares size and mtime, the second also the ctime. */
bool stamp_is_same_data(struct stamp a, struct stamp b);
bool stamp_is_same_version(struct stamp a, struct stamp b);

void attr_to_stat(const struct mfs_attr *a, struct stat *st);
/*
 * Reads attributes from a reply of @p. Makes the inode number unique across nodes and devices,
 * because the kernel sees all files on one device.
 */
void attr_get(const struct peer *p, struct unpacker *in, struct mfs_attr *ret);
/* Makes @ino unique in the same way; @dir has the attributes of its directory. */
uint64_t attr_ino(const struct peer *p, const struct mfs_attr *dir, uint64_t ino);

/* inodes.c */

/*
 * inodes_restore() restores the inodes that an earlier process left. Once the files are restored
 * too, inodes_sweep() frees the inodes that have no reference.
 */
int inodes_restore(void);
void inodes_sweep(void);

/* ------------------------------------------------------------------ open files */

enum file_role {
	FILE_OF_KERNEL,
	/* The kernel knows none of these three (sealed/implied_files.h). */
	FILE_READER,      /* stands for all programs that have the inode open */
	FILE_WRITER,      /* serves a burst of writes */
	FILE_DESCRIPTION, /* holds the locks of one open file description */
	/* The kernel holds one pin of such a file, which ends with its last (ops/new_files.h). */
	FILE_LOGGED,
	FILE_LOGGED_CLOSED, /* only in its record: the kernel has released it */
	FILE_LISTER,        /* see sealed/listers.h */
};

struct file {
	uint64_t id; /* also its number at the server */
	struct inode *inode;
	struct peer *peer;
	int flags;
	uint32_t uid, gid; /* who opened it; used for the kernel's own requests */
	uint64_t job;      /* as in its record, unless it was restored */
	bool dir;
	uint8_t role;               /* enum file_role */
	struct job_log *log;        /* a counted reference, or NULL */
	atomic_uint pins;           /* threads and calls that use a file with a role */
	bool no_maps, maps_counted; /* see cache/refused_mappings.h */
	bool has_held_maps;
	atomic_bool is_rivalled;
	uint64_t page_doubt;  /* the inode's, when the kernel got this file */
	struct file_rec *rec; /* its record in the saved state */
	atomic_int err;       /* the server could not reopen it, or its locks are lost */
	/* A directory's fetched entries (ops/readdir.c). The kernel sends one request at a time. */
	struct listing *listing;
	unsigned int
		reported_losses; /* power cuts reported on it (unsynced.h); peer's thread only */

	/* Protected by the peer's lock. */
	bool local;                      /* a local open */
	unsigned int opening;            /* REOPEN calls in flight */
	bool released;                   /* released by the kernel: start no new call on it */
	bool flushed;                    /* a descriptor may be closed, perhaps the last */
	int64_t locked_ms;               /* since when lock_notices.c watches its locks */
	struct first_bytes *first_bytes; /* contents that came with OPEN (first_bytes.c) */
	uint64_t wrote_ms;               /* when it was created or last written */
	uint64_t last_early_write;       /* last early-answered write in flight, or 0 */
	int64_t check_ms;                /* when to check whether a reader or lister is needed */
	pid_t lister;                    /* the thread whose lister it is */
	bool is_listing_granted;         /* a recall would drop all that it has listed */
	bool closing;                    /* implied_close_if() has it in its list */
	bool is_unborn;                  /* see ops/new_files.h */
	uint64_t logged_size;            /* valid while it is inode->logged */
	bool was_missed;                 /* the last check found no user */
	struct file *next_closing;
	struct file *prev, *next; /* in inode->files */
	struct held_lock *locks;  /* record locks taken through it */
	UT_hash_handle hh;
};

/* ops/open.c */

/* Without @req, the file belongs to root. */
struct file *file_new(fuse_req_t req, struct inode *i, int flags, bool dir);
/* Records the file, and adds it to the peer's table. Returns false if there is no room. */
bool file_add(struct file *f, struct inode *i);
/* The second half of that. Needs the peer's lock. */
bool file_list(struct file *f);
/* Ends a file of that table, also at the server if it is open there. */
void file_close(struct file *f);
/* Answers an OPEN with a file of that table, so that the kernel drops its pages. */
void file_answer_open(fuse_req_t req, struct file *f, struct fuse_file_info fi);
/* Drops a pin and clears *@f, unless that is NULL. Call it with no lock held. */
void file_unpinp(struct file **f);
#define _cleanup_pin_ _cleanup_(file_unpinp)
/* Writes the file's record to the saved state. Returns false if there is no room. */
bool file_record(struct file *f, struct inode *i);
/* Convert between a file and the handle that the kernel uses for it. */
uint64_t file_handle(const struct file *f);
struct file *file_of(const struct fuse_file_info *fi);
/* Returns the peer's open file with that number, or NULL. Needs the peer's lock. */
struct file *file_find(struct peer *p, uint64_t id);
int files_restore(void);
/* Frees the file, and releases it at the server if @at_server. */
void file_free(struct file *f, bool at_server);
/* Makes the server close a file number that may be open there but is not open here. */
void file_release_number(struct peer *p, uint64_t id);
/*
 * Returns the number of an open file of the inode, or 0. The server needs one to reach an inode
 * that has no name any more.
 */
uint64_t file_hint(struct inode *i);

/* ------------------------------------------------------------------ calls */

struct result {
	int err; /* 0 or a positive errno */
	const struct mfs_hdr *h;
	struct unpacker in;
};

typedef void call_fn(struct call *c, struct result *r);

/* The peer's lock protects a call while it is in peer->calls or peer->queue; else one thread has
 * it. */
struct call {
	struct peer *peer;
	struct mfs_hdr h; /* h.xid identifies the call */
	uint8_t *msg;     /* header and body */
	struct packer out;
	size_t len, sent; /* bytes of msg: in all, and sent so far */
	/* The peer's session_count when it was first sent; 0 if an earlier process sent it. */
	uint64_t first_session;
	bool in_calls, sent_once, queued, no_reply;
	bool busy;           /* a thread is submitting or finishing it: others leave it alone */
	bool parked;         /* in the table, but unsent until call_unpark() */
	bool awaits_turn;    /* unsent for now: see lock_must_wait() and records_admit() */
	bool must_arrive;    /* send it even if the caller stops waiting */
	bool may_linger;     /* nobody waits for it, so it may share a packet with later calls */
	bool is_undo;        /* undoes a lock whose caller stopped waiting */
	bool waits_for_lock; /* any signal interrupts it */
	bool changes_locks;  /* takes or releases locks */
	bool interrupted;
	bool stale_retried; /* ESTALE is final */
	uint64_t start;     /* milliseconds */
	fuse_req_t req;     /* NULL: no kernel request waits (any more) */
	pid_t pid;
	uint64_t job;        /* for a call without a pid: the job that has opened its file */
	struct job_log *log; /* that it is a record of, or must follow; a counted reference */
	uint64_t log_mark;
	fuse_req_t *early_req; /* see record_send() */
	call_fn *done;

	/* Context for done(). call_free() releases the references. */
	struct inode *inode, *inode2;
	struct file *file, *pinned;
	char *name;
	struct fuse_file_info fi;
	size_t size;
	uint64_t off;
	uint64_t dir_changes;    /* peer->dir_changes when the call was sent */
	uint64_t mirror_version; /* of the inode's mirror when the call was sent; 0: none */
	bool is_append;          /* to that mirror */
	struct write_rec *rec;   /* a write that was answered early */
	uint64_t parked_xid;     /* xid of a parked call that waits for this one; 0: none */
	uint64_t piece_version;  /* see pieces_call() */

	UT_hash_handle hh;
	struct call *prev, *next; /* in peer->queue */
};

/* dispatch/sending.c */

/*
 * Creates a call about @i for the kernel's request @req (may be NULL), with @room bytes for the
 * body in c->out. Takes its own reference to @i. On failure, answers @req and returns NULL.
 */
struct call *call_new(fuse_req_t req, enum mfs_op op, struct inode *i, size_t room);
/* Returns true if the caller is criu, dumping or restoring a job. */
bool request_is_from_criu(fuse_req_t req);

/* kernel_session.c */

/*
 * Returns the kernel's number of this thread's current request. The number stays the same when the
 * kernel resends the request to the next mosix-mfs.
 */
uint64_t request_number(void);
/* Returns true if an earlier process received the current request and may have carried it out. */
bool request_is_resent(void);
/* These make the current request of one thread that of another. */
uint64_t request_context(void);
void request_adopt(uint64_t context);

/* dispatch/sending.c */

/* Like call_new(), but without a kernel request or an inode. */
struct call *call_new_internal(struct peer *p, enum mfs_op op, const struct mfs_fh *fh,
			       size_t room);
/* Returns an xid that neither this process nor an earlier one has used. */
uint64_t call_next_xid(void);
/* Returns the peer's waiting call with that number, or NULL. Needs the peer's lock. */
struct call *call_find(struct peer *p, uint64_t xid);
/* Creates a call about an open file. On failure, answers @req and returns NULL. */
struct call *call_new_file(fuse_req_t req, enum mfs_op op, const struct fuse_file_info *fi,
			   size_t room);
/* Sets the open file that the call is about. */
void call_set_file(struct call *c, struct file *f);
/*
 * Returns a copy of the call for a retry; the copy takes over the kernel's request. Returns NULL
 * and leaves @c unchanged if out of memory.
 */
struct call *call_again(struct call *c);
/* Like call_new(), for a call about @name in @dir. Keeps a copy of the name in c->name. */
struct call *call_new_named(fuse_req_t req, enum mfs_op op, struct inode *dir, const char *name,
			    size_t room);
/* Answers any request of the kernel with @err, and frees a call that was not sent. */
void call_refuse(struct call *c, int err);
/* Returns the new name of a RENAME. */
const char *call_second_name(const struct call *c); /* ops/names.c */
/*
 * Sends the call. @done runs exactly once, in any thread, perhaps before this returns. If c->req is
 * NULL by then, @done must undo what the server did.
 */
void call_send(struct call *c, call_fn *done);
void call_free(struct call *c);
/*
 * Adds the call to the peer's table without sending it, and returns its xid. A parked call can be
 * interrupted and can time out.
 */
uint64_t call_park(struct call *c, call_fn *done);
/* Parks a call that failed with ESTALE, for one retry. Returns its new xid. */
uint64_t call_park_again(struct call *c);
/* Sends the parked call, or ends it with @err if nonzero. The call may have ended already. */
void call_unpark(struct peer *p, uint64_t xid, int err);
/*
 * Returns true if the caller no longer waits, but the call must still reach the server, or has
 * reached it and must be undone.
 */
bool call_is_abandoned(const struct call *c);
/*
 * Returns true if @c must wait for abandoned calls about the same locks to end or be undone,
 * because the server carries out concurrent requests in any order. Needs the peer's lock.
 */
bool lock_must_wait(const struct peer *p, const struct call *c); /* ops/lock.c */
/* Sends the calls whose turn has come. Needs the peer's lock. */
void calls_send_waiting(struct peer *p);
/* Ends a call that has left the peer's table. Called by the peers' threads and the watchdog. */
void call_finish(struct call *c, int err, const struct mfs_hdr *h, const uint8_t *body, size_t len);
/* Removes a call from the peer's table. Needs the peer's lock. */
void call_remove(struct call *c);
/* Like attr_get(), for the result of a call. Returns false, with r->err set, if it has none. */
bool result_attr(const struct call *c, struct result *r, struct mfs_attr *ret);
/* Answers the kernel with r->err, which may be 0. */
void done_err(struct call *c, struct result *r);

/* dispatch/recover_inodes.c */

/* Returns true if it takes over a call that failed with ESTALE, to retry it after recovery. */
bool recover_take(struct call *c);
/* Looks up @name in @dir as the user @uid. Returns 0 or a negative errno. */
typedef int lookup_fn(void *data, const struct inode *dir, const char *name, uint32_t uid,
		      struct mfs_attr *ret);
/* Looks the inode up again with @fn. Returns false if its name no longer leads to it. */
bool recover_inode(struct inode *i, lookup_fn *fn, void *data);

/* session/watchdog.c */

/* Starts the watchdog thread. */
int watchdog_start(void);
/* Wakes the watchdog: a call may be interrupted or without a connection. */
void watchdog_kick(void);
/* Marks the call as interrupted, when the kernel reports a signal to its caller. */
void watchdog_interrupt(uint64_t xid);

#endif
