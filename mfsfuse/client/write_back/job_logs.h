/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The logs of this node's jobs (common/change_log/file.h), as mosix-mfs has mapped them. */
#ifndef MOSIX_MFSFUSE_CLIENT_WRITE_BACK_JOB_LOGS_H
#define MOSIX_MFSFUSE_CLIENT_WRITE_BACK_JOB_LOGS_H

#include "common/cleanup.h"
#include "mfsfuse/client/transport/peers.h"

struct job_log {
	uint64_t job;
	struct change_log *shared;
	atomic_uint refs;
	atomic_bool holds_other_peers; /* a call for another peer than its home has waited for it */
	_Atomic uint64_t mount; /* of the entries under way; the server keeps only their order */
	bool has_restored_entry;
	/* Protected by the lock of the home's peer; see new_files.c. */
	unsigned int streak;
	uint64_t streak_mount, streak_ms;
	UT_hash_handle hh;
};

/* Return a counted reference, or NULL. The first finds only a log that may have had entries. */
struct job_log *job_log_find(uint64_t job);
struct job_log *job_log_get(uint64_t job);
/* The same for the caller of @req, if its log is open and @p is its home. */
struct job_log *job_log_of_caller(fuse_req_t req, const struct peer *p);
void job_log_putp(struct job_log **l);
#define _cleanup_log_ _cleanup_(job_log_putp)

/* False if no call can have to wait for any log. */
bool job_logs_are_busy(void);
/* Counts an entry that begins (1) or ends (-1). */
void job_logs_count_entry(int change);
/* Fails the log, unless it has failed already. Needs the lock of its home's peer. */
void job_log_fail(struct job_log *l, const char *text);
/* Fails the logs whose entries an earlier process has not left to us. */
void job_logs_take_over(void);

#endif
