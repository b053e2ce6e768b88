/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathers and filters the rows of OP_PS; see job_list.h. */
#include "cli/slurm/job_list.h"

#include <pwd.h>
#include <signal.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/node_list.h"
#include "cli/base/task_list.h"
#include "cli/base/typed_list.h"
#include "cli/base/waiting_jobs.h"
#include "cli/slurm/command.h"
#include "cli/slurm/values.h"
#include "common/array.h"
#include "common/number.h"
#include "common/word_list.h"
#include "policy/queue/wish.h"

static const char *const state_names[STATE_COUNT][2] = {
	{"PENDING", "PD"},    {"RUNNING", "R"},    {"SUSPENDED", "S"},
	{"COMPLETING", "CG"}, {"COMPLETED", "CD"}, {"CANCELLED", "CA"},
	{"FAILED", "F"},      {"TIMEOUT", "TO"},   {"NODE_FAIL", "NF"},
};

/* All rows of the last load. After sort_rows(), each job has one. */
static struct row {
	uint64_t job;
	size_t age; /* the order in which they came */
	const Mosix__JobRow *m;
} *rows;
static size_t row_count, row_capacity, sorted_count;

const char *state_name(enum slurm_state state, bool is_short)
{
	return state_names[state][is_short];
}

/* Skips the character before them too. */
static bool take_indexes(const char **p, struct id_range *r)
{
	++*p;
	r->has_tasks = range_take(p, &r->first, &r->last);
	if (**p == '%') /* as squeue prints it */
		*p += strspn(*p, "%0123456789");
	return r->has_tasks;
}

struct id_range *id_ranges_parse(const char *list, size_t *ret_count)
{
	struct id_range *ranges = keep(calloc(strlen(list) / 2 + 1, sizeof(*ranges)));
	const char *p = list;
	size_t count = 0;

	while (*(p += strspn(p, ", "))) {
		const char *word = p;
		struct id_range r = {.job = id_take(&p)};
		bool is_valid = r.job;

		if (!strncmp(p, "_[", 2)) {
			for (p++; is_valid && *p != ']'; ranges[count++] = r)
				is_valid = take_indexes(&p, &r) && (*p == ',' || *p == ']');
			p += is_valid;
		} else {
			if (!strncmp(p, "_*", 2))
				p += 2;
			else if (*p == '_')
				is_valid &= take_indexes(&p, &r);
			ranges[count++] = r;
		}
		if (!is_valid || !strchr(", ", *p))
			fail("Invalid job id %.*s; IDs look like 1001000017 or 1001000017_3, and "
			     "steps have none",
			     (int)strcspn(word, ", "), word);
	}
	*ret_count = count;
	return ranges;
}

/* ------------------------------------------------------------------ rows */

static int compare_rows(const void *a, const void *b)
{
	const struct row *x = a, *y = b;

	if (x->job != y->job)
		return jobid_compare(&x->job, &y->job);
	return (x->age > y->age) - (x->age < y->age);
}

/* The later row of a job wins, unless it has only the status of an end that is known. */
static void sort_rows(void)
{
	sorted_count = 0;
	if (row_count)
		qsort(rows, row_count, sizeof(*rows), compare_rows);
	for (size_t i = 0; i < row_count; i++) {
		struct row *last = sorted_count ? &rows[sorted_count - 1] : NULL;

		if (!last || last->job != rows[i].job)
			rows[sorted_count++] = rows[i];
		else if (rows[i].m->name || !last->m->has_ended)
			*last = rows[i];
	}
	row_count = sorted_count;
}

static const Mosix__JobRow *find_row(uint64_t job)
{
	const struct row *r =
		sorted_count ? bsearch(&job, rows, sorted_count, sizeof(*rows), jobid_compare)
			     : NULL;

	return r ? r->m : NULL;
}

static int ask(uint32_t home, Mosix__Request q, struct err *e)
{
	static size_t age;
	Mosix__Reply *m;
	int r;

	q.node = text_of("%u", home);
	q.has_all = q.all = true;
	r = waiting_jobs_ask(daemon_connection(), &q, SIZE_MAX, &m, e);
	if (r < 0)
		return r;
	keep(m);
	for (size_t i = 0; i < m->n_jobs; i++)
		if (jobid_home(m->jobs[i]->job) == home &&
		    (m->jobs[i]->queue || q.has_jobs_until) &&
		    ARRAY_APPEND(rows, row_capacity, row_count,
				 (struct row){m->jobs[i]->job, age++, m->jobs[i]}) < 0)
			return err_sys(e, -ENOMEM, "cannot list the jobs");
	return 0;
}

static void ask_statuses(uint64_t first, uint64_t last)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);
	struct err e;

	q.has_ended = q.ended = q.has_jobs_from = q.has_jobs_until = true;
	q.jobs_from = first;
	q.jobs_until = last;
	if (ask(jobid_home(first), q, &e) < 0)
		fail("%s", e.text);
}

static bool names_home(const struct id_range *ids, size_t count, uint32_t home)
{
	for (size_t i = 0; i < count; i++)
		if (jobid_home(ids[i].job) == home)
			return true;
	return false;
}

static uint32_t count_tasks(const Mosix__JobRow *m)
{
	return m->queue && m->queue->array ? task_ranges_count(task_list_ranges(m->queue->array))
					   : 0;
}

/*
 * Returns false if a home has not answered. The order of the questions follows a job's life, so
 * that no job slips through.
 */
static bool load_rows(const struct job_filter *f, const struct id_range *ids, size_t id_count)
{
	const Mosix__Reply *nodes = cluster_nodes();
	static bool has_warned;
	bool is_whole = true;

	row_count = 0;
	for (size_t i = 0; i < nodes->n_nodes; i++) {
		const Mosix__NodeRow *n = nodes->nodes[i];
		Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);
		struct err e;
		int r;

		if (f->ids ? !names_home(ids, id_count, n->node) : n->node >= ID_HOMES)
			continue;
		r = f->ids || node_can_answer(n)
			    ? ask(n->node, q, &e)
			    : err_set(&e, -EHOSTUNREACH, "it cannot be reached");
		q.has_ended = q.ended = true;
		if (r == 0 && f->ended_since)
			r = ask(n->node, q, &e);
		if (r < 0 && (f->ids || n->self))
			fail("%s", e.text);
		if (r < 0 && !has_warned)
			say("warning: the jobs that were submitted on %s are missing: %s",
			    cluster_node_name(n->node), e.text);
		is_whole &= r >= 0;
	}
	has_warned |= !is_whole;
	sort_rows();
	for (size_t i = 0; i < sorted_count; i++) {
		const Mosix__JobRow *m = rows[i].m;

		if (count_tasks(m) && (!m->has_ended || (time_t)m->ended >= f->ended_since))
			ask_statuses(m->job + 1, m->job + count_tasks(m));
	}
	for (size_t i = 0; f->ended_since && i < id_count; i++)
		for (size_t k = 0; k < nodes->n_nodes && !find_row(ids[i].job); k++)
			if (nodes->nodes[k]->node == jobid_home(ids[i].job))
				ask_statuses(ids[i].job, ids[i].job);
	sort_rows();
	return is_whole;
}

static enum slurm_state state_of(const Mosix__JobRow *m)
{
	static const char *const resting[] = {"parked", "frozen", "stopped", NULL};
	const bool was_told = m->queue ? m->queue->was_told_to_end : m->status == SIGTERM;
	const char *state = m->state ? m->state : "";

	if (!m->has_ended) {
		if (job_is_waiting(m))
			return STATE_PENDING;
		if (!strcmp(state, "killed") || (m->queue && m->queue->kill_at))
			return STATE_COMPLETING;
		return word_list_has(resting, state) ? STATE_SUSPENDED : STATE_RUNNING;
	}
	if (m->timed_out)
		return STATE_TIMEOUT;
	if (was_told || (!m->node && !m->lost))
		return STATE_CANCELLED;
	if (m->lost)
		return STATE_NODE_FAIL;
	return m->status ? STATE_FAILED : STATE_COMPLETED;
}

const uint32_t *job_nodes_of(const struct slurm_job *j)
{
	const Mosix__QueueOptions *q = j->row->queue;
	static uint32_t nodes[NEED_NODES_MAX + 1];
	size_t count = 0;

	if (j->row->node)
		nodes[count++] = j->row->node;
	for (size_t i = 0; count && q && i < q->n_parts && count < NEED_NODES_MAX; i++) {
		const Mosix__JobRow *part = find_row(q->parts[i]);

		if (part && part->node)
			nodes[count++] = part->node;
	}
	nodes[count] = 0;
	return nodes;
}

time_t job_submitted(const struct slurm_job *j)
{
	return (time_t)(j->about->queue ? j->about->queue->submitted_ms / 1000 : j->row->ended);
}

/* ------------------------------------------------------------------ the filter */

struct choice {
	const struct job_filter *filter;
	struct id_range *ids;
	uint32_t *uids, *nodes;
	size_t id_count, uid_count, node_count;
	unsigned int states; /* a bit for each */
	struct job_list list;
	size_t capacity;
};

static unsigned int parse_states(const char *list)
{
	/* Slurm's other states, which no job of ours has */
	static const char never[] =
		" BF BOOT_FAIL CF CONFIGURING DL DEADLINE OOM OUT_OF_MEMORY PR PREEMPTED RD "
		"RESV_DEL_HOLD RF REQUEUE_FED RH REQUEUE_HOLD RQ REQUEUED RS RESIZING RV REVOKED "
		"SE "
		"SPECIAL_EXIT SI SIGNALING SO STAGE_OUT ST STOPPED ";
	char *rest = text_of("%s", list);
	unsigned int states = 0;

	for (char *p = rest; *p; p++)
		*p = (char)toupper((unsigned char)*p);
	for (const char *word; (word = typed_list_next(&rest));) {
		unsigned int found = strcmp(word, "ALL") ? 0 : ~0u;

		for (unsigned int i = 0; i < STATE_COUNT; i++)
			if (!strcmp(word, state_names[i][0]) || !strcmp(word, state_names[i][1]))
				found = 1u << i;
		if (!found && !strstr(never, text_of(" %s ", word)))
			fail("there is no state '%s'; write it like PD, RUNNING or all", word);
		states |= found;
	}
	return states;
}

static void parse_users(struct choice *c, const char *list)
{
	char *rest = text_of("%s", list);

	c->uids = keep(calloc(strlen(list) + 1, sizeof(*c->uids)));
	for (const char *word; (word = typed_list_next(&rest));) {
		/* cppcheck-suppress getpwnamCalled ; the program has one thread */
		const struct passwd *user = getpwnam(word);
		const int64_t uid = user ? user->pw_uid : number_parse(word, 0, UINT32_MAX);

		if (uid < 0)
			fail("there is no user '%s'", word);
		if (geteuid() && uid != geteuid())
			fail("only root can see the jobs of %s", word);
		c->uids[c->uid_count++] = (uint32_t)uid;
	}
}

static bool has_name(const char *list, const char *name)
{
	if (!strcmp(list, name))
		return true;
	for (size_t len; *list; list += len + (list[len] != '\0')) {
		len = strcspn(list, ",");
		if (len == strlen(name) && !strncmp(list, name, len))
			return true;
	}
	return false;
}

static bool has_id(const struct choice *c, const struct slurm_job *j)
{
	for (const struct id_range *r = c->ids; r < c->ids + c->id_count; r++)
		if (r->has_tasks ? r->job == j->array && j->index >= r->first && j->index <= r->last
				 : r->job == j->array || r->job == j->job)
			return true;
	return false;
}

static bool has_node(const struct choice *c, const struct slurm_job *j)
{
	for (const uint32_t *node = job_nodes_of(j); *node; node++)
		if (array_has_id(c->nodes, c->node_count, *node))
			return true;
	return false;
}

static void offer(struct choice *c, struct slurm_job j)
{
	const struct job_filter *f = c->filter;

	j.state = state_of(j.row);
	if (!(c->states >> j.state & 1) ||
	    (j.row->has_ended && (!f->ended_since || (time_t)j.row->ended < f->ended_since)) ||
	    (f->submitted_until && job_submitted(&j) > f->submitted_until) ||
	    (f->ids && !has_id(c, &j)) || (f->nodes && !has_node(c, &j)) ||
	    (f->users && !array_has_id(c->uids, c->uid_count, j.row->uid)) ||
	    (f->names && (!j.about->name || !has_name(f->names, j.about->name))))
		return;
	if (ARRAY_APPEND(c->list.jobs, c->capacity, c->list.count, j) < 0)
		fail("out of memory");
}

/* A task without a row waits, as long as its array does. */
static void offer_tasks(struct choice *c, const Mosix__JobRow *array)
{
	const uint32_t count = count_tasks(array);

	for (uint32_t i = 0; i < count; i++) {
		const Mosix__JobRow *own = find_row(array->job + 1 + i);

		if (own || !array->has_ended)
			offer(c,
			      (struct slurm_job){.job = array->job + 1 + i,
						 .array = array->job,
						 .index = task_ranges_index(
							 task_list_ranges(array->queue->array), i),
						 .row = own ? own : array,
						 .about = array});
	}
}

struct job_list job_list_load(const struct job_filter *f)
{
	struct choice c = {.filter = f, .states = f->states ? parse_states(f->states) : ~0u};
	uint64_t last_task = 0;

	if (f->ids)
		c.ids = id_ranges_parse(f->ids, &c.id_count);
	if (f->users)
		parse_users(&c, f->users);
	if (f->nodes)
		c.nodes = cluster_find_nodes(f->nodes, &c.node_count);
	c.list.is_whole = load_rows(f, c.ids, c.id_count);
	for (size_t i = 0; i < row_count; i++) {
		const Mosix__JobRow *m = rows[i].m;
		const Mosix__QueueOptions *q = m->queue;

		if (m->job <= last_task || (q && q->leader))
			continue;
		last_task = m->job + count_tasks(m);
		if (last_task > m->job)
			offer_tasks(&c, m);
		else
			offer(&c, (struct slurm_job){.job = m->job,
						     .array = q ? q->array_job : 0,
						     .index = q ? q->task_index : 0,
						     .row = m,
						     .about = m});
	}
	if (c.list.jobs)
		keep(c.list.jobs);
	return c.list;
}

int job_list_exit_status(const struct job_list *list)
{
	return list->count || list->is_whole ? EXIT_SUCCESS : EXIT_FAILURE;
}

static bool is_waiting_task(const struct slurm_job *j)
{
	return j->array && j->row->job == j->array;
}

/* Slurm's clients read ranges, but no steps. */
static const char *list_indexes(const struct slurm_job *first, const struct slurm_job *end)
{
	const uint32_t limit = first->row->queue->array->limit;
	char *text = NULL;
	size_t len;
	FILE *f = keep(open_memstream(&text, &len));

	for (const struct slurm_job *j = first; j < end && j->array == first->array; j++) {
		const struct slurm_job *start = j;

		if (!is_waiting_task(j))
			continue;
		while (j + 1 < end && j[1].row == j->row && j[1].index == j->index + 1)
			j++;
		fprintf(f, "%s%u", start == first ? "" : ",", start->index);
		if (j != start)
			fprintf(f, "-%u", j->index);
	}
	if (limit)
		fprintf(f, "%%%u", limit);
	return keep(fclose(f) == 0 ? text : NULL);
}

void job_list_join_tasks(struct job_list *list)
{
	uint64_t joined = 0;
	size_t kept = 0;

	for (size_t i = 0; i < list->count; i++) {
		struct slurm_job j = list->jobs[i];

		if (is_waiting_task(&j)) {
			if (j.array == joined)
				continue;
			j.indexes = list_indexes(list->jobs + i, list->jobs + list->count);
			j.job = joined = j.array;
		}
		list->jobs[kept++] = j;
	}
	list->count = kept;
}
