/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the write logs of living jobs up to date. One thread feeds them the changes on this node's
 * file systems, and others wait for the disk. Without such a job, no file system is watched.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_WATCH_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_WATCH_H

#include "common/cleanup.h"
#include "mfsfuse/server/tracker/local_files.h"
#include "mfsfuse/server/tracker/log_store.h"

/* A write log in memory. It serves one request at a time. */
struct watch;

/* Goes on with the write logs of an earlier process. */
void watch_start(void);

/*
 * Loads or creates a write log, and waits a while until it is free. Returns NULL on failure. Ending
 * it gives the thread its capabilities back.
 */
struct watch *watch_begin(const struct log_name *name, uid_t uid, gid_t gid);
void watch_endp(struct watch **w);
const struct local_files *watch_files(const struct watch *w);

/* Declares the write log @log, with all changes so far. Until its scope ends, no event is read. */
#define WITH_LOG(log, w) _cleanup_(watch_unlockp) struct write_log *const log = watch_lock(w)
struct write_log *watch_lock(struct watch *w);
void watch_unlockp(struct write_log *const *log);

/* Gets the path that the directory had at the last checkpoint. Returns false if that is unknown. */
bool watch_find_place(struct watch *w, const struct object_key *dir, char ret[PATH_MAX]);

/* True if mosixd has a record of the job. Needs root. */
bool watch_is_alive(uint64_t job);
/* True if the node has gone down while the write log's job ran. */
bool watch_has_rebooted(const struct watch *w);
/* Call it if the job has not run since home's reboot. See power_cut.h for the other condition. */
void watch_close_gap(struct watch *w);
/* From now on the writes of this job and its deputy count. Needs root. */
void watch_follow(struct watch *w, uint64_t job, pid_t deputy);
/*
 * Keeps the write log in memory until the restore @job has ended. If that fails, the tracker then
 * sees mosix-store take its changes back, and counts the message of @deputy as the job's output.
 */
void watch_note_restore(struct watch *w, uint64_t job, pid_t deputy);
/* Takes @fd, and soon writes its data to disk. */
void watch_sync(int fd);

/* These serve WITNESS_ARRIVE and WITNESS_SPEAK. */
void watch_note_arrival(uint64_t job, pid_t init);
void watch_note_speaker(uint64_t job, pid_t pid);
/* The calling thread is about to change files for the job with this jobid_seq(), or 0. */
void watch_work_for(uint32_t job);

#endif
