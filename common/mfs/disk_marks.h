/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Says on which disk of its node a file of /mfs lies, for those who have only its attributes.
 *
 * Mostly the mark in the inode number tells (common/files/identity.h). But CIFS, mergerfs and
 * others use all 64 bits, so that their files have any mark. mosix-mfs gives those files another
 * block size than the usual one, which then stands for the disk. Either is the file's *key*.
 *
 * mosix-mfs publishes a key before the kernel sees it. The lists are files below /run/mosix that
 * only grow, so they outlive mosix-mfs, and no reader waits for it.
 */
#ifndef MOSIX_COMMON_MFS_DISK_MARKS_H
#define MOSIX_COMMON_MFS_DISK_MARKS_H

/*
 * Programs read and write in pieces of this size. Larger is better, because each read asks the
 * server whether the file has changed; but database libraries take it as their page size.
 */
#define BLOCK_USUAL 65536
#define BLOCK_OF_TOP 4096       /* of the directories above the nodes; also these have marks */
#define BLOCK_FOREIGN 131072    /* a job sees a node that is not its home */
#define BLOCK_UNKNOWN 32768     /* no key is left for the disk */
#define KEY_OF_BLOCK 0x80000000 /* a key is a mark, or a block size with this bit */

#ifndef __ASSEMBLER__
#include <stddef.h>
#include <stdint.h>

#define DISK_MARKS_MAX 4000

struct disk_mark {
	uint32_t device; /* on its node, as file_kernel_dev() packs it */
	uint32_t key;    /* on the ordinary mount */
};

/*
 * Reserves room for the first keys of @node. Without it, the files that a job first sees while /run
 * is full get no key, and the caches keep them so. Call this once for each node.
 */
void disk_marks_prepare(uint32_t node);
/*
 * Publishes a key for a file of @node that lies on @device and has @mark. Returns the block size
 * that the file must have. Any thread may call this.
 */
uint32_t disk_marks_publish(uint32_t node, uint32_t device, uint16_t mark);
/* Returns the length of the list. */
size_t disk_marks_read(uint32_t node, struct disk_mark ret[DISK_MARKS_MAX]);
#endif

#endif
