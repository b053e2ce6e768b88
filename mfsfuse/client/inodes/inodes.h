/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The inodes that the kernel knows. Each inode of a server is one inode here, however many names it
 * has.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INODES_INODES_H
#define MOSIX_MFSFUSE_CLIENT_INODES_INODES_H

#include "common/cleanup.h"
#include "mfsfuse/client/inodes/unsynced.h"
#include "mfsfuse/client/rules/stamps.h"
#include "mfsfuse/client/transport/peers.h"

/* Numbers of the inodes that the client makes up. Those of files begin at CLIENT_INO_FIRST. */
#define CLIENT_INO_PEER 0x10000u      /* + node: the node's "/" */
#define CLIENT_INO_LINK 0x20000u      /* + node: the symlink with the node's name; + 0: to "/" */
#define CLIENT_INO_ELSEWHERE 0x30000u /* REPLAY_ELSEWHERE, see inotify/replay.h */
#define CLIENT_INO_HOME 0x30000u      /* + node: the root as that node and its jobs see it */
#define CLIENT_INO_FIRST 0x40000u

struct inode {
	uint64_t id;
	struct peer *peer; /* NULL: the root. Forms a hash key together with fh */
	struct mfs_fh fh;
	struct inode_rec *rec; /* its record in the saved state */
	atomic_uint locks; /* nonzero: record locks were taken, so close must reach the server */
	atomic_bool was_locked;      /* a program here has ever locked it */
	atomic_bool has_pages;       /* the kernel has got pages since the last drop began */
	atomic_bool kernel_caches;   /* the kernel may cache something of this inode */
	atomic_bool has_loose_acl;   /* see entry_limit_seconds() */
	atomic_bool has_write_error; /* an open file has one that is not reported yet */
	struct unsynced unsynced;    /* our changes that a power cut may lose */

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
	struct stamp stamp;
	struct place *place;       /* where it was last found; NULL: unknown */
	struct inode *next_cached; /* for temporary lists */
	UT_hash_handle by_id, by_key, by_place;

	/*
	 * Protected by the peer's lock. The peer's thread holds peer->grants_lock too when it
	 * changes what grants_are_current() reads, so either is enough for that.
	 */
	struct grants grants;
	uint64_t listed_grant_count; /* grants.dir_grants when the kernel cached the entries */
	uint64_t listed_until;       /* ms until which the kernel may cache the entries */
	uint64_t attrs_listed_until; /* ms until which listings need no attributes */
	struct known_dir *known_dir; /* see cache/known_directories.h; or NULL */
	char *target;                /* of a symbolic link */
	struct stamp target_stamp;   /* of a pinned link, when it had that target */
	struct file *files;          /* those in the peer's table */
	struct file *reader;         /* see sealed/readers.h; or NULL */
	unsigned int flocks_closing; /* closed files whose flock the server may still hold */

	/* Protected by the lock of ops/shared_pages.c. */
	atomic_uint page_drops; /* queued or running; it may be read without the lock */
	bool dropping_pages;    /* a drop is running; next_drops wait for it */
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
	atomic_size_t page_copy_count;    /* of the next; it may be read without the lock */
	struct page_copy *page_copies;    /* copies of pages that may be mapped (page_copies.c) */
	struct contents_item *contents;   /* what the store has of it (contents.c) */
	struct cached_name *cached_names; /* cached names in this directory (cached_names.c) */
	struct denied *denied;            /* users who may not use it (denied_names.c) */
};

/* Names the function that is told, with no lock held, of each inode that is about to be freed. */
void inodes_on_free(void (*fn)(struct inode *i));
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
/* Like inode_get(), with the attributes as last seen and *ret_known as above. */
struct inode *inode_get_with_attr(uint64_t id, struct mfs_attr *ret, bool *ret_known);
/* Returns a counted reference, or NULL. */
struct inode *inode_find(struct peer *p, const struct mfs_fh *fh);
/* Like inode_find(). Without an inode, it keeps the recall's number for those that come later. */
struct inode *inode_recalled(struct peer *p, const struct mfs_fh *fh, uint64_t number);
/* Resets the recall numbers, because a new server counts from the beginning. */
void inodes_forget_recalls(struct peer *p);
/* Calls @fn for each inode of @p that the kernel may cache. @fn must put the reference. */
void inodes_each_cached(struct peer *p, void (*fn)(struct inode *i));
/* Calls @fn for each inode of @p, with the table's lock held. */
void inodes_each(struct peer *p, void (*fn)(struct inode *i));
/* Returns the user who has last found or opened the inode, or 0. @i may be NULL. */
uid_t inode_user(const struct inode *i);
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
/* True if the kernel may have pages, also while it is dropping them. Needs no lock. */
bool inode_may_have_pages(const struct inode *i);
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
/* Returns true if neither our writes nor later replies show a change of contents since then. */
bool inode_is_unchanged(struct inode *i, struct stamp then);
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
/* Returns the attributes as last seen. */
struct mfs_attr inode_attr(struct inode *i);
bool inode_is_dir(const struct inode *i);

/*
 * inodes_restore() restores the inodes that an earlier process left. Once the files are restored
 * too, inodes_sweep() frees the inodes that have no reference.
 */
int inodes_restore(void);
void inodes_sweep(void);

#endif
