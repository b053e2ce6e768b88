/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The handlers of operations. Each returns 0 or a negative errno for the client. */
#ifndef MOSIX_MFSFUSE_SERVER_OPS_HANDLERS_H
#define MOSIX_MFSFUSE_SERVER_OPS_HANDLERS_H

#include <sys/xattr.h>

#include "mfsfuse/server/session/request.h"

/* inode.c */
int op_lookup(struct request *rq, struct reply *rp);
int op_parent(struct request *rq, struct reply *rp);
int op_getattr(struct request *rq, struct reply *rp);
int op_setattr(struct request *rq, struct reply *rp);
int op_readlink(struct request *rq, struct reply *rp);
int op_access(struct request *rq, struct reply *rp);
int op_statfs(struct request *rq, struct reply *rp);
int op_forget(struct request *rq, struct reply *rp);

/* names.c */
int op_mknod(struct request *rq, struct reply *rp);
int op_mkdir(struct request *rq, struct reply *rp);
int op_symlink(struct request *rq, struct reply *rp);
int op_link(struct request *rq, struct reply *rp);
int op_unlink(struct request *rq, struct reply *rp);
int op_rmdir(struct request *rq, struct reply *rp);
int op_rename(struct request *rq, struct reply *rp);

/* open.c */
int op_open(struct request *rq, struct reply *rp);
int op_create(struct request *rq, struct reply *rp);
int op_tmpfile(struct request *rq, struct reply *rp);
int op_reopen(struct request *rq, struct reply *rp);
int op_opendir(struct request *rq, struct reply *rp);
int op_release(struct request *rq, struct reply *rp);

/* data.c */
int op_read(struct request *rq, struct reply *rp);
int op_write(struct request *rq, struct reply *rp);
int op_patch(struct request *rq, struct reply *rp);
int op_fsync(struct request *rq, struct reply *rp);
int op_fallocate(struct request *rq, struct reply *rp);
int op_lseek(struct request *rq, struct reply *rp);
int op_copy(struct request *rq, struct reply *rp);

/* readdir.c */
int op_readdir(struct request *rq, struct reply *rp);
int op_list(struct request *rq, struct reply *rp);

/* xattr.c */
int op_setxattr(struct request *rq, struct reply *rp);
int op_getxattr(struct request *rq, struct reply *rp);
int op_listxattr(struct request *rq, struct reply *rp);
int op_removexattr(struct request *rq, struct reply *rp);

/* lock.c */
int op_flush(struct request *rq, struct reply *rp);
int op_getlk(struct request *rq, struct reply *rp);
int op_setlk(struct request *rq, struct reply *rp);
int op_flock(struct request *rq, struct reply *rp);
int op_offer_locks(struct request *rq, struct reply *rp);
int op_join_locks(struct request *rq, struct reply *rp);

/* sharing.c */
int op_uses(struct request *rq, struct reply *rp);
int op_gather(struct request *rq, struct reply *rp);

#endif
