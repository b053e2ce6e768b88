/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the counters of a child's threads from sample to sample; see child_work.h. */
#include "job/guest/measure/child_work.h"

#include <sys/param.h>
#include <unistd.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/number.h"
#include "policy/family/programs.h"

#define TASK 1000u /* in struct usage_numbers */
#define CROWDED_SAMPLES 2

struct counters {
	uint64_t cpu_ms, bytes, calls, waits, switches;
};

static int add_switches(void *arg, pid_t pid, pid_t tid)
{
	_cleanup_free_ char *status = NULL;
	struct counters *sum = arg;
	uint64_t waits;

	if (proc_read(tid, "status", &status) < 0)
		return 0;
	waits = number_after(status, "\nvoluntary_ctxt_switches:", 10);
	sum->waits += waits;
	sum->switches += waits + number_after(status, "\nnonvoluntary_ctxt_switches:", 10);
	return 0;
}

static void add_process(struct counters *sum, pid_t pid)
{
	_cleanup_free_ char *io = NULL;

	if (proc_read(pid, "io", &io) < 0)
		return;
	sum->bytes += number_after(io, "rchar:", 10) + number_after(io, "wchar:", 10);
	sum->calls += number_after(io, "syscr:", 10) + number_after(io, "syscw:", 10);
	(void)tasks_each_thread_of(pid, add_switches, sum);
}

static bool has_socket(struct snapshot *s, pid_t init)
{
	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		if (h->pid != init && holding_is(h, "socket:["))
			return true;
	return false;
}

static bool fetches_tasks(const Mosix__JobSpec *spec)
{
	for (size_t i = 0; i < spec->n_descriptors; i++)
		if (spec->descriptors[i]->on_demand && spec->descriptors[i]->number > STDERR_FILENO)
			return true;
	return spec->split && spec->split->n_semaphores;
}

/* A sum falls when a thread ends. */
static uint64_t growth(uint64_t before, uint64_t now)
{
	return now - MIN(before, now);
}

bool child_work_is_quiet(const struct job_copy *c, const struct usage_numbers *n)
{
	static struct counters before;
	struct counters now = {.cpu_ms = n->cpu_usec / 1000};
	_cleanup_snapshot_ struct snapshot *s = NULL;
	struct program_talk talk;

	if (now.cpu_ms < before.cpu_ms + PROGRAM_FIRST_WINDOW_MS / 2)
		return false;
	s = snapshot_take(c->cgroup);
	for (struct job_process *p = NULL; snapshot_next_process(s, &p);)
		add_process(&now, process_pid(p));
	talk = (struct program_talk){
		.run = {.cpu_ms = now.cpu_ms - before.cpu_ms,
			.bytes = growth(before.bytes, now.bytes)},
		.calls = growth(before.calls, now.calls),
		.waits = growth(before.waits, now.waits),
		.switches = growth(before.switches, now.switches),
		.has_partner = fetches_tasks(c->spec) || has_socket(s, c->init),
	};
	before = now;
	return 2 * n->in_kernel < n->used && program_is_quiet(&talk);
}

static int is_running(void *unused, pid_t pid, pid_t tid)
{
	struct proc_stat st;

	return proc_stat(tid, &st) == 0 && st.state == 'R';
}

static bool has_several_running(const char *cgroup)
{
	_cleanup_free_ pid_t *pids = NULL;
	unsigned int running = 0;

	for (int i = tasks_list(cgroup, &pids) - 1; i >= 0 && running < 2; i--)
		running += tasks_each_thread_of(pids[i], is_running, NULL) > 0;
	return running == 2;
}

bool child_work_is_crowded(const struct job_copy *c, const struct usage_numbers *n)
{
	static unsigned int samples;
	const bool waits = n->demand >= MAX(n->used, TASK) + TASK / 2 && 2 * n->in_kernel < n->used;

	samples = waits && has_several_running(c->cgroup) ? samples + 1 : 0;
	return samples >= CROWDED_SAMPLES;
}
