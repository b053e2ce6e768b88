/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Identifies a file in the same way on its own node and through /mfs.
 *
 * /mfs shows the files of all nodes and disks on one device. It keeps them apart by a mark in the
 * upper 16 bits of the inode number, which few file systems need.
 */
#ifndef MOSIX_COMMON_FILES_IDENTITY_H
#define MOSIX_COMMON_FILES_IDENTITY_H

#include <stdint.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#define FILE_MARK_SHIFT 48
#define KERNEL_MINOR_BITS 20

/* Returns the device as stat() gives it. */
static inline dev_t file_dev(const struct statx *st)
{
	return makedev(st->stx_dev_major, st->stx_dev_minor);
}

/* Packs a device number as the kernel does in /proc and in sock_diag, and criu in its images. */
static inline uint32_t file_kernel_dev(dev_t dev)
{
	return major(dev) << KERNEL_MINOR_BITS | minor(dev);
}

static inline dev_t file_dev_of_kernel(uint32_t device)
{
	return makedev(device >> KERNEL_MINOR_BITS, device & ((1u << KERNEL_MINOR_BITS) - 1));
}

/* Packs a device number into 24 bits. */
static inline uint32_t file_device(const struct statx *st)
{
	return (st->stx_dev_major & 0xfff) << 12 | (st->stx_dev_minor & 0xfff);
}

/* Returns the part of the mark that stands for the result of file_device(). */
static inline uint16_t file_device_mark(uint32_t device)
{
	return (uint16_t)(device * 0x9e3779b1u >> 16);
}

/* Returns the inode number without the mark. It is the same on all nodes. */
static inline uint64_t file_inode(uint64_t inode)
{
	return inode & ((1ull << FILE_MARK_SHIFT) - 1);
}

/*
 * Returns a number for the device that holds the file. It depends on the node that asks, but the
 * exclusive or of the numbers of two files of one node does not.
 */
static inline uint16_t file_mark(const struct statx *st)
{
	return (uint16_t)(st->stx_ino >> FILE_MARK_SHIFT) ^ file_device_mark(file_device(st));
}

/* Returns an inode number that also tells the file's device from that of @root, the node's "/". */
static inline uint64_t file_number(const struct statx *st, const struct statx *root)
{
	if (st->stx_ino >> FILE_MARK_SHIFT)
		return st->stx_ino; /* another node's file */
	return st->stx_ino | (uint64_t)(file_mark(st) ^ file_mark(root)) << FILE_MARK_SHIFT;
}

/* True if file_number() gave @number for this file at home. @root is the job's "/". */
static inline bool file_has_number(const struct statx *st, const struct statx *root,
				   uint64_t number)
{
	const uint16_t mark = (uint16_t)(number >> FILE_MARK_SHIFT);

	return file_inode(st->stx_ino) == file_inode(number) &&
	       ((mark && st->stx_ino == number) || (file_mark(st) ^ file_mark(root)) == mark);
}

#endif
