/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Questions that root may ask mosix-mfs about an open file, by ioctl(). The kernel of this node
 * cannot answer them.
 */
#ifndef MOSIX_COMMON_MFS_IOCTL_H
#define MOSIX_COMMON_MFS_IOCTL_H

#include <stdint.h>
#include <sys/ioctl.h>

#define MFS_LOCKS_MAX 120

struct mfs_record_lock {
	uint32_t type;  /* F_RDLCK, F_WRLCK */
	uint32_t pid;   /* who took it */
	uint64_t start; /* bytes */
	uint64_t len;   /* 0 = to the end of the file, however that grows */
};

struct mfs_locks {
	uint32_t flock; /* LOCK_SH, LOCK_EX, 0 */
	uint32_t count; /* of record locks; those behind MFS_LOCKS_MAX are not listed */
	uint32_t files; /* files of the same server through which processes here hold locks */
	uint32_t zero;
	struct mfs_record_lock list[MFS_LOCKS_MAX];
};

/* Lists the locks that the server holds for this open file. */
#define MFS_IOC_LOCKS _IOR('m', 0x4c, struct mfs_locks)

enum mfs_use {
	MFS_USE_READ = 1,
	MFS_USE_WRITE = 2,
};

/* Tells how processes on other nodes have the file open: bits of enum mfs_use. */
#define MFS_IOC_USES _IOR('m', 0x55, uint32_t)

#endif
