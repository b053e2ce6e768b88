/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The mounts in the tree that mosix-mfsd serves. The table says which are served and which are
 * shown empty, and keeps a descriptor of each for opening file handles. That descriptor is closed
 * after a few idle seconds, so that the administrator can unmount. All functions are thread-safe.
 */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_MOUNTS_H
#define MOSIX_MFSFUSE_SERVER_BASE_MOUNTS_H

#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <sys/stat.h>

#include "mfsfuse/wire/wire.h"

/* A file handle of the kernel, with room for as much data as the protocol carries. */
union kernel_handle {
	struct file_handle fh;
	char room[sizeof(struct file_handle) + MFS_FH_DATA];
};

enum mount_kind {
	MOUNT_SERVE,
	MOUNT_EMPTY, /* /proc and the like, whose contents stay on this node */
	MOUNT_LOOP,  /* a mount of /mfs itself, which is never re-exported */
};

/* A snapshot of an entry of the table, for callers. */
struct mount_info {
	uint64_t wire_id; /* its id in the protocol, stable across restarts */
	enum mount_kind kind;
	bool has_handles; /* gives persistent handles */
	bool remote;      /* attributes may be stale unless statx() synchronises */
	bool is_nfs;
	bool has_fine_times; /* a change gets a new time if the last one has been read */
	bool is_polled;      /* it reports only some changes (delegation/polling.h) */
	bool is_shared;      /* it is polled, has no leases, and other machines change it */
	bool splits_links;   /* a write silently parts a name from the file's other hard links */
	bool hides_mappers;  /* a lease does not notice a mapping whose file is closed */
	uint32_t device;     /* tells its file system from all others that are mounted */
};

/*
 * Finds the mount of @fd; @x has its STATX_MNT_ID_UNIQUE. Needs the server's capabilities. Returns
 * 0 or a negative errno (-ESTALE: no such mount).
 */
int mounts_find(int fd, const struct statx *x, struct mount_info *ret);

/* The same for any descriptor. It never waits for the file system. */
int mounts_find_fd(int fd, struct mount_info *ret);
/* Like mounts_find(), but returns zeros for a mount that is not known yet or is a detached copy. */
struct mount_info mounts_peek(const struct statx *x);

/*
 * Opens a file handle in a mount. Returns an O_PATH descriptor or a negative errno (-ESTALE). Needs
 * CAP_DAC_READ_SEARCH.
 */
int mounts_open_handle(const struct mfs_fh *handle);

/* Gets the present path of a mount that has handles. Returns 0 or -ESTALE. */
int mounts_path(uint64_t wire, char ret[PATH_MAX]);

/*
 * Opens a handle through a detached copy of its mount, so that the mount does not become busy.
 * @flags is O_RDONLY or O_PATH. Returns a descriptor or a negative errno (-EAGAIN: the file has a
 * lease).
 */
int mounts_open_detached(const struct mfs_fh *fh, int flags);
/*
 * Makes that detached copy if needed and returns its unique number, or 0 if there is no such mount.
 * While the number stays the same, the file system and its fanotify marks still exist.
 */
uint64_t mounts_detached_id(uint64_t wire);

#define MOUNT_NAMES_MAX 128

/* The last path components of mount points. */
struct mount_names {
	char list[MOUNT_NAMES_MAX][MFS_NAME_MAX + 1];
	size_t count;
	bool is_partial; /* any other name may be one too */
};

/*
 * Rereads mountinfo after a change, and closes the detached copies of mounts that are gone. Tells
 * where a mount may have come, gone or changed since the last call.
 */
void mounts_reload(struct mount_names *ret);
/* True if that call has found this mount certainly unchanged. */
bool mounts_is_steady(uint64_t wire);

/* Records that the file system has turned out not to support handles. */
void mounts_no_handles(uint64_t wire);

/* Flushes all served mounts to disk. */
void mounts_sync(void);

/* Closes the descriptors of idle mounts. Call this every few seconds. */
void mounts_close_idle(void);

#endif
