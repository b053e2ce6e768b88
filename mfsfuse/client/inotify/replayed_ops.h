/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The FUSE operations of mosix-mfs that may belong to a replayed change (replay.h). These functions
 * answer the replay user's requests and pass all others to the client_ functions of the same name
 * in ops/.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_REPLAYED_OPS_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_REPLAYED_OPS_H

#include "mfsfuse/client/base/mounts.h"

bool request_is_replay(fuse_req_t req);

void replay_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void replay_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void replay_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int to_set,
		    struct fuse_file_info *fi);
void replay_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void replay_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev);
void replay_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);
void replay_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name);
void replay_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void replay_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);
void replay_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t parent2,
		   const char *name2, unsigned int flags);

#endif
