/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The servers that mosix-mfs talks to. A *peer* is one view of one node: it has its own connection,
 * session and threads.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_TRANSPORT_PEERS_H
#define MOSIX_MFSFUSE_CLIENT_TRANSPORT_PEERS_H

#include <netinet/in.h>
#include <pthread.h>

#include "mfsfuse/client/base/mounts.h"
#include "mfsfuse/client/base/workers.h"
#include "mfsfuse/client/rules/grants.h"
#include "mfsfuse/wire/hash_table.h"

#define NODE_MAX 65535u
#define NODE_NAME_MAX 64
#define PEER_SILENCE_MS 5000u /* then a connection counts as broken */
#define PEER_RESTART_MS 3000u /* the time that a node needs to restart its mosixd */

/* Each peer has its own threads for each kind of task, so an unresponsive peer delays no other. */
enum task_kind {
	TASK_DELEG,       /* makes the kernel drop what is no longer delegated */
	TASK_PAGES,       /* makes the kernel drop a file's pages, for a lock */
	TASK_FIRST_PAGES, /* sends the first page, which TASK_PAGES waits for */
	TASK_RECOVER,     /* looks up inodes that the server has lost */
	TASK_QUESTIONS,   /* see questions.h */
	TASK_LOCKS,       /* see sealed/locks.h */
	TASK_SIZES,       /* see cache/kernel_size.h */
	TASK_KINDS,
};

/* A peer's entries in the write-back queue (write_back/queue.h). Needs the peer's lock. */
struct write_back_queue {
	unsigned int count;
	size_t bytes;
	size_t write_bytes_max; /* follows the speed of the link */
	uint64_t early_writes;  /* counts all writes ever answered early */
	/* See peer_send_later(). */
	struct frame *lingering;
};

struct peer {
	uint32_t number;
	uint32_t view; /* 0, or the home of the jobs that use this view: peer_view() */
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

	/* Held while processing a recall, and while using a reply outside the peer's thread. */
	pthread_mutex_t grants_lock;
	/*
	 * The peer's thread begins and ends a term under both locks; others need either for
	 * reading. `lock` protects the counts of changes, and the lock of inodes.c the unknown
	 * recall.
	 */
	struct grant_term term;

	/* Protects the rest. The peer's thread reads without it what no other thread changes. */
	pthread_mutex_t lock;
	pthread_cond_t cond;

	/* The connection. Only the peer's thread creates, reads and frees the stream. */
	struct stream *stream; /* NULL: not connected */
	int wake_fd;           /* eventfd that wakes the peer's thread; -1: no thread yet */
	bool broken;           /* the connection must be closed */
	bool wanted;           /* a call or open file needs the connection */
	bool connect_failed;   /* the last attempt to connect failed, and that was logged */
	uint64_t connect_failed_since;
	uint64_t down_since;      /* milliseconds */
	uint64_t last_connect_ms; /* end of the last attempt to connect */
	uint64_t session_count;   /* sessions with the server; changes only without a stream */

	/* Delegations. */
	bool deleg_supported;    /* see mfs_hello.delegates */
	bool deleg_requested;    /* MFS_OP_DELEGATE is in flight */
	uint64_t dir_changed_ms; /* see cache/known_directories.c */
	struct write_back_queue write_back;
	struct cached_file *cached_files;   /* the first to expire comes first */
	unsigned int pending_invalidations; /* inodes that the kernel is being told to drop */
	unsigned int unswept_drops;         /* see readers_on_drop() */
	unsigned int drops_in_sweep;        /* those of them that the current round covers */
	unsigned int reopening;             /* local opens that are being sent to the server */
	unsigned int reopening_unleased;    /* those of them on NFS, which may hang */
	pthread_cond_t reopened;            /* signals the end of each */

	struct call *calls;  /* calls that await a reply, by xid, oldest first */
	struct frame *queue; /* frames that wait for the socket; the first may be partly sent */
	struct file *files;  /* open files, by number */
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

struct node_config {
	uint32_t number;
	const char *name;
	struct sockaddr_in addr;
	bool self;
};

/* Wakes the peer's thread. Other threads need the peer's lock. */
void peer_kick(struct peer *p);
/* Asks the peer's thread to connect. Needs the peer's lock. */
void peer_want(struct peer *p);
/* Names the function that a peer's thread runs once the peer is wanted. Call it first. */
void peers_on_first_use(void *(*thread)(void *peer));
/* Queues the task for one of the threads that the peer has for @uid. */
void peer_work(struct peer *p, enum task_kind kind, uid_t uid, struct task *t);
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

int peer_configure(const struct node_config *c);
/* Unlists every node that peer_configure() has not named since the last sweep. */
void peers_sweep(void);
void peers_set_key(const uint8_t key[32]);
bool peers_key(uint8_t ret[32]);

#endif
