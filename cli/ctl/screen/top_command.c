/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl top and nodes --watch: show a table of jobs or nodes and refresh it periodically, on the
 * full screen or as plain text.
 */
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/base/waiting_jobs.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/job_fields.h"
#include "cli/ctl/rows/job_tree.h"
#include "cli/ctl/rows/node_fields.h"
#include "cli/ctl/screen/commands.h"
#include "cli/ctl/screen/grid.h"
#include "cli/ctl/screen/live_data.h"
#include "cli/ctl/screen/screen.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/number.h"

struct top {
	struct live live;
	struct grid grid;
	bool nodes;               /* show nodes instead of jobs */
	struct job_fields fields; /* the columns of the job table */
	bool chosen;              /* the user chose the columns: drop none */
	const char *sort;
	struct grid_scroll scroll;
	bool quit;
};

/* ------------------------------------------------------------------ drawing */

struct sums {
	unsigned int nodes, up, guests;
	uint64_t load, cpus, runnable; /* load in hundredths, the others in thousandths */
};

static struct sums sum_up(const Mosix__Reply *nodes)
{
	struct sums s = {0};

	for (size_t i = 0; nodes && i < nodes->n_nodes; i++) {
		const Mosix__NodeRow *row = nodes->nodes[i];

		s.nodes++;
		if (!node_is_present(row))
			continue;
		s.up++;
		s.load += node_load_of(row)->load;
		s.guests += node_load_of(row)->guests;
		s.cpus += node_cpus(row);
		s.runnable += node_load_of(row)->runnable;
	}
	return s;
}

static void format_job_count(const Mosix__Reply *m, char *buf, size_t size)
{
	size_t jobs = 0, children = 0;

	for (size_t i = 0; i < m->n_jobs; i++) {
		jobs += !m->jobs[i]->parent && m->jobs[i]->node;
		children += m->jobs[i]->children;
	}
	if (children)
		snprintf(buf, size, ", %s, %zu %s%s", human_count(jobs, "job").s, children,
			 children == 1 ? "child" : "children", live_queue_text(m).s);
	else
		snprintf(buf, size, ", %s%s", human_count(jobs, "job").s, live_queue_text(m).s);
}

static void format_heading(const struct top *t, char *buf, size_t size)
{
	struct sums s = sum_up(t->live.nodes);
	time_t now = time(NULL);
	char when[16] = "";
	struct tm tm;
	int n;

	if (localtime_r(&now, &tm))
		strftime(when, sizeof(when), "%T", &tm);
	n = snprintf(buf, size, "MOSIX %s  %u of %u nodes, %s CPUs, mean load %.2f, %s", when, s.up,
		     s.nodes, human_thousandths(s.cpus).s, s.up ? (double)s.load / s.up / 100 : 0.0,
		     human_count(s.guests, "guest").s);
	if (!t->nodes && t->live.jobs && n > 0 && (size_t)n < size)
		format_job_count(t->live.jobs, buf + n, size - (size_t)n);
}

static struct table *make_table(const struct top *t)
{
	const Mosix__Reply *jobs = t->live.jobs;
	struct err e;

	if (t->nodes)
		return t->live.nodes ? node_table(t->live.nodes, true) : NULL;
	if (!jobs)
		return NULL;
	(void)job_rows_sort(jobs->jobs, jobs->n_jobs, t->sort, &e);
	job_tree_arrange(jobs->jobs, jobs->n_jobs);
	return job_table(&t->fields, jobs, t->live.nodes);
}

static void fit_columns(struct top *t, struct table *table)
{
	const char *spare[JOB_FIELDS_MAX + 1];

	job_spare_columns(t->sort, spare);
	if (t->nodes)
		grid_fit(&t->grid, table, node_spare_columns(t->live.nodes), NODE_NOTES_ROOM,
			 &t->scroll);
	else if (!t->chosen)
		grid_fit(&t->grid, table, spare, JOB_COMMAND_ROOM, &t->scroll);
}

/* Draws the key hints, or the reason why updates fail. Returns the next row. */
static unsigned int draw_help(struct top *t, unsigned int row)
{
	const char *problem = t->live.problem.text;

	if (problem[0])
		return grid_paragraph(&t->grid, row, row + 4, GRID_BAD, problem);
	grid_text(&t->grid, row, 0, GRID_DIM,
		  t->nodes ? "q quit  arrows scroll"
			   : "q quit  t tree  sort: P cpu  M memory  T time  "
			     "D demand  N node  J job");
	return row + 1;
}

static int top_draw(struct top *t)
{
	_cleanup_(table_freep) struct table *table = make_table(t);
	struct grid *g = &t->grid;
	/* Its counts end the heading, and may need a second row. */
	const bool has_queue = t->live.jobs && live_queue_text(t->live.jobs).s[0];
	unsigned int row;
	char text[256];
	int r;

	r = screen_reset(g);
	if (r < 0)
		return r;
	format_heading(t, text, sizeof(text));
	row = draw_help(t, grid_paragraph(g, 0, has_queue ? 2 : 1, GRID_TITLE, text));
	if (table)
		fit_columns(t, table);
	if (table && grid_table(g, row, g->rows, table, &t->scroll) < 0)
		return -ENOMEM;
	screen_show(g);
	return 0;
}

/* ------------------------------------------------------------------ keys */

static void move_by(size_t *at, int by)
{
	if (by < 0 && *at < (size_t)-by)
		*at = 0;
	else
		*at += (size_t)by;
}

static void on_key(struct top *t, int key)
{
	static const struct {
		int key;
		const char *sort;
	} sorts[] = {{'P', "-pcpu"},   {'M', "-rss"}, {'T', "-cpu"},
		     {'D', "-demand"}, {'N', "node"}, {'J', "job"}};
	int page = t->grid.rows > 4 ? (int)t->grid.rows - 4 : 1;

	for (size_t i = 0; i < ARRAY_SIZE(sorts); i++)
		if (key == sorts[i].key)
			t->sort = sorts[i].sort;
	switch (key) {
	case 'q':
	case SCREEN_HANGUP:
		t->quit = true;
		break;
	case 't':
		t->live.tree = !t->live.tree;
		live_refresh_now(&t->live);
		break;
	case SCREEN_UP:
		move_by(&t->scroll.first, -1);
		break;
	case SCREEN_DOWN:
		move_by(&t->scroll.first, 1);
		break;
	case SCREEN_PAGE_UP:
		move_by(&t->scroll.first, -page);
		break;
	case SCREEN_PAGE_DOWN:
	case ' ':
		move_by(&t->scroll.first, page);
		break;
	case SCREEN_LEFT:
		move_by(&t->scroll.left, -8);
		break;
	case SCREEN_RIGHT:
		move_by(&t->scroll.left, 8);
		break;
	case SCREEN_HOME:
		t->scroll.first = 0;
		break;
	case SCREEN_END:
		t->scroll.first = INT32_MAX;
		break;
	default:
		break;
	}
}

static int top_loop(struct top *t)
{
	Mosix__Reply *none;
	int key, r = 0;

	while (!t->quit && !screen_stopped() && r == 0) {
		live_wait(&t->live, STDIN_FILENO, &none);
		msg_free(none);
		while (!t->quit && (key = screen_key()) != SCREEN_NONE)
			on_key(t, key);
		r = top_draw(t);
	}
	return r;
}

/* Runs the full-screen display until the user quits. */
static int run_full_screen(struct top *t, bool ascii)
{
	struct err e = {0};
	int r;

	r = screen_start(ascii, &e);
	if (r < 0)
		return ctl_fail(CTL_FAILED, &e);
	r = top_loop(t);
	screen_stop();
	live_done(&t->live);
	grid_done(&t->grid);
	if (r < 0)
		return ctl_fail(CTL_FAILED, (err_sys(&e, r, "cannot draw the screen"), &e));
	return CTL_OK;
}

/* ------------------------------------------------------------------ for scripts */

static void pause_ms(int ms)
{
	poll(NULL, 0, ms);
}

static int read_count(const char *text, unsigned long *ret)
{
	const int64_t count = text ? number_parse(text, 1, INT64_MAX) : 0;

	if (count < 0)
		return ctl_usage("'%s' is not a valid count: use a positive number, like 3", text);
	*ret = (unsigned long)count;
	return 0;
}

static int add_waiting_jobs(struct ctl *ctl, Mosix__Request q, Mosix__Reply *jobs)
{
	_cleanup_(msg_freep) Mosix__Reply *page = NULL;
	int r;

	q.has_waiting_from = true;
	q.waiting_from = jobs->waiting_from;
	r = ctl_ask(ctl, &q, NULL, NULL, &page);
	if (!r && waiting_jobs_merge(jobs, page, LIVE_WAITING_MAX) < 0)
		return ctl_error("out of memory");
	return r;
}

static int print_once(struct ctl *ctl, struct top *t)
{
	_cleanup_(table_freep) struct table *table = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);
	const char *spare[JOB_FIELDS_MAX + 1];
	struct err e = {0};
	char text[256];
	int r;

	msg_free(steal_ptr(t->live.jobs));
	msg_free(steal_ptr(t->live.nodes));
	q.has_all = true;
	q.all = t->live.all;
	q.has_tree = q.tree = t->live.tree;
	r = ctl_ask(ctl, &q, NULL, NULL, &t->live.jobs);
	if (!r && t->live.jobs->has_waiting_from)
		r = add_waiting_jobs(ctl, q, t->live.jobs);
	if (!r)
		r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &t->live.nodes);
	if (r)
		return r;
	format_heading(t, text, sizeof(text));
	printf("%s\n\n", text);
	table = make_table(t);
	job_spare_columns(t->sort, spare);
	if (table && !t->chosen)
		table_fit(table, spare, 0, ctl_width(), JOB_COMMAND_ROOM);
	if (!table || table_print(table, stdout, ctl_width()) < 0)
		return ctl_fail(CTL_FAILED, (err_sys(&e, -ENOMEM, "cannot print the jobs"), &e));
	return CTL_OK;
}

static int run_batch(struct ctl *ctl, struct top *t, unsigned long count)
{
	int r = CTL_OK;

	for (unsigned long i = 0; r == CTL_OK && (!count || i < count); i++) {
		if (i) {
			pause_ms(t->live.interval_ms);
			putchar('\n');
		}
		r = print_once(ctl, t);
		/* Stop if the reader has closed the pipe. */
		if (fflush(stdout))
			break;
	}
	live_done(&t->live);
	return r;
}

int ctl_top(struct ctl *ctl)
{
	struct top t = {.sort = ctl->sort ? ctl->sort : "-pcpu", .scroll.selected = -1};
	struct err e = {0};
	unsigned long count = 0;
	int ms = 2000, r;

	if (ctl->argc)
		return ctl_usage("top takes no argument");
	r = ctl_parse_seconds(ctl->delay, &ms);
	if (!r)
		r = read_count(ctl->count, &count);
	if (r)
		return r;
	if (job_fields_parse(ctl->fields ? ctl->fields : JOB_FIELDS_TOP, &t.fields, &e) < 0 ||
	    job_rows_sort(NULL, 0, t.sort, &e) < 0)
		return ctl_usage("%s", e.text);
	/* Connect first, so that an error is printed before the screen is taken over. */
	r = ctl_connect(ctl);
	if (r)
		return r;
	t.chosen = ctl->fields != NULL;
	live_init(&t.live, ms);
	t.live.wants_jobs = true;
	t.live.tree = ctl->tree;
	t.live.all = ctl->all || geteuid() == 0;
	if (ctl->batch || count)
		return run_batch(ctl, &t, count);
	return run_full_screen(&t, ctl->ascii);
}

int ctl_watch_nodes(struct ctl *ctl, int (*once)(struct ctl *ctl))
{
	struct top t = {.nodes = true, .scroll.selected = -1};
	int ms = 1000, r;

	if (ctl->argc > 1)
		return ctl_usage(
			"nodes --watch takes at most one argument, the seconds between updates");
	r = ctl_parse_seconds(ctl->argc ? ctl->argv[0] : NULL, &ms);
	if (!r)
		r = ctl_connect(ctl);
	if (r)
		return r;
	if (!ctl->json && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO)) {
		live_init(&t.live, ms);
		return run_full_screen(&t, ctl->ascii);
	}
	ctl->argc = 0;
	while (!(r = once(ctl)) && !fflush(stdout)) {
		pause_ms(ms);
		if (!ctl->json)
			putchar('\n');
	}
	return r;
}
