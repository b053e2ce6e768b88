/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The FUSE operations of mosix-mfs, and the functions with which they answer the kernel. */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_OPERATIONS_H
#define MOSIX_MFSFUSE_CLIENT_OPS_OPERATIONS_H

#include "mfsfuse/client/client.h"

extern const struct fuse_lowlevel_ops client_fuse_ops;

/*
 * Answer for the root and the node names in it (root.c). Those that return bool return true if they
 * have answered.
 */
void root_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
bool root_getattr(fuse_req_t req, fuse_ino_t ino);
bool root_readlink(fuse_req_t req, fuse_ino_t ino);
/* Answers a lookup with the "/" of @p, or with ENOMEM if that is NULL. */
void root_reply_peer(fuse_req_t req, struct peer *p, double entry_seconds);
/* Also lists the directories that are shown empty. */
void root_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, bool plus);

/* inode.c */

/* Like inode_at(), with references as in inode_learn(). */
struct inode *inode_remembered(uint64_t parent, const char *name);
/* Answers with an uncached entry for @i. The kernel's reference must be counted already. */
void reply_entry(fuse_req_t req, struct inode *i, const struct mfs_attr *a);
/* Returns the entry for @i, with the timeouts for its name and attributes. */
struct fuse_entry_param entry_of(struct inode *i, const struct mfs_attr *a, double entry_seconds,
				 double attr_seconds);
/* Answers that the name does not exist. The kernel may cache that for @seconds. */
void reply_absent(fuse_req_t req, double seconds);
/* Answers with entry_of(). */
void reply_entry_cached(fuse_req_t req, struct inode *i, const struct mfs_attr *a,
			double entry_seconds, double attr_seconds);

void client_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void client_forget_one(fuse_req_t req, fuse_ino_t ino, uint64_t n);
void client_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *f);
void client_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int to_set,
		    struct fuse_file_info *fi);
void client_access(fuse_req_t req, fuse_ino_t ino, int mask);
void client_statfs(fuse_req_t req, fuse_ino_t ino);

void client_readlink(fuse_req_t req, fuse_ino_t ino);
/*
 * Sends a call that removes or replaces @name in @dir. If that is a symbolic link, it reads the
 * target first, for programs that hold the link with O_PATH.
 */
void send_removal(struct call *c, const struct inode *dir, const char *name, call_fn *done);

/* names.c */
void client_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev);
void client_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);
void client_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name);
void client_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name);
void client_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void client_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);
void client_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t parent2,
		   const char *name2, unsigned int flags);

/* open.c */
void client_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		   struct fuse_file_info *fi);
void client_tmpfile(fuse_req_t req, fuse_ino_t parent, mode_t mode, struct fuse_file_info *fi);
void client_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void client_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi); /* lock.c */

/* data.c */
void done_read(struct call *c, struct result *r);
void client_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off, struct fuse_file_info *fi);
void client_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
		  struct fuse_file_info *fi);
void client_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);
void client_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t off, off_t len,
		      struct fuse_file_info *fi);
void client_lseek(fuse_req_t req, fuse_ino_t ino, off_t off, int whence, struct fuse_file_info *fi);
void client_copy(fuse_req_t req, fuse_ino_t ino_in, off_t off_in, struct fuse_file_info *fi_in,
		 fuse_ino_t ino_out, off_t off_out, struct fuse_file_info *fi_out, size_t len,
		 int flags);

/* xattr.c */
void done_xattr(struct call *c, struct result *r);
void client_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name, const char *value,
		     size_t size, int flags);
void client_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size);
void client_listxattr(fuse_req_t req, fuse_ino_t ino, size_t size);
void client_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name);

/* lock.c */
void client_getlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock);
void client_setlk(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
		  int sleep);

/* ioctl.c */
void client_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned int cmd, void *arg,
		  struct fuse_file_info *fi, unsigned int flags, const void *in, size_t in_len,
		  size_t out_len);
/* Records and answers the F_SETLK request @lock, and returns true, if it is a MFS_LOCK_MARKER. */
bool answer_lock_marker(fuse_req_t req, const struct fuse_file_info *fi, const struct flock *lock);
/* Answers and returns true if the F_GETLK request @lock is a probe (MFS_LOCK_PROBE). */
bool answer_lock_probe(fuse_req_t req, const struct fuse_file_info *fi, struct flock *lock);

/* lock.c */
void client_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op);

/* inode.c */

/* Answer with an entry, or with attributes, from the attributes at the start of the reply. */
void done_entry(struct call *c, struct result *r);
void done_attr(struct call *c, struct result *r);

#endif
