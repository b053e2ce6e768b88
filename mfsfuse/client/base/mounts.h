/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The two FUSE connections of mosix-mfs, and the settings that all its parts read. */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_MOUNTS_H
#define MOSIX_MFSFUSE_CLIENT_BASE_MOUNTS_H

#define FUSE_USE_VERSION FUSE_MAKE_VERSION(3, 17)
#include <fuse_lowlevel.h>
#include <stdatomic.h>
#include <stdint.h>

struct client {
	struct fuse_session *se;
	struct fuse_session *sealed_se; /* of the sealed mount (sealed/operations.h), or NULL */
	const char *mountpoint;         /* of the ordinary mount */
	unsigned int timeout_ms;        /* how long a call may wait for an unreachable node */
	_Atomic uint32_t self;          /* this node's number; 0: unknown */
	_Atomic uint64_t journal;       /* see struct mfs_hello */
	bool no_tls;                    /* connect to servers without TLS */
	const char *server_sock;        /* socket of this node's server */
	atomic_bool expires_absence;    /* the kernel can expire negative entries */
};
extern struct client client;

#endif
