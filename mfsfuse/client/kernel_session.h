/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The FUSE connections of mosix-mfs, which may be older than this process. The daemon keeps their
 * descriptors and that of the saved state (saved_state.h); a process that is started with them
 * resumes the mounts. Without DAEMON_SEALED_FD there is no sealed mount (sealed/operations.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_KERNEL_SESSION_H
#define MOSIX_MFSFUSE_CLIENT_KERNEL_SESSION_H

#include <stdint.h>

#include "common/err.h"
#include "mfsfuse/client/base/mounts.h"

#define DAEMON_FUSE_FD 4
#define DAEMON_STATE_FD 5
#define DAEMON_SEALED_FD 6
#define DAEMON_EPOLL_FD 7

/* Opens /dev/fuse and the saved state, or with @daemon_fds takes the daemon's descriptors. */
int session_open(bool daemon_fds, struct err *e);
/* Returns the number of requests that this process has read from one connection. */
uint64_t session_fetched(bool of_sealed);
/* Returns true if an earlier process has served this connection. */
bool session_is_resumed(void);
/*
 * Mounts on @mountpoint, or resumes the existing mount. To resume, the nodes must be configured.
 * Takes @copies, which is the file of saved_copies.h or -1.
 */
int session_start(const char *mountpoint, const struct fuse_lowlevel_ops *ops, int copies,
		  struct err *e);
/* Serves requests until the file system is unmounted. Returns 0 or a negative errno. */
int session_run(void);
/* Executes the installed program, which resumes the mount. See upgrade_fn in wire/upgrade.h. */
int session_upgrade(struct err *e);

#endif
