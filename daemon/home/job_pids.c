/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the blocks of PIDs; see job_pids.h. */
#include "daemon/home/job_pids.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/jobs.h"
#include "job/container/job_spec.h"
#include "job/container/pid_range.h"
#include "policy/pid_blocks.h"

#define HISTORY_FILE CONF_RUN "/pids"

static bool is_valid_range(const Mosix__PidRange *r)
{
	return !r->base.n_unknown_fields && r->first >= INIT_PIDS_MIN && r->first <= INT32_MAX &&
	       r->count <= JOB_PID_RANGE_MAX;
}

/*
 * The blocks of the jobs, side by side and sorted: a walk over the jobs themselves takes twenty
 * times as long.
 */
static struct pid_block *held;
static struct holder {
	uint32_t job; /* the lower half of its number */
	uint32_t uid;
	uint32_t clash; /* the lowest PID above its block that an ended job of that user has used */
} *holders;
static size_t held_count, held_max, holder_max;

static struct pid_block block_of(const struct job *j)
{
	return (struct pid_block){j->spec->pids->first, j->spec->pids->count};
}

/* Returns 1 + the index of the job's block, or 0. */
static size_t find_holder(const struct job *j)
{
	size_t i = held_count;

	while (i && holders[i - 1].job != (uint32_t)j->id)
		i--;
	return i;
}

static uint32_t clash_of(const struct job *j)
{
	const size_t i = find_holder(j);

	return i ? holders[i - 1].clash : UINT32_MAX;
}

void job_pids_forget(struct job *j)
{
	const size_t i = find_holder(j);

	if (!i)
		return;
	memmove(held + i - 1, held + i, (held_count - i) * sizeof(*held));
	memmove(holders + i - 1, holders + i, (held_count - i) * sizeof(*holders));
	held_count--;
}

/* Without memory the block stays unknown, and another job may get an overlapping one. */
void job_pids_note(struct job *j)
{
	const uint32_t clash = clash_of(j);
	size_t i;

	job_pids_forget(j);
	if (!j->spec->pids || !is_valid_range(j->spec->pids) || job_has_ended(j) ||
	    ARRAY_RESERVE(held, held_max, held_count + 1) < 0 ||
	    ARRAY_RESERVE(holders, holder_max, held_count + 1) < 0)
		return;
	for (i = held_count++; i && held[i - 1].first > j->spec->pids->first; i--) {
		held[i] = held[i - 1];
		holders[i] = holders[i - 1];
	}
	held[i] = block_of(j);
	holders[i] = (struct holder){(uint32_t)j->id, j->spec->uid, clash};
}

/* A file in /run outlasts mosixd as long as the machine's own count of PIDs does. */
static struct pid_history *get_history(void)
{
	static struct pid_history *history, in_memory;
	_cleanup_fd_ int fd = -1;
	void *file = MAP_FAILED;

	if (history)
		return history;
	fd = open(HISTORY_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	/* A write to a hole would kill us if /run is full. */
	if (fd >= 0 && fallocate(fd, 0, 0, sizeof(*history)) == 0)
		file = mmap(NULL, sizeof(*history), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (file == MAP_FAILED)
		log_warn("Cannot use " HISTORY_FILE ": %s; jobs may repeat PIDs after a restart",
			 strerror(errno));
	history = file == MAP_FAILED ? &in_memory : file;
	return history;
}

static uint32_t last_process(void *proc, struct pid_block b)
{
	return pid_range_last_process(*(const int *)proc, b.first, b.count);
}

static struct pid_block choose_block(struct pid_view v)
{
	static bool was_crowded;
	_cleanup_fd_ int proc = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct pid_history *h = get_history();
	struct pid_block b;
	bool is_crowded;

	/*
	 * Other homes, and this one before its reboot, should not give out the same PIDs. The
	 * margin ahead of home's own PIDs ends at a quarter, and would push a block that begins
	 * there.
	 */
	if (!h->cursor)
		h->cursor = (v.home_last + v.max / 3 + arc4random_uniform(v.max / 6)) % v.max;
	v.last_process = last_process;
	v.arg = &proc;
	is_crowded = !pid_blocks_choose(h, &v, &b);
	if (is_crowded && !was_crowded)
		log_warn("There are too few PIDs for %zu jobs, so new jobs share theirs with "
			 "others; raise kernel.pid_max",
			 held_count);
	was_crowded = is_crowded;
	return b;
}

/* A job gets a block if its mosix-run has proposed PIDs, or if it waits detached in the queue. */
int job_pids_choose(Mosix__JobStart *m, struct err *e)
{
	struct pid_view v = {.min = INIT_PIDS_MIN,
			     .caller = m->spec->pid,
			     .held = held,
			     .held_count = held_count};
	Mosix__PidRange range = MOSIX__PID_RANGE__INIT;
	struct pid_block b;

	msg_free(steal_ptr(m->spec->pids));
	for (size_t i = 0; i < m->n_pids; i++)
		if (i == JOB_PID_RANGES_MAX || !is_valid_range(m->pids[i]))
			return err_set(e, -EINVAL, "The job's range of process IDs is not valid");
	if ((!m->n_pids && !(m->spec->queue && m->spec->detach)) ||
	    !pid_range_read_limits(&v.max, &v.home_last))
		return 0;
	b = choose_block(v);
	range.has_first = range.has_count = true;
	range.first = b.first;
	range.count = b.count;
	m->spec->pids = msg_copy(&range.base);
	return m->spec->pids ? 0 : err_sys(e, -ENOMEM, "Cannot start the job");
}

bool job_pids_spend(const struct job *j, uint32_t last)
{
	bool has_clashed = last >= clash_of(j);
	struct pid_block b;

	if (!j->spec->pids || !is_valid_range(j->spec->pids))
		return false;
	b = block_of(j);
	pid_blocks_spend(get_history(), b, last);
	for (size_t i = 0; last >= pid_block_start(b) && i < held_count; i++) {
		const uint32_t start = pid_block_start(held[i]);

		if (holders[i].uid != j->spec->uid)
			continue;
		if (held[i].first + held[i].count <= b.first)
			holders[i].clash = MIN(holders[i].clash, pid_block_start(b));
		has_clashed |= start >= b.first + b.count && start <= last;
	}
	return has_clashed;
}

void job_pids_keep(const struct job *j)
{
	if (j->spec->pids)
		(void)job_pids_spend(j, j->spec->pids->first + j->spec->pids->count - 1);
}
