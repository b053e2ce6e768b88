/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes a mount of a job, for the engine and for the search for obstacles. */
#ifndef MOSIX_CKPT_MOVABLE_JOB_MOUNT_H
#define MOSIX_CKPT_MOVABLE_JOB_MOUNT_H

/* Whether a restored job may write to a mount. */
enum engine_access {
	ENGINE_ACCESS_AS_DUMPED,
	ENGINE_ACCESS_READ,
	ENGINE_ACCESS_WRITE,
};

/*
 * A mount of the container that is external to criu. A dump identifies it by its mount point, a
 * restore by the path that is bound there.
 */
struct engine_mount {
	const char *key;        /* unique name, the same at both ends */
	const char *mountpoint; /* in the job */
	const char *source;     /* destination: path in the guest's mount namespace */
	bool of_home;           /* it holds the home node's own files at both ends */
	enum engine_access access;
	bool no_exec, no_symlinks; /* home's mount has noexec or nosymfollow */
};

#endif
