/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of this home's waiting jobs, and its copy on disk. A waiting job is far smaller than a
 * struct job, and becomes one only when it has its turn (turns.h).
 */
#ifndef MOSIX_DAEMON_QUEUE_WAITING_H
#define MOSIX_DAEMON_QUEUE_WAITING_H

#include <uthash.h>

#include "common/config/settings.h"
#include "common/err.h"
#include "daemon/base/process.h"
#include "daemon/journal.pb-c.h"
#include "daemon/queue/asking.h"
#include "policy/life/life.h"
#include "proto/mosix.pb-c.h"

#define QUEUE_FILE CONF_STATE "/queue"

/* What a waiting job has if it is an array (arrays.h). */
struct task_array {
	struct waiting_job *job;
	Mosix__TaskArray wire; /* borrows from the job's record */
	uint64_t number;       /* of that job */
	uint32_t count;        /* of its tasks */
	uint8_t *skipped;      /* a bit for each task that was killed ahead of its turn; or NULL */
	struct task_array *prev, *next;

	/* arrays.c owns the rest. */
	uint32_t *open; /* the positions of the tasks that are jobs, and have not ended */
	size_t open_count, open_max;
	uint32_t skipped_ahead; /* those from the record's next_task on */
	bool is_over;           /* all tasks have ended */
};

struct waiting_job {
	Mosix__WaitingJob *record;
	struct task_array *array; /* or NULL */
	uint32_t bytes;           /* that count against its user's limit */
	UT_hash_handle hh;

	/* turns.c owns the rest. */
	struct life life;
	uint32_t failed_starts;
	char *problem;                   /* why the last start has failed, or NULL */
	bool is_barred;                  /* home does not admit its user; @problem says why */
	bool user_is_listed;             /* its JobSpec's field, while @is_barred */
	struct line_job *in_line;        /* in LIFE_QUEUED */
	bool needs_home_cpu;             /* as the line was told */
	struct grant_ref grant;          /* until the job runs */
	struct held_parts *parts;        /* see parts.h; or NULL */
	uint32_t overdue_holds;          /* how often it has given its parts up */
	struct dependency *after;        /* see dependencies.h */
	struct ev_timer timer;           /* ends LIFE_CALLED and LIFE_RESTING */
	struct waiting_job *prev, *next; /* in LIFE_DOOMED */
};

/* Reads the table. @written is that of daemon/base/storage/ledger.h. Returns 0 or -ENOMEM. */
int waiting_open(struct mosixd *d, void (*written)(void *d, uint64_t serial, int error));
/* Waits until the disk has all changes. */
void waiting_close(void);
/* Returns 0, or the negative errno with which the disk refuses changes. */
int waiting_disk_error(void);

struct waiting_job *waiting_find(uint64_t job);
/* The jobs follow in the order of their numbers, except for the tasks of arrays. */
struct waiting_job *waiting_first(void);
/* These two count an array as one job. */
unsigned int waiting_count(void);
unsigned int waiting_count_user(uint32_t uid);
struct task_array *waiting_first_array(void);
/* Returns the array in which @job is a task that has yet to become a job, or NULL. */
struct waiting_job *waiting_array_before(uint64_t job);

/* Returns 0 if @uid may add a job, or -EAGAIN with @e set. */
int waiting_check_limits(uint32_t uid, struct err *e);
/*
 * Adds the job of the checked request @m, which may start only on @node unless that is 0.
 * Returns NULL with @e set if memory runs out.
 */
struct waiting_job *waiting_add(const Mosix__JobStart *m, uint32_t node,
				const struct process *deputy, struct err *e);
/* Returns 0, or -EAGAIN with @e set if @uid takes job numbers for tasks too quickly. */
int waiting_charge_tasks(uint32_t uid, uint32_t count, struct err *e);
/* Adds a task of the array @w as a job. Returns NULL if memory runs out. */
struct waiting_job *waiting_add_task(const struct waiting_job *w, uint32_t position);
/* Notes for good that a task of the array @w is skipped. Returns 0, or an errno with @e set. */
int waiting_skip_task(struct waiting_job *w, uint32_t position, struct err *e);
bool waiting_is_skipped(const struct task_array *a, uint32_t position);
/* Writes the changes of w->record within a second. */
void waiting_save(const struct waiting_job *w);
/* Does that at one stroke for all records from whose `after` the caller removes @job. */
void waiting_save_success(uint64_t job);
/* Writes all changes without that delay, and returns the serial of the last one. */
uint64_t waiting_hurry(void);
void waiting_remove(struct waiting_job *w);

/* Gives @s the job's present options. Returns false if memory runs out. */
bool waiting_adapt(const struct waiting_job *w, Mosix__JobSpec *s);
/* Returns the request with the job's present options, or NULL. The caller frees it. */
Mosix__JobStart *waiting_request(const struct waiting_job *w);
/* The result borrows from @w. */
Mosix__QueueOptions waiting_options(const struct waiting_job *w);
struct need waiting_need(const struct waiting_job *w);

#endif
