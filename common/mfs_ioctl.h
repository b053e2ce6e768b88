/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ioctls with which root asks mosix-mfs about an open file. The migration engine (ckpt/) needs
 * them because the local kernel does not have this information.
 */
#ifndef MOSIX_COMMON_MFS_IOCTL_H
#define MOSIX_COMMON_MFS_IOCTL_H

#include <stdint.h>
#include <sys/ioctl.h>

#define MFS_LOCKS_MAX 120

struct mfs_record_lock {
	uint32_t type;  /* F_RDLCK, F_WRLCK */
	uint32_t pid;   /* the process that took the lock */
	uint64_t start; /* bytes */
	uint64_t len;   /* 0 = up to the end of the file, even if it grows */
};

struct mfs_locks {
	uint32_t flock;     /* LOCK_SH, LOCK_EX, 0 */
	uint32_t count;     /* all record locks; only the first MFS_LOCKS_MAX are listed */
	uint32_t files;     /* open files, on any server, through which this node holds locks */
	uint32_t has_probe; /* MFS_LOCK_PROBE works; 0 from an older mosix-mfs */
	struct mfs_record_lock list[MFS_LOCKS_MAX];
};

/* Lists the locks that the server holds for this open file. */
#define MFS_IOC_LOCKS _IOR('m', 0x4c, struct mfs_locks)
/*
 * F_OFD_GETLK for the single byte at MFS_LOCK_PROBE + i finds no lock if list[i] is an open file
 * description lock, and a conflict if it is the lock of a process.
 */
#define MFS_LOCK_PROBE INT64_C(0x7fffff6d66730000)

enum mfs_use {
	MFS_USE_READ = 1,
	MFS_USE_WRITE = 2,
};

/* Reports how processes on other nodes have opened the file, as bits of enum mfs_use. */
#define MFS_IOC_USES _IOR('m', 0x55, uint32_t)

#endif
