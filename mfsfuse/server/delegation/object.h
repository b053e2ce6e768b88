/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Inside of delegations: watched directories and files, who holds them, recalls. All of it is
 * protected by one lock.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_OBJECT_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_OBJECT_H

#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/wire/name_set.h"

#define RECALL_MS 2000u

struct object {
	struct object_key key;
	bool dir;
	bool marked;
	bool leased;      /* files: with fd */
	int fd;           /* keeps a file whose contents are delegated; else -1 */
	struct mfs_fh fh; /* files: finds the inode, to take the mark off */
	uint64_t mount;   /* files: mounts_keep() when it was marked */
	uint64_t changed; /* when it was seen to change, as of deleg.age */
	/* Directories: no names are granted before, in milliseconds; and none that were changed in
	 * the time of these two, each of which is filled for as long as the second one is old. */
	uint64_t restless_until;
	struct nameset recent[2];
	uint64_t recent_since;
	struct hold *holds;
	UT_hash_handle hh, by_fd;
};

enum hold_state {
	HOLD_LIVE,
	HOLD_GOING,  /* all of it is being recalled */
	HOLD_FENCED, /* a file: not delegated any more, but the client may have it open */
};

struct hold {
	struct object *o;
	struct session *s;
	struct mfs_fh fh; /* as the session knows it */
	enum hold_state state;
	unsigned int out; /* recalls */

	/* Of a directory. */
	struct nameset names; /* that were granted */
	bool attr;            /* attributes were granted */
	bool complete;        /* MFS_GRANT_EMPTY */
	bool for_all;         /* everybody may search it … */
	bool list;            /* … and read it */
	bool sent_back;       /* a change was answered with ESTALE */

	/* Of a file. The hold ends when none of the three is left. */
	bool contents;       /* MFS_GRANT_FILE */
	uint64_t until;      /* MFS_GRANT_STAT, in milliseconds; 0: none */
	uint64_t while_open; /* the open file with MFS_GRANT_WHILE_OPEN or MFS_GRANT_WRITES */
	bool lasts;          /* MFS_GRANT_STAT begins anew when that file is released */
	bool writes;         /* it is MFS_GRANT_WRITES */
	bool wanted;         /* … and a local process waits for its end */
	uint64_t wrote;      /* … and was last renewed then, in milliseconds */

	struct hold *prev, *next;             /* of the object */
	struct hold *until_prev, *until_next; /* in deleg.expiring */
	struct hold *write_prev, *write_next; /* in deleg.writing */
	UT_hash_handle hh;
};

struct recall {
	uint64_t number;
	struct session *s;
	struct hold *h; /* NULL: it is over */
	struct mutation *m;
	uint64_t deadline; /* milliseconds */
	bool all;
	struct recall *prev, *next;     /* of all, oldest first */
	struct recall *s_prev, *s_next; /* of the session */
};

struct deleg {
	pthread_mutex_t lock;
	pthread_cond_t cond; /* a recall was obeyed, a mutation has ended */
	int fan;             /* -1: nothing is delegated */
	uint64_t age;        /* goes up with everything that happens */
	struct object *objects, *by_fd;
	unsigned int files, files_max; /* objects with a descriptor */
	struct hold *expiring;         /* those with @until, the earliest first */
	struct hold *writing;          /* those with @writes */
	struct recall *recalls;
	struct mutation *mutations;
};
extern struct deleg deleg;

uint64_t deleg_now(void);

struct object *object_find(const struct object_key *key);
/* Gives the object a descriptor of its file. Takes *@fd, unless it has one or there is no memory.
 */
bool object_keep_file(struct object *o, int *fd);
/* Frees it if nobody holds it; gives the lease back if it serves nobody. */
void object_check(struct object *o);

struct hold *hold_find(struct session *s, const struct mfs_fh *fh);
/* Makes the object, too, if it is new. NULL: no memory. */
struct hold *hold_new(struct session *s, const struct mfs_fh *fh, const struct object_key *key,
		      bool dir);
void hold_free(struct hold *h);
/* Frees a file's hold if it grants nothing, and gives back a lease that serves nobody. */
void hold_check(struct hold *h);
/* Begins MFS_GRANT_STAT anew. */
void hold_renew(struct hold *h);
/* Frees some holds whose time is over. True: there are more. */
bool holds_expire(uint64_t now);

/* Does anybody hold it now? */
bool object_is_used(const struct object *o);
/* Of a directory nobody knows who changed what, or local processes change names that were granted:
 * for a while none is. */
void object_is_restless(struct object *o);
/* What was changed so lately is likely to be changed again, and what local processes do is told
 * behind their backs: nothing is granted of it. */
int restless_seconds(void);
/* True if the inode has changed so lately that it is likely to change again. */
bool is_fresh(int64_t ctime);
/* Has the name been changed, as far as is known, so that it is likely to be changed again? */
bool object_has_recent(struct object *o, const char *name);
void object_add_recent(struct object *o, const char *name);

void recall_all(struct hold *h, struct mutation *m);
/* Recalls the attributes of a directory whose times a client has set. */
void object_times_changed(struct object *o, struct mutation *m);
void object_name_changed(struct object *o, const char *name, struct mutation *m);
/* Recalls everything that anybody holds of it. */
void object_recall(struct object *o, struct mutation *m);
/* The same for all objects; without @attributes_too not for files whose contents nobody holds. */
void objects_recall(bool attributes_too);
/* Ends sessions' holds whose recalls are overdue; the milliseconds until the next will be, or -1.
 */
int recalls_expire(uint64_t now);
/* It has not obeyed in time: what it keeps is worth nothing, and it will learn that. */
void session_fence(struct session *s);
/* Nothing of the session is delegated any more. @all: its descriptors neither. */
void session_forget(struct session *s, bool all);

/* Without the lock: ends the holds of those that have been away too long. */
void deleg_forget_away(void);

/* Takes the kernel's events in. */
void watch_drain(void);
bool watch_object(struct object *o, int fd);
void watch_stop(struct object *o);

/* grant.c has these helpers for the grants of both directories and files. */

/* Takes the lock if the session may be given anything, and notes the age in the reply. */
bool grant_begin(const struct request *rq, struct reply *rp);
/* Returns the session's hold of @fd, which it knows as @fh; makes and watches it if need be. Gives
 * the lock up for the moment in which it asks the file system. NULL: nothing can be granted. */
struct hold *grant_hold(struct session *s, const struct mfs_fh *fh, int fd, bool dir);

bool has_mode(int fd, mode_t type, mode_t all, mode_t none);
bool has_xattr(int fd, const char *name);

/* Recalls the rights to write behind that local processes wait for, or that nobody uses. */
void behind_recall(void);

void lease_start(void);
/* True for root's files in the folders of the system. No gate may hold up their users. */
bool lease_is_system_file(int fd);
/* True if @fd, which writes, is the file's only open file. */
bool lease_is_alone(int fd);
/* True if anybody has the file open for writing, or is just opening it so. @fd only reads. */
bool lease_has_writer(int fd);
/* The lease of a file's object. False: somebody writes. @fd: the file in the served tree. */
bool lease_take(struct object *o, int fd);
void lease_drop(struct object *o);
/* The kernel wants the lease on @fd back; -1: any. */
void lease_broken(int fd);

#endif
