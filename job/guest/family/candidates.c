/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers what the busy processes of a root have used, in an inspector; see candidates.h. */
#include "job/guest/family/candidates.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/process/family_helpers.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/watcher/host_ties.h"
#include "job/watcher/likeness.h"
#include "policy/family/programs.h"

#define WORKERS_MAX 1021   /* a prime, since the PID picks the place */
#define REST_MS 500        /* after a process has been found tied; it doubles each time */
#define TIED_DOUBLINGS 2   /* a look costs the process nothing, and its tie may go at any time */
#define FAILED_DOUBLINGS 6 /* a split that fails has stopped it */
#define CHATTY_MS 250      /* of CPU time, before many calls count as a reason to stay */
/* Of its children's CPU time in one sample: only a steady loop proves long, not one big child. */
#define CREDIT_MAX_MS 40
#define NEW_PLANS_MAX 4 /* in a row, before they count as a reason to stay */
#define ANCESTORS_MAX 64
#define FORK_FAULTS_MS 250 /* of system time, in which a fork copies the pages that it writes */

#define SMALL_TASKS "gets very small tasks; hand out larger ones, or many at a time"
#define MOSTLY_IO "reads and writes more than it computes; give it more work for each call"

static struct worker {
	pid_t pid;
	uint64_t start;
	struct program_worker facts;
	uint64_t cpu_ms, bytes, calls; /* when its present window began */
	uint64_t reaped_ms, credit_ms; /* its ended children's CPU time, and what counts of that */
	uint64_t looked_cpu_ms, posts; /* at the last look at its ties */
	uint64_t noted_cpu_ms;         /* when note_if_chatty() last reported it */
	uint64_t plan_digest;          /* of the last plan */
	unsigned int vain_looks, failures, new_plans;
	int64_t rests_until_ms;
	bool is_busy; /* in the present search */
} workers[WORKERS_MAX];

/* What one search looks at. */
struct search {
	const struct job_copy *copy;
	const struct candidate_question *question;
	const pid_t *family;
	size_t count;
	uint32_t busy, running; /* processes that have computed for a while, and all that do now */
};

static void rest(struct worker *w, unsigned int *doublings, unsigned int most)
{
	w->rests_until_ms = clock_ms() + (REST_MS << *doublings);
	*doublings = MIN(*doublings + 1, most);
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

static uint64_t ticks_to_ms(uint64_t ticks)
{
	return ticks * 1000 / (uint64_t)sysconf(_SC_CLK_TCK);
}

/* Returns true if children that mostly computed have ended since the last sample. */
static bool credit_children(struct worker *w, const struct proc_stat *st)
{
	const uint64_t more_ms = ticks_to_ms(st->children_user_ticks) - w->reaped_ms;

	w->reaped_ms += more_ms;
	if (2 * st->children_system_ticks >= st->children_user_ticks)
		return false;
	w->credit_ms += MIN(more_ms, CREDIT_MAX_MS);
	return more_ms;
}

/* Leaves out system time, which mostly goes to files. */
static void sample(struct search *s, pid_t pid)
{
	struct worker *w = &workers[pid % WORKERS_MAX];
	struct proc_stat st;
	uint64_t own_ms;

	if (proc_stat(pid, &st) < 0)
		return;
	s->running += st.state == 'R';
	own_ms = ticks_to_ms(st.user_ticks);
	if (own_ms + ticks_to_ms(st.children_user_ticks) < PROGRAM_FIRST_WINDOW_MS) {
		s->busy += st.state == 'R' && own_ms;
		return;
	}
	if (w->pid != pid || w->start != st.start)
		*w = (struct worker){.pid = pid, .start = st.start};
	/* Its first thread may only wait for the others. */
	w->is_busy = (st.state == 'R' ||
		      own_ms + w->credit_ms >= w->facts.cpu_ms + PROGRAM_WINDOW_MS / 2) &&
		     ticks_to_ms(st.system_ticks) < own_ms + (st.is_fork ? FORK_FAULTS_MS : 0) &&
		     !family_helper_is_deputy(pid);
	s->busy += w->is_busy;
	w->is_busy |= credit_children(w, &st);
	w->facts.cpu_ms = own_ms + w->credit_ms;
	w->facts.is_fork = st.is_fork && own_ms > w->credit_ms;
	if (w->facts.cpu_ms > w->cpu_ms + MIN(w->cpu_ms, PROGRAM_WINDOW_MS - 1))
		close_window(w);
}

static void read_words(pid_t pid, const char *name, char *ret, size_t size)
{
	_cleanup_fd_ int fd = proc_open(pid, name);
	const ssize_t len = fd < 0 ? 0 : read(fd, ret, size - 1);

	for (ssize_t i = 0; i < len; i++)
		if (!ret[i] || ret[i] == '\n')
			ret[i] = i + 1 < len ? ' ' : '\0';
}

static bool is_tree(const struct worker *w, const struct ties *t)
{
	return t->tree.count > 1 || w->credit_ms;
}

static bool describe(const struct worker *w, const struct ties *t, struct candidate *ret)
{
	if (proc_ns_pid(w->pid, &ret->inner_pid) < 0 ||
	    proc_ns_pid(t->parent, &ret->inner_parent) < 0)
		return false;
	ret->pid = w->pid;
	ret->group = t->group;
	ret->start = w->start;
	ret->is_tree = is_tree(w, t);
	ret->plan_digest = plan_digest(&ret->plan, t);
	ret->digest = ret->is_tree
			      ? ret->plan_digest
			      : ties_digest(t, ret->plan.file_fds, ret->plan.file_count, false);
	ret->memory_bytes = w->facts.memory_bytes;
	for (size_t i = 1; i < t->tree.count; i++)
		ret->memory_bytes += tasks_memory(t->tree.pids[i]);
	ret->fetches_tasks = t->semaphore_count && w->facts.recent_calls;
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
	at_best.other_calls = at_best.recent_calls;
	return w->is_busy && !program_worker_is_loading(&w->facts) &&
	       clock_ms() >= w->rests_until_ms && program_worker_is_worth_splitting(&at_best);
}

static void note_tied(const struct worker *w, const char *obstacle, struct candidate *ret)
{
	struct tied_process *t = &ret->tied[ret->tied_count];

	if (!*obstacle || ret->tied_count == CANDIDATES_LOOKS_MAX)
		return;
	t->pid = w->pid;
	t->start = w->start;
	read_words(w->pid, "comm", t->name, sizeof(t->name));
	err_set(&t->obstacle, 0, "%s", obstacle);
	ret->tied_count++;
}

/* Nobody looks at the ties of a process that would not gain, but its user wants a reason too. */
static void note_if_chatty(const struct search *s, struct worker *w, struct candidate *ret)
{
	struct program_worker quiet = w->facts;

	quiet.recent_calls = quiet.recent.bytes = 0;
	if (w->facts.cpu_ms < CHATTY_MS + 2 * w->noted_cpu_ms ||
	    ret->tied_count == CANDIDATES_LOOKS_MAX || program_worker_is_loading(&w->facts) ||
	    program_worker_is_worth_splitting(&w->facts) ||
	    !program_worker_is_worth_splitting(&quiet))
		return;
	w->noted_cpu_ms = w->facts.cpu_ms;
	if (!likeness_obstacle(w->pid, s->copy->init, s->copy->spec) &&
	    !family_helper_is_deputy(w->pid))
		note_tied(w, w->facts.has_semaphores ? SMALL_TASKS : MOSTLY_IO, ret);
}

static bool is_lent(const struct candidate_question *q, pid_t pid)
{
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++)
		if (q->lent[i] == pid)
			return true;
	return false;
}

/* Two splits must not want one process: the later one would take it out of a frozen cgroup. */
static bool is_in_lent_tree(const struct search *s, pid_t pid)
{
	struct proc_stat st;

	for (int i = 0; i < ANCESTORS_MAX && !is_lent(s->question, pid) && proc_stat(pid, &st) == 0;
	     i++) {
		if (st.parent == s->copy->init)
			return false;
		pid = st.parent;
	}
	return true;
}

/* A tree stays one job, so one that spreads its own work is better off at home. */
static bool is_sequential(const struct search *s, const struct tree *t)
{
	unsigned int running = 0;

	for (const pid_t *pid = t->pids; pid < t->pids + t->count; pid++) {
		struct proc_stat st;
		char name[16] = "";

		read_words(*pid, "comm", name, sizeof(name));
		if (is_lent(s->question, *pid) || family_helper_is_deputy(*pid) ||
		    program_kind_of(name) == PROGRAM_OURS ||
		    (pid == t->pids && t->count > 1 && program_kind_of(name) == PROGRAM_STARTER))
			return false;
		running += proc_stat(*pid, &st) == 0 && st.state == 'R';
	}
	return running <= 1;
}

/* A child job would lack the aliases of its parent job. */
static bool read_ties(const struct job_copy *c, pid_t pid, dev_t terminal, struct ties *ret)
{
	return ties_read(pid, terminal, c->spec->renumber_files,
			 job_copy_keeps_numbers(c) && !c->view.alias_count, ret);
}

/* Descendants come and go, so the split checks them again when they are frozen. */
static bool has_tied_descendant(const struct search *s, struct ties *t, dev_t terminal)
{
	struct ties d;

	for (size_t i = 1; i < t->tree.count; i++) {
		char name[16] = "";

		if (read_ties(s->copy, t->tree.pids[i], terminal, &d)
			    ? plan_admits(t, &d, s->family, s->count)
			    : !*d.obstacle.text)
			continue;
		read_words(t->tree.pids[i], "comm", name, sizeof(name));
		if (*d.obstacle.text)
			err_set(&t->obstacle, 0,
				"has a descendant that cannot leave with it: %s %s", name,
				d.obstacle.text);
		return true;
	}
	return false;
}

static bool is_tied_to_host(const struct search *s, struct ties *t, const struct plan *plan)
{
	const pid_t top = t->tree.pids[0];
	const char *why;

	if (!s->copy->spec->automatic)
		return false;
	why = host_ties_of_program(top, s->copy->spec, s->question->stdio);
	for (size_t i = 0; !why && i < t->tree.count; i++)
		why = host_ties_of_process(t->tree.pids[i], top, plan->file_fds, plan->file_count);
	return why && err_set(&t->obstacle, true, "%s", why);
}

/*
 * A pipe to a child that is just starting or ending looks like one to the family. A plan with it
 * would never fit again, and its split would stop the tree for seconds in vain. So a tree's plan
 * with further streams counts only when a second look has confirmed it.
 */
static bool is_plan_steady(struct worker *w, struct ties *t, const struct plan *plan)
{
	const uint64_t digest = plan_digest(plan, t);
	const bool is_steady = !is_tree(w, t) || !plan->fd_count || digest == w->plan_digest;

	w->plan_digest = digest;
	w->new_plans = is_steady ? 0 : w->new_plans + 1;
	if (w->new_plans >= NEW_PLANS_MAX)
		err_set(&t->obstacle, 0,
			"keeps changing the pipes that it shares; give it longer tasks");
	return is_steady;
}

/* Returns false if @w has to stay, perhaps with t->obstacle set. */
static bool look_at(const struct search *s, struct worker *w, struct ties *t, struct candidate *ret)
{
	const struct job_copy *c = s->copy;
	const dev_t terminal = getsid(w->pid) == c->init ? s->question->terminal : 0;
	const char *oddity = likeness_obstacle(w->pid, c->init, c->spec);
	struct carriable carried;

	err_set(&t->obstacle, 0, "%s", oddity ? oddity : "");
	if (oddity || !tree_list(w->pid, &t->tree) || !is_sequential(s, &t->tree))
		return false;
	if (!plan_find_carried(&carried, &t->tree, c->spec))
		return err_set(&t->obstacle, false, "%s", carried.obstacle.text);
	if (!read_ties(c, w->pid, terminal, t))
		return false;
	w->facts.has_semaphores = t->semaphore_count;
	w->facts.is_python = t->library;
	program_worker_note_posts(&w->facts, (uint32_t)(t->posts - w->posts),
				  w->facts.cpu_ms - w->looked_cpu_ms);
	w->posts = t->posts;
	w->looked_cpu_ms = w->facts.cpu_ms;
	if (!program_worker_is_worth_splitting(&w->facts))
		return err_set(&t->obstacle, false, "%s",
			       t->semaphore_count && w->facts.recent_calls &&
					       !program_worker_is_loading(&w->facts)
				       ? SMALL_TASKS
				       : "");
	if (!plan_make(&ret->plan, w->pid, t, s->family, s->count) ||
	    !plan_add_carried(&ret->plan, &carried))
		return err_set(&t->obstacle, false, "%s", ret->plan.obstacle.text);
	return !has_tied_descendant(s, t, terminal) && !is_tied_to_host(s, t, &ret->plan) &&
	       is_plan_steady(w, t, &ret->plan) && describe(w, t, ret);
}

/* Looks at the first @count processes of the family. */
static void choose(const struct search *s, size_t count, struct candidate *ret)
{
	static size_t first; /* so that many tied processes do not hide the later ones */
	const size_t from = first;
	unsigned int looks = 0;
	struct ties t;

	for (size_t n = 0; n < count && looks < CANDIDATES_LOOKS_MAX; n++) {
		const size_t i = (from + n) % count;
		struct worker *w = &workers[s->family[i] % WORKERS_MAX];

		w->facts.rivals = MAX(s->busy, 1) - 1;
		if (w->pid != s->family[i])
			continue;
		note_if_chatty(s, w, ret);
		if (!is_promising(w) || is_in_lent_tree(s, w->pid))
			continue;
		looks++;
		if (look_at(s, w, &t, ret))
			return;
		note_tied(w, t.obstacle.text, ret);
		rest(w, &w->vain_looks, TIED_DOUBLINGS);
		first = i + 1;
	}
}

static int search(const struct job_copy *c, const void *question, void *answer)
{
	const struct file_user user = job_spec_user(c->spec);
	const int64_t begun_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
	const struct candidate_question *q = question;
	_cleanup_free_ pid_t *pids = NULL;
	int not_lent = 0;
	const int count = tree_list_family(c->cgroup, &pids, &not_lent);
	struct search s = {.copy = c, .question = q, .family = pids, .count = (size_t)count};
	struct candidate *ret = answer;

	if (count < 0 || file_reader_become(&user) < 0)
		return -EIO;
	/* A process that leaves shares them with those that stay, like any other file. */
	snapshot_show_lent();
	for (size_t i = 0; i < CANDIDATES_LENT_MAX; i++) {
		struct worker *w = &workers[q->failed[i] % WORKERS_MAX];

		if (q->failed[i])
			rest(w, &w->failures, FAILED_DOUBLINGS);
	}
	for (int i = 0; i < not_lent; i++)
		if (!is_lent(q, pids[i]))
			sample(&s, pids[i]);
	choose(&s, (size_t)not_lent, ret);
	ret->rivals = MAX(ret->is_tree ? s.running : s.busy, 1) - 1;
	ret->search_usec = (clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - begun_nsec) / 1000;
	return 0;
}

const struct inspection candidate_search = {"mosix-split", search,
					    sizeof(struct candidate_question),
					    sizeof(struct candidate), INSPECTOR_READS_NETWORK};
