/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The worker's side of the briefing (ckpt/preload/briefing_file.h). It tells the libraries in criu
 * and tar whose rights to use, and refuses to go on unless they have reported that they do.
 */
#ifndef MOSIX_CKPT_CRIU_BRIEFING_H
#define MOSIX_CKPT_CRIU_BRIEFING_H

#include "ckpt/preload/briefing_file.h"
#include "ckpt/worker.pb-c.h"
#include "common/err.h"
#include "common/rights/file_user.h"

struct briefing;

struct briefing_environment {
	char preload[PATH_MAX], file[64];
};

/* Returns 0 or a negative errno. */
int briefing_new(struct briefing **ret);
struct briefing *briefing_free(struct briefing *b);
/* Formats the two environment variables that load @library, a file name, and brief it. */
void briefing_environment(const struct briefing *b, const char *library,
			  struct briefing_environment *ret);

/*
 * Names the job's user and mounts, and the directory of the images. Returns 0, or a negative errno
 * with a message in @e.
 */
int briefing_set_job(struct briefing *b, enum briefing_task task, const struct file_user *user,
		     int images, Worker__Mount *const *mounts, size_t mount_count, struct err *e);
/* Names the files that a dump must not see, at most CARRIED_MAX. Call it once. */
void briefing_set_carried(struct briefing *b, const struct carried_file *files, size_t count);
/* Names a file that a dump takes for a pipe, and a restore leaves as it is; at most LENT_MAX. */
void briefing_add_lent(struct briefing *b, const struct lent_file *file);
void briefing_add_alias(struct briefing *b, struct mount_alias alias);
/* Names a socket that a dump takes for an unconnected one. */
void briefing_add_log(struct briefing *b, uint32_t inode);
/* Names the job's process that is root's, like process 1 (job/init/start.c). */
void briefing_set_placeholder(struct briefing *b, uint32_t pid);
void briefing_limit_processes(struct briefing *b, uint64_t max_processes);
/* Lets criu open a file that the job holds, even if its user cannot. */
void briefing_add_held(struct briefing *b, const struct held_file *file);

/*
 * Call it for each notification of criu, before the answer. The first one comes before criu touches
 * the job, and puts the briefing into force. Each later one fails like briefing_check() unless the
 * library has confirmed that.
 */
int briefing_on_notify(struct briefing *b, struct err *e);
/* Returns 0 if all @reports have come, or else -ENOTSUP with a message in @e. */
int briefing_check(const struct briefing *b, unsigned int reports, struct err *e);
bool briefing_has(const struct briefing *b, enum briefing_report report);
/* Replaces criu's message in @e if the library knows better why criu has failed. */
void briefing_explain(const struct briefing *b, struct err *e);

#endif
