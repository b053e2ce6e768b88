/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Records of the copies that this home has given up or killed on a silent node. Such a node may
 * return with changes that it could not send, when the job or its user has long gone on without
 * them. mosixd writes the records, and mosix-mfsd refuses those changes.
 *
 * A record is a symbolic link in /run, so it outlives both processes, and no disk delays them.
 * mosixd keeps a copy on disk for a reboot. @seq is the number of the job at this home.
 */
#ifndef MOSIX_COMMON_MFS_LOST_COPIES_H
#define MOSIX_COMMON_MFS_LOST_COPIES_H

#include <stdint.h>

/* Returns 0 or a negative errno. */
int lost_copy_add(uint32_t node, uint32_t seq);
bool lost_copy_exists(uint32_t node, uint32_t seq);
/* A change does not name its copy, so call this before the job runs on that node again. */
void lost_copy_remove(uint32_t node, uint32_t seq);
/* Removes the records of that node that are older than @age_ms. */
void lost_copies_forget(uint32_t node, int64_t age_ms);

/*
 * A fence is a record that every node has, of a @job of any home (daemon/home/fences.h). It returns
 * 0 or a negative errno.
 */
int lost_copy_fence(uint32_t node, uint64_t job);
bool lost_copy_is_fenced(uint32_t node, uint64_t job);
void lost_copy_lift_fence(uint32_t node, uint64_t job);
void lost_copies_each_fence(uint32_t home, void (*visit)(void *arg, uint32_t node, uint64_t job),
			    void *arg);

/* Takes the records from the disk unless /run has them. Call it first, at mosixd's start. */
void lost_copies_load(void);
bool lost_copies_are_saved(void);
/*
 * Brings the disk up to date, in any one thread. Call it before a job's record goes there: a
 * removed record that came back after a power cut would shut out the job's next copy.
 */
int lost_copies_save(void);

#endif
