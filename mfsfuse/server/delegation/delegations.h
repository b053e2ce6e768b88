/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Delegations: what clients may keep of this node's files without asking again, until it is
 * recalled.
 *
 * A session may hold a directory (then names in it, also that there is no such name, and the
 * directory's attributes may be kept as they are granted with each reply), or a file (contents,
 * attributes, and that anybody may open it): see enum mfs_grant. A client's kernel keeps only what
 * everybody may search or read, so that keeping it says nothing about who is asking. fanotify and
 * leases tell of changes that local processes make, and of our own as well: whoever changes
 * something for a client drains the queue before it answers (struct mutation), and waits until the
 * other clients have obeyed.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_DELEGATIONS_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_DELEGATIONS_H

#include "mfsfuse/server/server.h"

/* Starts to watch. Nothing is delegated if that is not possible here, which is logged. */
void deleg_start(void);
/* Before any thread: blocks the signal of leases. */
void deleg_block_signals(void);
/* What HELLO may offer. */
uint64_t deleg_features(void);

/* The session has another connection: no grants until its client says that it keeps nothing. */
void deleg_pause(struct session *s);
/* It is over. */
void deleg_end(struct session *s);

/* These note in the reply what is granted. The server's own capabilities are needed. */

/* Before @name is looked for in the directory that the request is about. */
void grant_name(const struct request *rq, int dir, const char *name, struct reply *rp);
/* The same for another directory. Returns the grants, and notes only their age in the reply. */
uint64_t grant_name_in(const struct request *rq, const struct mfs_fh *fh, int dir, const char *name,
		       struct reply *rp);
/* Before the names of the request's directory are read. False: none will be granted. */
bool grant_listing(const struct request *rq, int dir, struct reply *rp);
/* Before one of them is looked for. False: it is not granted. */
bool grant_listed(const struct request *rq, const char *name);
/* When the request has made the directory. */
void grant_empty(const struct request *rq, const struct mfs_fh *fh, int dir, struct reply *rp);
/* Before the attributes of the request's own directory are read. */
void grant_attr(const struct request *rq, int dir, struct reply *rp);
/* The attributes of a directory that the session may have already, which were read just now. */
void grant_attr_known(const struct request *rq, const struct mfs_attr *a, struct reply *rp);
/* When a directory was opened. */
void grant_list(const struct request *rq, int dir, struct reply *rp);
/* Before the attributes of a file are read that was opened for reading. */
void grant_file(const struct request *rq, int fd, struct reply *rp);
/* True if the attributes of @fd are granted; then it reads @a again. Notes only their age in the
 * reply. */
bool grant_stat(const struct request *rq, int fd, struct mfs_attr *a, struct reply *rp);
/* Ends what was granted for as long as @f is open. */
void grant_end(struct session *s, const struct sfile *f);
/* A client has opened @fd for writing: recalls its attributes, and waits until others have obeyed.
 */
void deleg_begin_writing(const struct request *rq, int fd);

/* A descriptor of a file that the session holds, opened anew: works without a name. -ESTALE. */
int deleg_reopen(struct session *s, const struct mfs_fh *fh);

/* ------------------------------------------------------------------ changes */

#define OBJECT_HANDLE_MAX 24u

/* Names a directory or file as fanotify does. Canonical: a hash key. */
struct object_key {
	uint64_t fsid;
	int32_t type;
	uint32_t len;
	uint8_t data[OBJECT_HANDLE_MAX];
};

/* 0, or negative: this file system does not tell of all its changes. */
int object_key(int fd, struct object_key *ret);

#define MUTATION_DIRS 4

/* A change that a request makes to names, attributes or files. */
struct mutation {
	struct mutation *prev, *next;
	struct session *s;
	int tid;
	bool on, brief;
	bool times_only; /* it changes nobody's rights */
	struct object_key dirs[MUTATION_DIRS];
	unsigned int dir_count;
	unsigned int left; /* recalls that it has caused and that are not obeyed yet */
};

/* A directory that the client's kernel keeps locked until it has the reply. */
void mutation_dir(struct mutation *m, int fd);
/* The same for what is there under a name, if that is a directory. */
void mutation_child(struct mutation *m, int dir, const char *name);
/*
 * Begins the change, after mutation_dir(). Of several changes in one directory only one is made at
 * a time: while its recalls are out, another client may have its kernel's directory locked for a
 * change that waits here, and could not obey. That change is sent back with -ESTALE, at which the
 * kernel looks again and repeats it. @brief: the kernel cannot repeat this change. It waits for no
 * other change, and only briefly for a client that has a change of its own under way.
 */
int mutation_begin(struct mutation *m, const struct request *rq, bool brief);
/* A change of what @fd is itself: brief if that is a directory. */
void mutation_begin_inode(struct mutation *m, const struct request *rq, int fd);
/* Waits until others have obeyed, those that do not are fenced off; the thread acts as the server
 * again. Without effect if not begun. */
void mutation_end(struct mutation *m);
#define _cleanup_mutation_ _cleanup_(mutation_end)

/* ------------------------------------------------------------------ barrier */

/* Takes in all that has happened. 0: nothing is being recalled; otherwise for deleg_is_settled().
 */
uint64_t deleg_settle(void);
/* What deleg_settle() saw has been obeyed. */
bool deleg_is_settled(uint64_t mark);
/* @fd (an eventfd) is written to whenever something was obeyed, as long as somebody waits. */
void deleg_wake(int fd, bool waiting);

#endif
