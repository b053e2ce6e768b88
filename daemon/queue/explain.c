/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts the state of a waiting or parked job into sentences; see explain.h. */
#include "daemon/queue/explain.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/job_id.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start.h"
#include "daemon/queue/cpu_choice.h"
#include "daemon/queue/parked.h"
#include "daemon/queue/parts.h"
#include "daemon/queue/turns.h"

#define SENTENCES_MAX 10

struct answer {
	Mosix__Waiting m;
	char texts[SENTENCES_MAX][ERR_MAX], *list[SENTENCES_MAX];
	uint64_t ahead[2];
	bool is_brief; /* only the reason matters */
};

/* Adds a sentence. The first @reason that is not NULL becomes that of the answer. */
__attribute__((format(printf, 3, 4))) static void say(struct answer *a, const char *reason,
						      const char *format, ...)
{
	va_list args;

	if (!a->m.reason)
		a->m.reason = (char *)reason;
	if (a->is_brief || a->m.n_sentences == SENTENCES_MAX)
		return;
	va_start(args, format);
	vsnprintf(a->texts[a->m.n_sentences], ERR_MAX, format, args);
	va_end(args);
	a->list[a->m.n_sentences] = a->texts[a->m.n_sentences];
	a->m.n_sentences++;
}

static const char *plural(size_t count)
{
	return count == 1 ? "" : "s";
}

static void say_lack(struct answer *a, const char *node, const struct need *need,
		     const struct room_report *r)
{
	if (!r->cpus)
		say(a, "turn", "It waits for an answer from %s", node);
	else if (r->free_cpus < need->cpus)
		say(a, "cpus", "It waits for %u CPU%s; the best node, %s, has %u of %u free",
		    need->cpus, plural(need->cpus), node, r->free_cpus, r->cpus);
	if (r->cpus && r->free_memory_mib < need->memory_mib)
		say(a, "memory", "It waits for %u MiB of memory; %s has %u of %u MiB free",
		    need->memory_mib, node, r->free_memory_mib, r->memory_mib);
	else if (r->cpus && !r->free_memory_mib)
		say(a, "memory", "It waits because %s is short of memory", node);
	if (!a->m.reason)
		say(a, "turn", "It waits for its turn on %s", node);
}

static void say_place(struct mosixd *d, struct answer *a, uint64_t job, const struct need *need,
		      const struct line_job *in_line)
{
	const struct line_place p = asking_explain(in_line);
	const uint64_t next = p.report.next_job;

	if (p.lacks_cards)
		say(a, "gpus", "It waits for %u GPU%s on %s", need->gpus, plural(need->gpus),
		    node_title(d, p.node));
	if (p.node)
		say_lack(a, node_title(d, p.node), need, &p.report);
	else
		say(a, "nodes",
		    "It waits for a node: those that it may run on are down, drained, blocked or "
		    "too small (see mosixctl nodes)");
	if (a->is_brief)
		return;
	if (p.is_reserved)
		say(a, NULL, "%s gathers room for it", node_title(d, p.node));
	a->m.has_ahead = true;
	a->m.ahead = p.ahead;
	a->m.jobs = a->ahead;
	if (p.ahead) {
		say(a, NULL, "Its user has %u job%s ahead of it, first job %s", p.ahead,
		    plural(p.ahead), jobid_str(p.first_ahead).s);
		a->ahead[a->m.n_jobs++] = p.first_ahead;
	}
	if (next && next != job && next != p.first_ahead) {
		say(a, NULL, "The next job on %s is %s, of user %u", node_title(d, p.node),
		    jobid_str(next).s, p.report.next_uid);
		a->ahead[a->m.n_jobs++] = next;
	}
	if (p.other_jobs)
		say(a, NULL, "It takes turns with %u job%s of other users of its home",
		    p.other_jobs, plural(p.other_jobs));
	if (p.node && p.report.cpus)
		say(a, NULL, "To see who holds the nodes, run mosixctl usage --now");
}

static void say_blocks(struct answer *a, const Mosix__WaitingJob *m)
{
	const char *verb = m->n_after_any ? "end" : "succeed";

	if (m->held)
		say(a, "user", "It is held back until mosixctl continue");
	if (m->n_after == 1)
		say(a, "after", "It waits for job %s to %s", jobid_str(m->after[0]).s, verb);
	else if (m->n_after)
		say(a, "after", "It waits for job %s and %zu more to %s", jobid_str(m->after[0]).s,
		    m->n_after - 1, verb);
	if (!m->held && !m->n_after)
		say(a, "user", "It waits for its mosix-run (process %d), which may be stopped",
		    m->deputy_pid);
	a->m.jobs = m->after;
	a->m.n_jobs = m->n_after;
}

static void say_tasks(struct mosixd *d, struct answer *a, const struct task_array *t)
{
	const struct waiting_job *next = NULL;
	const Mosix__WaitingJob *m = t->job->record;
	struct need need;

	for (size_t i = 0; i < t->open_count; i++) {
		const struct waiting_job *task = waiting_find(m->job + 1 + t->open[i]);

		if (task && task->in_line && (!next || task->record->job < next->record->job))
			next = task;
	}
	say(a, next ? NULL : "tasks",
	    "It is an array of %u task%s, jobs %s to %s; %u have ended, %u of them without success",
	    t->count, plural(t->count), jobid_str(m->job + 1).s, jobid_str(m->job + t->count).s,
	    t->wire.ended, t->wire.failed);
	if (m->task_limit && t->open_count >= m->task_limit && m->next_task < t->count)
		say(a, NULL, "At most %u of them may run at once", m->task_limit);
	if (!next)
		return;
	need = waiting_need(next);
	say_place(d, a, next->record->job, &need, next->in_line);
}

static void say_lesser_cpu(struct mosixd *d, struct answer *a)
{
	for (struct node *n = nodes_first(d); n; n = n->hh.next) {
		if (!node_is_reachable(n) || !node_info(n) ||
		    compatibility_can_start(n, CPU_NEED_AT_LEAST))
			continue;
		say(a, NULL, "It avoids %s, because " JOB_OTHER_CPU, node_title(d, n->number));
		return;
	}
}

static void send_answer(struct mosixd *d, const struct requester *who, uint64_t job,
			struct answer *a)
{
	Mosix__Reply reply = MOSIX__REPLY__INIT;

	a->m.sentences = a->list;
	reply.waiting = &a->m;
	reply.n_notices = notices_of(job, &reply.notices);
	request_answer(d, who, &reply);
}

static void say_cause(struct mosixd *d, struct answer *a, const struct waiting_job *w)
{
	const struct need need = waiting_need(w);
	struct err e;

	if (turns_check_home(d, &e) < 0 || jobs_check_room(d, need.uid, &e) < 0)
		say(a, "nodes", "It cannot start now: %s", e.text);
	if (w->record->end_reason)
		say(a, "user", "It is about to end: %s", w->record->end_reason);
	else if (w->is_barred)
		say(a, "user", "It waits until its home admits its user again");
	else if (w->array && !w->record->held && !w->record->n_after)
		say_tasks(d, a, w->array);
	else if (w->in_line)
		say_place(d, a, w->record->job, &need, w->in_line);
	else if (w->life.state == LIFE_BLOCKED && !parts_are_starting(w))
		say_blocks(a, w->record);
	else
		say(a, "turn", "It will try to start soon");
}

const char *explain_reason(struct mosixd *d, const struct waiting_job *w)
{
	static struct answer a = {.is_brief = true};

	a.m.reason = NULL;
	say_cause(d, &a, w);
	return a.m.reason;
}

void explain_waiting(struct mosixd *d, const struct requester *who, const struct waiting_job *w)
{
	struct answer a = {.m = MOSIX__WAITING__INIT};

	say_cause(d, &a, w);
	if (w->record->nodes > 1 && !w->array)
		say(&a, NULL, "It holds %u of the %u nodes that it needs", parts_count(w),
		    w->record->nodes);
	if (cpu_choice_avoids_lesser(w->record))
		say_lesser_cpu(d, &a);
	if (w->problem)
		say(&a, NULL, "Its last start has failed: %s", w->problem);
	if (w->record->tries)
		say(&a, NULL, "This is try %u of %u", w->record->tries + 1, w->record->retries + 1);
	send_answer(d, who, w->record->job, &a);
}

void explain_parked(const struct job *j, const struct requester *who)
{
	const struct need need = parked_need(j);
	struct answer a = {.m = MOSIX__WAITING__INIT};

	say(&a, NULL, "It is parked: %s", job_parked_why(j));
	if (parked_in_line(j))
		say_place(j->d, &a, j->id, &need, parked_in_line(j));
	else if (job_is_frozen(j, LIFE_FROZEN_BY_USER))
		say(&a, "user", "It stays parked until mosixctl continue");
	else if (job_wants_resume(j))
		say(&a, "nodes", "It waits for a node that can restore it (see mosixctl nodes)");
	else
		say(&a, "turn", "It will try to go on soon");
	send_answer(j->d, who, j->id, &a);
}
