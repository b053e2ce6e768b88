/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers what the busy processes of a root have used, in an inspector; see candidates.h. */
#include "job/split/candidates.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/watcher/likeness.h"
#include "policy/family/programs.h"

#define WORKERS_MAX 1021 /* a prime, since the PID picks the place */
#define REST_MS 500      /* after a process has been found tied; it doubles each time */
#define REST_DOUBLINGS 9
#define LOOKS_MAX 4 /* at the ties of processes, in one search */

static struct worker {
	pid_t pid;
	uint64_t start;
	struct program_worker facts;
	uint64_t cpu_ms, bytes, calls; /* when its present window began */
	unsigned int failures;
	int64_t rests_until_ms;
	bool is_busy; /* in the present search */
} workers[WORKERS_MAX];

static void rest(struct worker *w)
{
	w->rests_until_ms = clock_ms() + (REST_MS << w->failures);
	w->failures = MIN(w->failures + 1, REST_DOUBLINGS);
}

static void close_window(struct worker *w)
{
	_cleanup_free_ char *io = NULL;
	uint64_t bytes, calls;

	if (proc_read(w->pid, "io", &io) < 0)
		return;
	bytes = number_after(io, "rchar:", 10) + number_after(io, "wchar:", 10);
	calls = number_after(io, "syscr:", 10) + number_after(io, "syscw:", 10);
	w->facts.recent = (struct program_run){.cpu_ms = w->facts.cpu_ms - w->cpu_ms,
					       .bytes = bytes - w->bytes};
	w->facts.recent_calls = calls - w->calls;
	w->facts.memory_bytes = tasks_memory(w->pid);
	w->cpu_ms = w->facts.cpu_ms;
	w->bytes = bytes;
	w->calls = calls;
}

/* Returns true if the process is busy. Leaves out system time, which mostly goes to files. */
static bool sample(pid_t pid)
{
	struct worker *w = &workers[pid % WORKERS_MAX];
	struct proc_stat st;
	uint64_t cpu_ms;

	if (proc_stat(pid, &st) < 0)
		return false;
	cpu_ms = st.user_ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
	if (cpu_ms < PROGRAM_FIRST_WINDOW_MS)
		return st.state == 'R' && cpu_ms;
	if (w->pid != pid || w->start != st.start)
		*w = (struct worker){.pid = pid, .start = st.start};
	/* Its first thread may only wait for the others. */
	w->is_busy = (st.state == 'R' || cpu_ms >= w->facts.cpu_ms + PROGRAM_WINDOW_MS / 2) &&
		     st.system_ticks < st.user_ticks && !likeness_is_deputy(pid);
	w->facts.cpu_ms = cpu_ms;
	w->facts.is_fork = st.is_fork;
	if (cpu_ms >= w->cpu_ms + MIN(w->cpu_ms, PROGRAM_WINDOW_MS))
		close_window(w);
	return w->is_busy;
}

static void read_words(pid_t pid, const char *name, char *ret, size_t size)
{
	_cleanup_fd_ int fd = proc_open(pid, name);
	const ssize_t len = fd < 0 ? 0 : read(fd, ret, size - 1);

	for (ssize_t i = 0; i < len; i++)
		if (!ret[i] || ret[i] == '\n')
			ret[i] = i + 1 < len ? ' ' : '\0';
}

static bool describe(const struct worker *w, const struct ties *t, struct candidate *ret)
{
	if (proc_ns_pid(w->pid, &ret->inner_pid) < 0 ||
	    proc_ns_pid(t->parent, &ret->inner_parent) < 0)
		return false;
	ret->pid = w->pid;
	ret->group = t->group;
	ret->start = w->start;
	ret->digest = ties_digest(t, ret->plan.file_fds, ret->plan.file_count);
	ret->memory_bytes = w->facts.memory_bytes;
	ret->library = t->library;
	ret->semaphore_count = t->semaphore_count;
	memcpy(ret->semaphores, t->semaphores, sizeof(ret->semaphores));
	read_words(w->pid, "comm", ret->name, sizeof(ret->name));
	read_words(w->pid, "cmdline", ret->command, sizeof(ret->command));
	return true;
}

/* True if it may be worth a split. Only a look at its ties shows whether it has semaphores. */
static bool is_promising(const struct worker *w)
{
	struct program_worker at_best = w->facts;

	at_best.is_fork = true;
	if (!w->facts.is_fork && w->facts.cpu_ms < PROGRAM_WINDOW_MS)
		return false; /* it is still loading its program */
	return w->is_busy && clock_ms() >= w->rests_until_ms &&
	       program_worker_is_worth_splitting(&at_best);
}

static void note_tied(pid_t pid, const char *why, struct candidate *ret)
{
	pid_t inner;

	if (why && proc_ns_pid(pid, &inner) == 0)
		snprintf(ret->tied, sizeof(ret->tied), "Process %d could not leave, because it %s.",
			 (int)inner, why);
}

static void choose(const struct job_copy *c, dev_t terminal, const pid_t *pids, size_t count,
		   struct candidate *ret)
{
	unsigned int looks = 0;
	struct ties t;

	for (size_t i = 0; i < count && looks < LOOKS_MAX; i++) {
		struct worker *w = &workers[pids[i] % WORKERS_MAX];

		w->facts.rivals = ret->rivals;
		if (w->pid != pids[i] || !is_promising(w))
			continue;
		looks++;
		t.obstacle = NULL;
		if (likeness_may_leave(w->pid, c->init, c->spec) &&
		    ties_read(w->pid, getsid(w->pid) == c->init ? terminal : 0, &t)) {
			w->facts.has_semaphores = t.semaphore_count;
			if (!program_worker_is_worth_splitting(&w->facts))
				t.obstacle = t.semaphore_count ? "gets very small tasks" : NULL;
			else if (!plan_make(&ret->plan, w->pid, &t, pids, count))
				t.obstacle = "shares an open file or a pipe that cannot travel";
			else if (describe(w, &t, ret))
				return;
		}
		note_tied(w->pid, t.obstacle, ret);
		rest(w);
	}
}

static bool is_lent(const struct candidate_question *q, pid_t pid)
{
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++)
		if (q->lent[i] == pid)
			return true;
	return false;
}

/* A lent process is no candidate, but it still shares descriptors. Returns the count or -errno. */
static int list_family(const struct job_copy *c, const struct candidate_question *q, pid_t **ret)
{
	int count = tasks_list(c->cgroup, ret);
	pid_t *all =
		count < 0 ? NULL
			  : reallocarray(*ret, (size_t)count + CANDIDATES_LENT_MAX, sizeof(*all));

	if (!all)
		return -EIO;
	*ret = all;
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++)
		if (q->lent[i])
			all[count++] = q->lent[i];
	return count;
}

static int search(const struct job_copy *c, const void *question, void *answer)
{
	const struct file_user user = job_spec_user(c->spec);
	const int64_t begun_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
	const struct candidate_question *q = question;
	_cleanup_free_ pid_t *pids = NULL;
	const int count = list_family(c, q, &pids);
	struct candidate *ret = answer;
	uint32_t busy = 0;

	if (count < 0 || file_reader_become(&user) < 0)
		return -EIO;
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++)
		if (q->failed[i])
			rest(&workers[q->failed[i] % WORKERS_MAX]);
	for (int i = 0; i < count; i++) {
		if (is_lent(q, pids[i]))
			workers[pids[i] % WORKERS_MAX].is_busy = false;
		else
			busy += sample(pids[i]);
	}
	ret->rivals = MAX(busy, 1) - 1;
	choose(c, q->terminal, pids, (size_t)count, ret);
	ret->search_usec = (clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - begun_nsec) / 1000;
	return 0;
}

const struct inspection candidate_search = {
	"mosix-split", search, sizeof(struct candidate_question), sizeof(struct candidate)};
