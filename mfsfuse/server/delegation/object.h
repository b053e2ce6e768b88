/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The internals of the server's delegations. An object is a watched directory or file; a hold
 * records the grants that one session has for it. deleg.lock protects all objects, holds and
 * recalls.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_OBJECT_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_OBJECT_H

#include <pthread.h>

#include "mfsfuse/server/changes/leases.h"
#include "mfsfuse/server/changes/queue.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/sharing/running_programs.h"
#include "mfsfuse/wire/hash_table.h"
#include "mfsfuse/wire/name_set.h"

#define RECALL_MS 2000u
/* Wakes the watch thread when a local process waits for a client's writes (write_behind.c). */
#define WRITE_GRANT_SIGNAL (LEASE_SIGNAL + 1)

struct object {
	struct object_key key;
	uint32_t device; /* a snapshot of a block device has the same keys */
	bool dir;
	bool marked;
	bool leased;          /* files: `fd` has a read lease */
	int fd;               /* open while the file's contents are delegated; else -1 */
	struct mfs_fh fh;     /* files: finds the inode in order to remove the mark */
	uint64_t mount;       /* files: mounts_detached_id() when it was marked */
	uint64_t changed_age; /* deleg.age at its last known change */
	/*
	 * Directories: no name is granted before no_grants_until (milliseconds). Neither are the
	 * recently changed names in `recent`. New names go into recent[0], which was begun at
	 * recent_since and replaces recent[1] after grant_pause_seconds().
	 */
	uint64_t no_grants_until;
	struct nameset recent[2];
	uint64_t recent_since;
	struct polled *polled; /* see polling.h; such an object is never `marked` */
	struct hold *holds;
	UT_hash_handle hh, by_fd;
};

enum hold_state {
	HOLD_LIVE,
	HOLD_RECALLING, /* a recall of the whole hold is in flight */
	HOLD_FENCED,    /* files: no longer delegated, but the client may have it open */
};

struct hold {
	struct object *o;
	struct session *s;
	struct mfs_fh fh; /* as the session knows it */
	enum hold_state state;
	unsigned int pending_recalls;
	int maker; /* the thread that is still starting its watch; else 0 */

	/* For a directory. */
	struct nameset names;   /* the granted names */
	bool attr;              /* attributes were granted */
	bool reports_new_names; /* MFS_GRANT_EMPTY */
	bool all_may_search;
	bool all_may_list; /* implies all_may_search */
	bool estale_sent;  /* a change was answered with ESTALE */

	/* For a file. The hold ends when none of the first four fields is set. */
	uint64_t mirror_until; /* end of MFS_GRANT_MIRROR in milliseconds; 0: none */
	bool contents;         /* MFS_GRANT_FILE */
	uint64_t stat_until;   /* end of MFS_GRANT_STAT in milliseconds; 0: none */
	uint64_t while_open;   /* the open file with MFS_GRANT_WHILE_OPEN or MFS_GRANT_WRITES */
	bool renew_on_release; /* renew MFS_GRANT_STAT when that file is released */
	bool writes;           /* that file has MFS_GRANT_WRITES */
	bool has_local_waiter; /* a local process waits for that grant or the mirror to end */
	struct program_use *program; /* with `contents`: see running_programs.h; or NULL */
	uint64_t writes_renewed_ms;  /* last renewal of that grant, in milliseconds */

	struct hold *prev, *next;               /* in the object's list */
	struct hold *until_prev, *until_next;   /* in deleg.expiring */
	struct hold *write_prev, *write_next;   /* in deleg.writing */
	struct hold *mirror_prev, *mirror_next; /* in the list of mirrors.c */
	UT_hash_handle hh;
};

struct recall {
	uint64_t number;
	struct session *s;
	struct hold *h; /* NULL: the hold has been freed */
	struct mutation *m;
	uint64_t deadline;              /* milliseconds */
	bool whole_hold;                /* MFS_RECALL_ALL */
	struct recall *prev, *next;     /* in deleg.recalls, oldest first */
	struct recall *s_prev, *s_next; /* in the session's list */
};

struct deleg {
	pthread_mutex_t lock;
	pthread_cond_t cond; /* signals the end of a recall, mutation or write grant */
	bool is_available;   /* the watch thread runs; or else nothing is delegated */
	struct change_queue *changes;
	uint64_t age; /* logical clock: advances with each change and recall */
	struct object *objects, *by_fd;
	unsigned int files, files_max; /* objects with a descriptor */
	struct hold *expiring;         /* holds with stat_until, the earliest first */
	struct hold *writing;          /* holds with MFS_GRANT_WRITES */
	bool has_local_waiters;        /* a hold has got has_local_waiter since mirrors_recall() */
	bool is_suspended;             /* see deleg_suspend() */
	int wake_fd;                   /* see deleg_barrier_notify() */
	struct recall *recalls;
	struct mutation *mutations;
};
extern struct deleg deleg;

/* object.c */
/* Like object_key(), but also on a polled file system (polling.h). */
int deleg_key(int fd, struct object_key *ret);
struct object *object_find(const struct object_key *key);
/*
 * Gives the object a descriptor of its file. Takes ownership of *@fd unless the object already has
 * one or there is no memory. Returns true if the object has a descriptor now.
 */
bool object_keep_file(struct object *o, int *fd);
/* Releases the lease, mark and descriptor that no hold needs, and frees an object without holds. */
void object_release_unused(struct object *o);

struct hold *hold_find(struct session *s, const struct mfs_fh *fh);
/*
 * Creates a hold, and its object if needed. @device is that of struct mount_info. Returns NULL
 * without memory, or if the key stands for a file of another device.
 */
struct hold *hold_new(struct session *s, const struct mfs_fh *fh, const struct object_key *key,
		      uint32_t device, bool dir);
void hold_free(struct hold *h);
/* Frees a file's hold if it grants nothing, and releases a lease that no hold needs. */
void hold_release_unused(struct hold *h);
/* Ends MFS_GRANT_WRITES. */
void hold_end_writes(struct hold *h);
/* Starts a new period of MFS_GRANT_STAT. */
void hold_renew(struct hold *h);
/* Expires a batch of attribute grants. Returns true if more may be due. */
bool holds_expire(uint64_t now);

/* If the session accepts grants, takes the lock, puts the age in the reply and returns true. */
bool grant_begin(const struct request *rq, struct reply *rp);
/* True if a session that is not fenced off holds the object. */
bool object_is_used(const struct object *o);
/*
 * Stops granting names in this directory for a while: it has changed in unknown ways, or a local
 * process has changed a granted name.
 */
void object_pause_grants(struct object *o);
bool object_is_paused(const struct object *o);
/* True if the inode has changed so lately that it is likely to change again. */
bool is_recent_change(int64_t ctime);
/* True if the name is known to have changed so recently that it is likely to change again. */
bool object_has_recent(struct object *o, const char *name);
void object_add_recent(struct object *o, const char *name);

/* recalls.c */

/* Makes the waiting barriers look again. */
void deleg_barrier_wake(void);
void recall_all(struct hold *h, struct mutation *m);
/* Recalls one name of a directory, if it is granted. */
void recall_name(struct hold *h, const char *name);
/* Recalls the attributes of a directory whose times a client has set. */
void object_times_changed(struct object *o, struct mutation *m);
void object_name_changed(struct object *o, const char *name, struct mutation *m);
/* Recalls all holds of the object. */
void object_recall(struct object *o, struct mutation *m);
/*
 * The same for a change that a thread of ours has made to a file, except for a mirror that follows
 * it. Without @m it is a write or close, and so comes from the mirror's client.
 */
void object_recall_unmirrored(struct object *o, struct mutation *m);
/* Recalls all objects. Without @attributes_too, it skips files whose contents no session holds. */
void objects_recall(bool attributes_too);
/*
 * Fences off the sessions whose recalls are overdue. Returns the milliseconds until the next
 * deadline, or -1.
 */
int recalls_expire(uint64_t now);
/* Fences off a client that missed its recall deadline: disconnects it and drops its holds. */
void session_fence(struct session *s);

/*
 * Drops the holds of clients that have been disconnected for too long. Call this without the lock.
 */
void deleg_drop_disconnected(void);

/* local_changes.c */

/* Reads and handles all queued fanotify events. */
void local_changes_drain(void);
/* Returns the events for which a directory or file is watched. */
uint64_t local_changes_mask(bool dir);
bool local_changes_watch(struct object *o, int fd);
void local_changes_unwatch(struct object *o);

/* mount_changes.c */
int mount_changes_start(void);
/* Sends the recalls for any changes of the mount table since the last call. */
void mount_changes_check(void);

/* grant.c */

/*
 * Returns the session's hold of @fd, whose handle is @fh; creates the hold and starts the watch if
 * needed. Drops the lock while it queries the file system. Returns NULL if nothing can be granted.
 */
struct hold *grant_hold(struct session *s, const struct mfs_fh *fh, int fd, bool dir);

bool may_have_acl(int fd, bool is_nfs);

/* write_behind.c */

/* Recalls the write grants that are idle or that a local process waits for. */
void behind_recall(void);

/* lease.c */
void lease_start(void);
/*
 * Takes a read lease on the object's file. @fd is the same file in the served tree. Returns false
 * if the file has a writer.
 */
bool lease_take(struct object *o, int fd);
void lease_drop(struct object *o);
/* Recalls the file whose lease on @fd the kernel is breaking. With -1 it checks all leases. */
void lease_broken(int fd);

#endif
