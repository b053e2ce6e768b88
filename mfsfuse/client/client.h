/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Inside of mosix-mfs, the FUSE client.
 *
 * A FUSE thread turns the kernel's request into a call (struct call), sends it and takes the next
 * request. Each peer (another node, or this one) has a thread that connects, receives replies and
 * gives the kernel its answer. When a connection breaks, calls wait for the next one and are sent
 * again; when none comes in time they fail with EHOSTUNREACH. One more thread watches over waiting
 * calls: deadlines, and callers that were killed (mfsfuse/client/peer/watchdog.c).
 *
 * Locks, in this order: a peer's for grants, that of kept names, a peer's, the inode table's.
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
#include "mfsfuse/client/cache/cached_attributes.h"
#include "mfsfuse/client/cache/write_behind.h"
#include "mfsfuse/client/saved_state.h"
#include "mfsfuse/client/unsynced.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define NODE_MAX 65535u
#define NODE_NAME_MAX 64

/* Numbers of inodes that are ours; those of files begin at CLI_INO_FIRST. */
#define CLI_INO_PEER 0x10000u      /* + node: its "/" */
#define CLI_INO_LINK 0x20000u      /* + node: the symbolic link with its name; + 0: one to "/" */
#define CLI_INO_ELSEWHERE 0x30000u /* see mfsfuse/client/inotify/replay.h */
#define CLI_INO_HOME 0x30000u /* + node: the root as it is shown on that node and to its jobs */
#define CLI_INO_FIRST 0x40000u

struct cli {
	struct fuse_session *se;
	unsigned int timeout_ms; /* how long a call may wait for an unreachable node */
	uint32_t self;           /* our own number, 0 = not known */
	bool plain;
	const char *server_sock; /* of our own node */
	bool expires_absence;    /* the kernel can be told that a name is there by now */
};
extern struct cli cli;

uint64_t cli_now_ms(void);

/* ------------------------------------------------------------------ threads */

/* Work that waits for the kernel or for a server. Each peer has threads of its own for each kind,
 * so that one that does not answer holds up none of the others. */
struct task {
	struct task *prev, *next;
	void (*run)(struct task *t);
};

enum task_kind {
	TASK_DELEG,       /* the kernel drops what is no longer delegated */
	TASK_PAGES,       /* … or pages, for a lock */
	TASK_FIRST_PAGES, /* lets those go on */
	TASK_RECOVER,     /* finds inodes again */
	TASK_MAPPED,      /* looks for mappings of a file */
	TASK_KINDS,
};

/* Threads are started when there is work, and end when there has been none for a while. */
struct workers {
	pthread_mutex_t lock;
	pthread_cond_t cond;
	struct task *tasks;
	unsigned int waiting; /* tasks that no thread has taken */
	unsigned int threads, idle, threads_max;
};

/* ------------------------------------------------------------------ peers */

struct peer {
	uint32_t number;
	uint32_t view;       /* 0, or the home of the jobs that see the node's files this way */
	struct peer *views;  /* of a peer with view 0: the others */
	atomic_uint watched; /* inodes: programs wait to hear of changes
				(mfsfuse/client/inotify/subscriptions.c) */
	pthread_mutex_t lock;
	pthread_cond_t cond;

	/* Configuration. */
	char name[NODE_NAME_MAX];
	struct sockaddr_in addr;
	bool self;
	bool listed; /* still in the table of nodes */

	/* The connection. Only the peer's thread reads from, makes and frees the stream. */
	struct stream *stream; /* NULL: not connected */
	int wake;     /* eventfd: the thread shall look at its queue; -1: there is none yet */
	bool broken;  /* the connection is to be closed */
	bool wanted;  /* somebody has a call for it */
	bool refused; /* the last attempt to connect has failed, which was logged */
	uint64_t refused_since;
	uint32_t stranger;   /* another node that answers at its address, as was logged */
	uint64_t down_since; /* milliseconds */
	uint64_t last_try;   /* end of the last attempt to connect */
	uint64_t epoch;
	uint64_t era; /* of the server: see unsynced.h; 0: not known */
	bool reopen;  /* the server has lost our open files */

	/* Delegations (mfsfuse/client/cache/delegations.c). */
	uint64_t features;       /* of the server */
	bool deleg_can;          /* the server has them */
	bool deleg_asked;        /* we have asked to be given some */
	bool deleg_on;           /* and are */
	uint64_t deleg_age;      /* of the oldest answer that may be kept */
	uint64_t deleg_life;     /* how often they were lost */
	uint64_t dir_changes;    /* beginnings and ends of our own changes of directories */
	uint64_t changed_ms;     /* when the last of those ended */
	uint64_t unknown_recall; /* the number of the last recall of an inode that we do not know */
	/* Held to take in a recall, and to use a grant outside of the peer's thread. */
	pthread_mutex_t grants_lock;
	struct behind_window behind;
	unsigned int drops;     /* inodes of which the kernel is being told to keep nothing */
	unsigned int changing;  /* our own changes of directories under way */
	unsigned int reopening; /* files that are being opened at the server */

	struct {
		atomic_uint_fast64_t
			requests; /* of the kernel's, that have waited for the server */
		atomic_uint_fast64_t read_bytes, written_bytes;
	} counts;

	struct call *calls; /* all that wait for a reply, by xid, oldest first */
	struct call *
		queue; /* to be sent when the socket takes more; the first one may be partly sent */
	struct file *files; /* open ones, by number */
	struct workers workers[TASK_KINDS];
	UT_hash_handle hh;
};

/* Sends a message that has no reply: op, node, a and b of @h. It is lost if memory is short. */
void peer_tell(struct peer *p, const struct mfs_hdr *h);
/* Has a thread of the peer run the task. */
void peer_work(struct peer *p, enum task_kind kind, struct task *t);
/* How many threads each peer has at most for such work. Before there is a peer. */
void peers_set_threads(enum task_kind kind, unsigned int max);

/* Table of peers. They are never freed. */
struct peer *peer_find(uint32_t number);
/* Makes it, without an address, if there is none. */
struct peer *peer_get(uint32_t number);
/*
 * The same node once more, for jobs whose home is @home. The kernel has one place for a directory:
 * if a job used the directories in which others stand, these would lose their path. So there the
 * node is another one to the kernel, with inodes and a session at the server of its own.
 */
struct peer *peer_view(struct peer *p, uint32_t home);
/* By which number it is found again by the next process: see peer_by_record(). */
uint32_t peer_record(const struct peer *p);
struct peer *peer_by_record(uint32_t record);
struct peer *peer_by_name(const char *name);
/* Listed ones in ascending order: the first with a number above @number, or NULL. */
struct peer *peer_after(uint32_t number);
void peers_each(void (*fn)(struct peer *p));
struct node_config {
	uint32_t number;
	const char *name;
	struct sockaddr_in addr;
	bool self;
};
int peer_configure(const struct node_config *c);
/* All that peer_configure() has not named since the last call are no longer listed. */
void peers_sweep(void);
void peers_set_key(const uint8_t key[32]);
bool peers_key(uint8_t ret[32]);

/* The thread of a peer; @arg is the peer. */
void *peer_thread(void *arg);
/* With the peer's lock held. */
void peer_send(struct peer *p, struct call *c);
/* Has the peer's thread make a connection. */
void peer_want(struct peer *p);
void peer_kick(struct peer *p);
/* The time at which a call that waits for a connection gives up; 0 while connected. */
uint64_t peer_deadline(const struct peer *p, const struct call *c);

/* ------------------------------------------------------------------ inodes */

struct inode {
	uint64_t id;
	struct peer *peer; /* NULL: the root. Together with fh a key */
	struct mfs_fh fh;
	uint64_t nlookup;            /* the kernel's references */
	unsigned int refs;           /* calls and files */
	unsigned int locks;          /* record locks were taken: closing must tell the server */
	unsigned int flocks_closing; /* closed files whose flock the server may still hold */
	struct mfs_attr attr;        /* as last seen */
	bool attr_known;
	atomic_bool has_pages; /* the kernel may have some, since the last lock */
	struct page_copy
		*copies;    /* of pages that may be mapped (mfsfuse/client/cache/page_copies.c) */
	unsigned int drops; /* of its pages, wanted and under way */
	bool dropping;      /* one of them is; these come next: */
	struct task *next_drops;
	bool first_page_waits;    /* it is to be sent after the others */
	unsigned int no_maps;     /* open files that must not be mapped
				     (mfsfuse/client/cache/refused_mappings.c) … */
	unsigned int mappable;    /* … and that may have been */
	unsigned int mappable_rw; /* those of the latter that are open for writing */
	uint64_t moved_here;      /* milliseconds: by a job that has it open; 0: never */
	unsigned int
		watched; /* by how many users' programs (mfsfuse/client/inotify/subscriptions.c) */
	unsigned int unreadable; /* … and how many of them may not read it */
	bool racy;        /* the kernel may have pages of a moment that was MFS_ATTR_RECENT */
	uint8_t shifts;   /* see inode_shift_time() */
	bool stamp_known; /* the kernel's pages are those of `stamp` */
	struct stamp {
		uint64_t size;
		int64_t mtime, ctime;
		uint32_t mtime_ns, ctime_ns;
	} stamp;
	struct place *place; /* where it was found last; NULL: not known */

	/* Delegations. `recalled` is of the peer's thread, the file is protected by its lock. */
	uint64_t recalled; /* the number of the last recall */
	uint64_t held;     /* a file, or attributes: since which life of the peer's delegations */
	bool held_exec;    /* to be executed, too */
	uint64_t open_to_all; /* a directory that everybody may search: since which life */
	bool list_to_all;     /* … and read */
	bool keeps;           /* the kernel may keep something of it */
	struct mfs_attr held_attr;
	struct kept_stat stat;
	struct behind_right behind;
	uint64_t given_ms;     /* when the kernel was last given a reference */
	uint64_t changes;      /* beginnings and ends of our own changes in this directory */
	uint64_t held_times;   /* how often the directory's attributes have begun to be held */
	uint64_t listed_times; /* that number when the kernel began to keep its entries, … */
	uint64_t listed_until; /* … and until when it may, in milliseconds */
	uint64_t given_until; /* until then the kernel has its files from a listing; with the peer's
				 lock */
	struct made
		*made; /* a directory that we have made (mfsfuse/client/cache/new_directories.c) */
	struct kept *kept;     /* names in this directory (mfsfuse/client/cache/cached_names.c) */
	struct denied *denied; /* who may not use it (denied_names.c) */
	char *target;          /* of a symbolic link; protected by the peer's lock */
	struct inode *next_keeping;

	struct unsynced unsynced; /* our changes that a power cut may take */
	struct inode_rec *rec;    /* what outlives this process */
	UT_hash_handle by_id, by_key, by_place;
};

/* A counted reference, or NULL. */
struct inode *inode_get(fuse_ino_t id);
void inode_ref(struct inode *i);
void inode_put(struct inode *i);
void inode_putp(struct inode **i);
#define _cleanup_inode_ _cleanup_(inode_putp)
/* The inode that a reply describes, with a reference of the kernel's and one of the caller's.
 * *ret_known (or NULL): the kernel knew it before. */
struct inode *inode_learn(struct peer *p, const struct mfs_attr *a, uint64_t parent,
			  const char *name, bool *ret_known);
/* True: one that the kernel knows and whose attributes a lookup can be answered with; the
 * references are those of inode_learn(). False: *ret_inode is NULL or has a reference that the
 * caller gives back, once no lock is held: it may be the last. */
bool inode_known(uint64_t id, struct mfs_attr *ret, struct inode **ret_inode);
/* A counted reference, or NULL. */
struct inode *inode_find(struct peer *p, const struct mfs_fh *fh);
/* The same, and notes the number of a recall, also for an inode that we come to know later. */
struct inode *inode_recalled(struct peer *p, const struct mfs_fh *fh, uint64_t number);
/* A new server numbers its recalls from the beginning. */
void inodes_forget_recalls(struct peer *p);
/* Those of which the kernel keeps something; the reference is @fn's. */
void inodes_each_keeping(struct peer *p, void (*fn)(struct inode *i));
/* All of them, with the table's lock held. */
void inodes_each(struct peer *p, void (*fn)(struct inode *i));
void inode_forget(fuse_ino_t id, uint64_t count);
/* The inode that was found last as @name in @parent, as inode_learn(); NULL: the kernel knows none.
 */
struct inode *inode_remembered(uint64_t parent, const char *name);
/* The kernel knows it, and has found it there last. */
bool inode_is_at(struct inode *i, uint64_t parent, const char *name);
/* A number that no inode has or will have. */
uint64_t inode_unused_id(void);
/* The directory where it was found last: a counted reference, or NULL. */
struct inode *inode_parent(struct inode *i);
/* Where it was found last: a counted reference of the directory, and the name. NULL: not known. */
struct inode *inode_place(struct inode *i, char ret_name[MFS_NAME_MAX + 1]);
/* Notes new attributes. @opened: a file is being opened. True: the kernel's pages are valid if it
 * does not see by itself (size and time of modification) that they are not. False: the caller has
 * the kernel drop them. */
bool inode_update(struct inode *i, const struct mfs_attr *a, bool opened);
/* A time of modification that the kernel has not seen yet, a few nanoseconds off: it drops its
 * pages. */
void inode_shift_time(struct inode *i, struct stat *st);
/* True if neither we nor the server's later answers have changed the contents since @a. */
bool inode_is_unchanged(struct inode *i, const struct mfs_attr *a);
/* True if the kernel may be about to take in a reply that makes the inode known to it. */
bool inode_is_arriving(struct inode *i);
/* Its contents were or may have been changed by us. */
void inode_changed(struct inode *i);

void inode_lock_taken(struct inode *i);
/* No locks are held, if none was taken since i->locks was that. */
void inode_locks_over(struct inode *i, unsigned int locks);
/* One more reference of the kernel's. */
void inode_ref_kernel(struct inode *i);
/* The "/" of a peer, as inode_learn(). */
struct inode *inode_of_peer(struct peer *p);
/* Its attributes as last seen. */
struct mfs_attr inode_attr(struct inode *i);

void attr_to_stat(const struct mfs_attr *a, struct stat *st);
/* Takes attributes out of a reply of @p, with an inode number that no file of another node or
 * device has: for the kernel all of them are on one. */
void attr_get(const struct peer *p, struct mfs_in *in, struct mfs_attr *ret);
/* The same for @ino, a number in a directory with the attributes @dir. */
uint64_t attr_ino(const struct peer *p, const struct mfs_attr *dir, uint64_t ino);

/* Those that an earlier process left; then, after the files, those that nobody needs go. */
int inodes_restore(void);
void inodes_sweep(void);

/* ------------------------------------------------------------------ open files */

struct file {
	uint64_t id; /* also its number at the server */
	struct inode *inode;
	struct peer *peer;
	int flags;
	uint32_t uid, gid; /* who opened it: for what the kernel does on its own */
	bool dir;
	bool no_maps, counted; /* see mfsfuse/client/cache/refused_mappings.h */
	bool local;            /* the server does not know it; with the next ones the peer's lock */
	unsigned int opening;  /* calls under way so that it will */
	bool gone;             /* the kernel has closed it: nothing may begin with it */
	bool flushed;          /* somebody has closed it, perhaps for good; with the peer's lock */
	struct listing *
		listing; /* a directory: entries that were fetched (mfsfuse/client/ops/readdir.c) */
	struct first_bytes
		*first;    /* contents that came with OPEN (mfsfuse/client/cache/first_bytes.c) */
	uint64_t wrote_ms; /* when it was made or last written; with the peer's lock, as is … */
	uint64_t last_behind; /* … the number of its last write that was answered early; 0: none
				 waits */
	int err;              /* the server could not open it again, or its locks are lost */
	unsigned int losses;  /* power cuts of which who has it open knows (unsynced.h) */
	struct held *held;    /* record locks taken through it */
	struct file_rec *rec; /* what outlives this process */
	UT_hash_handle hh;
};

struct file *file_new(fuse_req_t req, struct inode *i, int flags, bool dir);
/* Known to the server from now on. False: no memory. */
bool file_opened(struct file *f, struct inode *i);
/* The first half of that: what outlives us knows it. */
bool file_record(struct file *f, struct inode *i);
/* What the kernel calls it, and back. */
uint64_t file_handle(const struct file *f);
struct file *file_of(const struct fuse_file_info *fi);
/* Returns the peer's open file with that number, or NULL. With the peer's lock. */
struct file *file_find(struct peer *p, uint64_t id);
int files_restore(void);
/* Tells the server if @told. */
void file_free(struct file *f, bool told);
/* Has the server close a file that may be open there under that number, but is not here. */
void file_release_number(struct peer *p, uint64_t id);
/* An open file of the inode, or 0: stands for an inode that has no name any more. */
uint64_t file_hint(struct inode *i);

/* ------------------------------------------------------------------ calls */

struct result {
	int err; /* 0 or a positive errno */
	const struct mfs_hdr *h;
	struct mfs_in in;
};

typedef void call_fn(struct call *c, struct result *r);

struct call {
	struct peer *peer;
	struct mfs_hdr h; /* h.xid names it */
	uint8_t *msg;     /* header and body */
	struct mfs_out out;
	size_t len, sent;
	bool in_calls, held, sent_once, queued, no_reply;
	bool parked;      /* in the table, to be sent when call_unpark() says so … */
	bool behind;      /* … or when the calls before it have ended (lock_must_wait()) */
	bool must_arrive; /* also if nobody waits for it any more */
	bool undoes;      /* a lock that nobody waited for */
	bool is_lock;     /* waits for a lock: any signal ends it */
	bool of_locks;    /* takes or ends locks */
	bool interrupted, cancel_sent;
	bool repeated;  /* ESTALE is final */
	uint64_t start; /* milliseconds */
	fuse_req_t req; /* NULL: nobody waits (any more) */
	pid_t pid;
	call_fn *done;

	/* What done() needs. References are released with the call. */
	struct inode *inode, *inode2;
	struct file *file;
	char *name;
	struct fuse_file_info fi;
	size_t size;
	uint64_t off;
	uint64_t dir_changes;  /* the peer's, when it was sent */
	struct write_rec *rec; /* a write that was answered early */
	uint64_t then;         /* the number of a parked call that waits for this one; 0: none */

	UT_hash_handle hh;
	struct call *prev, *next; /* in peer->queue */
};

/* A call for the kernel's request @req (may be NULL) about @i, with room for a body of @room
 * bytes in c->out. Takes a reference of its own. On failure @req is answered. */
struct call *call_new(fuse_req_t req, enum mfs_op op, struct inode *i, size_t room);
/* True if the caller is criu, as it saves or restores a job. */
bool request_is_from_criu(fuse_req_t req);
/* The kernel's number of the request that this thread has received last; the same when it is sent
 * to the next process again. */
uint64_t request_number(void);
/* It was received by an earlier process, which may have carried it out. */
bool request_is_resent(void);
/* The same without a request and an inode. */
struct call *call_new_plain(struct peer *p, enum mfs_op op, const struct mfs_fh *fh, size_t room);
/* A number that no call of this client had before, nor of an earlier process in its place. */
uint64_t call_next_xid(void);
/* Returns the peer's waiting call with that number, or NULL. With the peer's lock. */
struct call *call_find(struct peer *p, uint64_t xid);
/* A call about the open file. NULL: @req is answered with an error. */
struct call *call_new_file(fuse_req_t req, enum mfs_op op, const struct fuse_file_info *fi,
			   size_t room);
/* The open file that it is about. */
void call_set_file(struct call *c, struct file *f);
/* The same call once more, to be sent instead of answering. NULL: no memory, nothing changed. */
struct call *call_again(struct call *c);
int call_set_name(struct call *c, const char *name);
/* The new name of a RENAME. */
const char *call_second_name(const struct call *c);
/* Sends it. @done is called exactly once, from any thread, perhaps before this returns, with or
 * without c->req: then it undoes what the server did. */
void call_send(struct call *c, call_fn *done);
void call_free(struct call *c);
/* Puts it into the peer's table without sending it: it can be interrupted there, and ends when its
 * time is over. Returns its number. */
uint64_t call_park(struct call *c, call_fn *done);
/* The same for a call that was answered with ESTALE: it will be sent once more, under a new
 * number. */
uint64_t call_park_again(struct call *c);
/* Sends the parked call of that number, or ends it with @err. It may have ended already. */
void call_unpark(struct peer *p, uint64_t xid, int err);
/* Nobody waits for the call any more, but the server has to hear of it, or has and must undo it. */
bool call_is_left(const struct call *c);
/* With the peer's lock held. Before @c, the server has to end or undo what was left of calls for
 * the same locks: it carries out in any order what it gets at the same time. */
bool lock_must_wait(const struct peer *p, const struct call *c);
/* Ends a call: for the threads of peers and the watch. Not in the peer's table any more. */
void call_finish(struct call *c, int err, const struct mfs_hdr *h, const uint8_t *body, size_t len);
/* Takes a call out of the tables. With the peer's lock held. */
void call_remove(struct call *c);
/* Answers with the error, or with success if there is none. */
void done_err(struct call *c, struct result *r);

/* Finding again, by their names, inodes that the server does not hold any more. */
void recover_start(void);
/* True: the call, answered with ESTALE, is taken over, and will be repeated if that helps. */
bool recover_take(struct call *c);
/* Looks up @name in @dir as the super-user. 0 or a negative errno. */
typedef int lookup_fn(void *data, struct peer *p, const struct mfs_fh *dir, const char *name,
		      struct mfs_attr *ret);
/* False: it is not there under its name. */
bool recover_inode(struct inode *i, lookup_fn *fn, void *data);

/* Starts the watch. */
int watch_start(void);
/* There may be something to watch: an interrupted call, or a call without a connection. */
void watch_kick(void);
/* The kernel says that the caller of this call was interrupted. */
void watch_interrupt(uint64_t xid);

/* ------------------------------------------------------------------ FUSE operations */

extern const struct fuse_lowlevel_ops cli_ops;

/* The root and the names of nodes. Those that say whether they answered: true = yes. */
void root_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
bool root_getattr(fuse_req_t req, fuse_ino_t ino);
bool root_readlink(fuse_req_t req, fuse_ino_t ino);
/* Also of directories that are empty. */
void root_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, bool plus);

/* Answers with an entry for @i, whose reference of the kernel's was counted already. */
void reply_entry(fuse_req_t req, struct inode *i, const struct mfs_attr *a);
/* The entry for @i, and how long the kernel may keep it and its attributes. */
struct fuse_entry_param entry_of(struct inode *i, const struct mfs_attr *a, double entry_seconds,
				 double attr_seconds);
/* Answers that there is no such name, and for how long the kernel may keep that. */
void reply_absent(fuse_req_t req, double seconds);
/* Answers with entry_of(). */
void reply_kept(fuse_req_t req, struct inode *i, const struct mfs_attr *a, double entry_seconds,
		double attr_seconds);

void cli_init(void *data, struct fuse_conn_info *conn);
void cli_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void cli_forget(fuse_req_t req, fuse_ino_t ino, uint64_t n);
void cli_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *f);
void cli_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void cli_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int to_set,
		 struct fuse_file_info *fi);
void cli_readlink(fuse_req_t req, fuse_ino_t ino);
void cli_access(fuse_req_t req, fuse_ino_t ino, int mask);
void cli_statfs(fuse_req_t req, fuse_ino_t ino);

void cli_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev);
void cli_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);
void cli_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name);
void cli_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name);
void cli_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void cli_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);
void cli_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t parent2,
		const char *name2, unsigned int flags);

void cli_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void cli_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		struct fuse_file_info *fi);
void cli_tmpfile(fuse_req_t req, fuse_ino_t parent, mode_t mode, struct fuse_file_info *fi);
void cli_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void cli_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void cli_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

void cli_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void cli_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
	       struct fuse_file_info *fi);
void cli_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);
void cli_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t len,
		   struct fuse_file_info *fi);
void cli_lseek(fuse_req_t req, fuse_ino_t ino, off_t off, int whence, struct fuse_file_info *fi);
void cli_copy(fuse_req_t req, fuse_ino_t ino_in, off_t off_in, struct fuse_file_info *fi_in,
	      fuse_ino_t ino_out, off_t off_out, struct fuse_file_info *fi_out, size_t len,
	      int flags);

void cli_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name, const char *value, size_t size,
		  int flags);
void cli_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size);
void cli_listxattr(fuse_req_t req, fuse_ino_t ino, size_t size);
void cli_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name);

void cli_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock);
void cli_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
	       int sleep);
void cli_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int cmd, void *arg,
	       struct fuse_file_info *fi, unsigned int flags, const void *in, size_t in_len,
	       size_t out_len);
void cli_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op);

/* An entry or attribute answer from the attributes at the start of the reply. */
void done_entry(struct call *c, struct result *r);
void done_attr(struct call *c, struct result *r);

#endif
