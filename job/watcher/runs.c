/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Samples the process tree of each run, less often as it gets older; see runs.h. */
#include "job/watcher/runs.h"

#include <ev.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <utlist.h>

#include "ckpt/process/family_helpers.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"

#define RUNS_MAX 1024
#define TREE_MAX 32 /* a run with more processes counts as a parallel one */
#define CROWD_SAMPLES 8
#define DEPTH_MAX 8
#define SAMPLE_FIRST_SECONDS 0.04
#define SAMPLE_LAST_SECONDS 2.0
/* A parent and its new child are both busy for a moment, so it takes this many samples in a row. */
#define PARALLEL_SAMPLES 3

struct run {
	struct runs *all;
	pid_t pid;
	uint64_t key, kin, start;
	struct program_run before; /* what the process had used for earlier programs */
	struct program_run used;
	bool is_placed; /* it has asked for a node, and has got home */
	bool is_busy;   /* one of its threads, at the last sample */
	bool is_deputy; /* likewise */
	bool is_rival;  /* that thread is in its first process; the others have runs of their own */
	unsigned int parallel_samples;
	ev_tstamp begun;
	ev_timer sample;
	struct run *prev, *next;
};

struct runs {
	struct program_history *history;
	struct run *list; /* the latest first */
	size_t count;
};

struct tree {
	pid_t pids[TREE_MAX];
	size_t count;
	unsigned int busy; /* processes, by their first threads, and deputies */
	bool has_busy_thread;
	struct program_run used;
};

/* Leaves out system time, which mostly goes to files and would grow on another node. */
static void add_usage(struct program_run *sum, pid_t pid, const struct proc_stat *st)
{
	_cleanup_free_ char *io = NULL;

	sum->cpu_ms +=
		(st->user_ticks + st->children_user_ticks) * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
	if (proc_read(pid, "io", &io) == 0)
		sum->bytes += number_after(io, "rchar:", 10) + number_after(io, "wchar:", 10);
}

static int add_child(void *arg, pid_t child)
{
	struct tree *t = arg;

	if (t->count < TREE_MAX)
		t->pids[t->count++] = child;
	return t->count == TREE_MAX;
}

static int add_children(void *arg, pid_t pid, pid_t tid)
{
	struct tree *t = arg;
	struct proc_stat st;

	if (!t->has_busy_thread && tid != pid)
		t->has_busy_thread = proc_stat(tid, &st) == 0 && st.state == 'R';
	(void)proc_each_child(tid, add_child, t);
	return 0;
}

/* Returns true if several of its processes are busy. */
static bool sample_tree(struct run *run)
{
	struct tree t = {.pids = {run->pid}, .count = 1};
	struct proc_stat st;

	for (size_t i = 0; i < t.count; i++) {
		if (family_helper_is_deputy(t.pids[i])) {
			t.busy++;
		} else if (proc_stat(t.pids[i], &st) == 0) {
			t.busy += st.state == 'R';
			t.has_busy_thread |= st.state == 'R';
			add_usage(&t.used, t.pids[i], &st);
			(void)tasks_each_thread_of(t.pids[i], add_children, &t);
		}
		if (i == 0)
			run->is_rival = t.has_busy_thread;
	}
	run->is_busy = t.has_busy_thread;
	run->used.needs_home = t.count == TREE_MAX;
	if (t.used.cpu_ms > run->before.cpu_ms + run->used.cpu_ms)
		run->used.cpu_ms = t.used.cpu_ms - run->before.cpu_ms;
	if (t.used.bytes > run->before.bytes + run->used.bytes)
		run->used.bytes = t.used.bytes - run->before.bytes;
	return t.busy > 1;
}

static void end_run(struct run *run)
{
	struct runs *r = run->all;

	/* Only its deputy knows what a child job has used. */
	if (!run->is_deputy && run->key)
		program_history_note(r->history, run->key, &run->used);
	/* One test that needs home says little about the others, unlike one worker of a pool. */
	if (!run->is_deputy && run->kin && !(run->key && run->used.needs_home))
		program_history_note(r->history, run->kin, &run->used);
	ev_timer_stop(EV_DEFAULT, &run->sample);
	DL_DELETE(r->list, run);
	r->count--;
	free(run);
}

static void on_sample(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct run *run = w->data;
	struct proc_stat st;

	if (proc_stat(run->pid, &st) < 0 || st.start != run->start || st.state == 'Z') {
		end_run(run);
		return;
	}
	run->is_deputy = family_helper_is_deputy(run->pid);
	run->is_busy = run->is_rival = false;
	if (!run->is_deputy)
		run->parallel_samples = sample_tree(run) ? run->parallel_samples + 1 : 0;
	run->used.needs_home |= run->parallel_samples >= PARALLEL_SAMPLES;
	w->repeat = MIN(
		MAX((ev_now(loop) - run->begun) / (run->is_deputy ? 1 : 4), SAMPLE_FIRST_SECONDS),
		SAMPLE_LAST_SECONDS);
	ev_timer_again(loop, w);
	if (run->used.needs_home)
		end_run(run);
}

void runs_add(struct runs *r, pid_t pid, uint64_t key, uint64_t kin)
{
	struct proc_stat st;
	struct run *run =
		r->count < RUNS_MAX && proc_stat(pid, &st) == 0 ? malloc(sizeof(*run)) : NULL;

	if (!run)
		return;
	*run = (struct run){.all = r,
			    .pid = pid,
			    .key = key,
			    .kin = kin,
			    .start = st.start,
			    .begun = ev_now(EV_DEFAULT)};
	add_usage(&run->before, pid, &st);
	ev_timer_init(&run->sample, on_sample, SAMPLE_FIRST_SECONDS, 0.);
	run->sample.data = run;
	ev_timer_start(EV_DEFAULT, &run->sample);
	DL_PREPEND(r->list, run);
	r->count++;
}

void runs_take_report(struct runs *r, pid_t pid, const struct deputy_report *report)
{
	struct run *run;

	DL_SEARCH_SCALAR(r->list, run, pid, pid);
	if (!run)
		return;
	run->is_deputy = false;
	run->is_placed = report->outcome == DEPUTY_STAYS;
	if (run->is_placed)
		return;
	run->used = (struct program_run){report->cpu_usec / 1000, report->stream_bytes,
					 report->outcome == DEPUTY_PULLED};
	end_run(run);
}

void runs_end_all(struct runs *r)
{
	struct run *run, *next;

	DL_FOREACH_SAFE (r->list, run, next)
		end_run(run);
}

bool runs_has_heavy(const struct runs *r, uint64_t key)
{
	const struct run *run;

	DL_FOREACH (r->list, run)
		if (run->key == key && !run->parallel_samples &&
		    program_run_is_worth_sending(&run->used))
			return true;
	return false;
}

static void add_to_crowd(struct program_crowd *c, const struct run *run)
{
	/* A run that starts several processes is better off at home, where those can leave. */
	if (!run->is_busy || run->parallel_samples > 1)
		return;
	c->busy++;
	c->used.cpu_ms += run->used.cpu_ms;
	c->used.bytes += run->used.bytes;
}

struct program_crowd runs_find_crowd(struct runs *r, uint64_t key, bool is_fresh)
{
	struct program_crowd c = {0};
	unsigned int samples = 0;

	/* The latest is the one that asks. It may have executed a wrapper before. */
	for (struct run *run = r->list ? r->list->next : NULL;
	     key && run && samples < CROWD_SAMPLES; run = run->next) {
		if ((run->key != key && run->kin != key) || run->pid == r->list->pid)
			continue;
		if (run->is_deputy || (is_fresh && family_helper_is_deputy(run->pid))) {
			c.away++;
			continue;
		}
		if (is_fresh) {
			(void)sample_tree(run);
			samples++;
		}
		add_to_crowd(&c, run);
	}
	return c;
}

bool runs_is_placed(const struct runs *r, pid_t pid)
{
	const struct run *first, *run;
	struct proc_stat st;

	DL_SEARCH_SCALAR(r->list, first, is_placed, true);
	for (int depth = 0; first && depth < DEPTH_MAX && proc_stat(pid, &st) == 0; depth++) {
		DL_FOREACH (first, run)
			if (run->is_placed && run->pid == pid && run->start == st.start)
				return true;
		pid = st.parent;
	}
	return false;
}

uint32_t runs_count_rivals(const struct runs *r)
{
	const struct run *run;
	uint32_t count = 0;

	DL_FOREACH (r->list, run)
		count += run->is_rival && !run->is_placed && kill(run->pid, 0) == 0;
	return count;
}

struct runs *runs_new(struct program_history *history)
{
	struct runs *r = malloc(sizeof(*r));

	if (r)
		*r = (struct runs){.history = history};
	return r;
}
