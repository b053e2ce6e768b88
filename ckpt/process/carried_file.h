/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A carried file is an open file that the job's deputy holds for it (doc/carried.md). criu saves an
 * empty memfd in its place, and the destination's guest says what the job gets for that.
 */
#ifndef MOSIX_CKPT_PROCESS_CARRIED_FILE_H
#define MOSIX_CKPT_PROCESS_CARRIED_FILE_H

#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#define CARRIED_MAX 800         /* of one job */
#define CARRIED_SOCKETS_MAX 200 /* of those */
/* A socket needs this SO_SNDBUF to queue them all. */
#define CARRIED_QUEUE_BYTES (CARRIED_MAX << 10)
#define CARRIED_MEMFD "mosix-carried-%u" /* with its index in the list of a dump */

/* The structure has no padding, and goes into messages as it is. */
struct carried_file {
	uint64_t device, inode;
	int32_t pid, number; /* one of its descriptors, on this node */
	uint16_t is_unique;  /* no other open file has that inode */
	uint8_t is_spare;    /* a pipe that the job has only because its parent has it */
	uint8_t is_regular;
	uint32_t mode; /* enum carried_mode */
};

/* @device and @inode are those of the descriptor @number of @pid. */
static inline bool carried_file_is(const struct carried_file *f, uint64_t device, uint64_t inode,
				   pid_t pid, int number)
{
	return f->inode == inode && f->device == device &&
	       (f->is_unique || syscall(SYS_kcmp, f->pid, pid, KCMP_FILE, f->number, number) == 0);
}

#endif
