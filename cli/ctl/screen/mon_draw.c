/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Draws the screen of mosixctl mon: the title, the current view, a line about the selection, and a
 * footer with the prompt, a message or key hints. mon_bars.c draws the bar charts. Also initialises
 * the model and finds the shown and selected rows for the other mon_*.c files.
 */
#include "cli/ctl/screen/mon.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/ctl/rows/job_fields.h"
#include "cli/ctl/rows/job_tree.h"
#include "cli/ctl/rows/node_fields.h"
#include "cli/ctl/screen/live_data.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/job_id.h"

#define ROWS_LEAST 8u
#define COLS_LEAST 30u
#define MON_FIELDS "job,user,start,node,state,pcpu,pmem,demand,moves,command"

void mon_init(struct mon *m)
{
	*m = (struct mon){.table.selected = -1};
}

void mon_say(struct mon *m, bool bad, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(m->message, sizeof(m->message), fmt, ap);
	va_end(ap);
	m->message_is_error = bad;
}

/* ------------------------------------------------------------------ selection */

const Mosix__NodeRow **mon_shown(const struct mon *m, size_t *ret_count)
{
	size_t all = m->nodes ? m->nodes->n_nodes : 0;
	const Mosix__NodeRow **rows = calloc(all + 1, sizeof(*rows));

	*ret_count = 0;
	for (size_t i = 0; rows && i < all; i++)
		if (!m->hide_dead || node_is_present(m->nodes->nodes[i]))
			rows[(*ret_count)++] = m->nodes->nodes[i];
	return rows;
}

size_t mon_selected(const struct mon *m, const Mosix__NodeRow *const *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (rows[i]->node == m->selected_node)
			return i;
	return 0;
}

const Mosix__JobRow *mon_selected_job(const struct mon *m)
{
	for (size_t i = 0; m->jobs && i < m->jobs->n_jobs; i++)
		if (m->jobs->jobs[i]->job == m->selected_job)
			return m->jobs->jobs[i];
	return NULL;
}

static const char *mon_sort_field(const struct mon *m)
{
	static const char *const fields[] = {"job", "-pcpu", "-rss", "node"};

	return fields[m->sort_index % (ARRAY_SIZE(fields))];
}

/* ------------------------------------------------------------------ title and footer */

static const char *view_name(enum mon_view view)
{
	static const char *const names[] = {
		"load",        "memory", "capacity", "guests and own jobs",
		"utilisation", "status", "jobs",     "help"};

	return names[view];
}

static void draw_title(const struct mon *m, struct grid *g, size_t count)
{
	size_t all = m->nodes ? m->nodes->n_nodes : 0, there = 0, placed = 0;
	unsigned int col;

	for (size_t i = 0; i < all; i++)
		there += node_is_present(m->nodes->nodes[i]);
	for (size_t i = 0; m->jobs && i < m->jobs->n_jobs; i++)
		placed += m->jobs->jobs[i]->node != 0;
	col = grid_print(g, 0, 0, GRID_TITLE, "MOSIX %s", view_name(m->view));
	col = grid_print(g, 0, col, GRID_PLAIN, "  %zu of %zu nodes", there, all);
	if (m->view == MON_JOBS)
		col = grid_print(g, 0, col, GRID_PLAIN, "  %s%s, sorted by %s",
				 human_count(placed, "job").s,
				 m->jobs ? live_queue_text(m->jobs).s : "",
				 mon_sort_field(m) + (*mon_sort_field(m) == '-'));
	else if (m->view < MON_FIRST_TABLE && count > m->page_size)
		grid_print(g, 0, col, GRID_PLAIN, "  %s%zu-%zu of %zu%s", m->first_bar ? "< " : "",
			   m->first_bar + 1, m->first_bar + m->page_size, count,
			   m->first_bar + m->page_size < count ? " >" : "");
	if (g->cols >= 70 && col < g->cols - 14)
		grid_text(g, 0, g->cols - 14, GRID_DIM, "h help  q quit");
}

/* Appends ", TEXT" only if all of it fits into the row: a truncated number would mislead. */
__attribute__((format(printf, 4, 5))) static unsigned int
append_if_fits(struct grid *g, unsigned int y, unsigned int col, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = human_vsafe(fmt, ap);
	va_end(ap);
	if (!text || col + 2 + human_width(text) > g->cols)
		return col;
	return grid_print(g, y, col, GRID_PLAIN, ", %s", text);
}

static void draw_node_line(const Mosix__NodeRow *row, struct grid *g, unsigned int y)
{
	const Mosix__Load *l = node_load_of(row);
	char notes[256];
	unsigned int col;

	col = grid_print(g, y, 0, GRID_TITLE, "%u %s", row->node, row->name ? row->name : "");
	col = grid_print(g, y, col, GRID_PLAIN, ": %s", node_state_text(row));
	if (*node_notes(row, notes, sizeof(notes)))
		col = grid_print(g, y, col, GRID_WARN, ", %s", notes);
	if (!node_is_present(row))
		return;
	col = append_if_fits(g, y, col, "load %.2f", l->load / 100.0);
	col = append_if_fits(g, y, col, "%s", human_count(l->guests, "guest").s);
	col = append_if_fits(g, y, col, "%s", human_count(l->jobs, "own job").s);
	if (l->waiting)
		col = append_if_fits(g, y, col, "%u waiting", l->waiting);
	if (l->parked)
		col = append_if_fits(g, y, col, "%u parked", l->parked);
	col = append_if_fits(g, y, col, "%s of %s free", human_bytes(l->memory_free).s,
			     human_bytes(node_memory(row)).s);
	append_if_fits(g, y, col, "%s CPU%s of speed %.2f", human_thousandths(node_cpus(row)).s,
		       node_cpus(row) == 1000 ? "" : "s", l->speed / 10000.0);
}

/* Returns why updates fail, else the result of the last action, else "". */
static const char *message_of(const struct mon *m)
{
	return m->problem && *m->problem ? m->problem : m->message;
}

/* Returns the first row of the footer: the last row, unless a long message needs more. */
static unsigned int footer_row(const struct mon *m, const struct grid *g)
{
	const char *p = message_of(m);
	unsigned int rows = 0;

	for (; m->prompt == MON_NO_PROMPT && *p && rows < g->rows / 4; rows++) {
		p += human_fold(p, g->cols);
		p += strspn(p, " ");
	}
	return g->rows - (rows ? rows : 1);
}

static void draw_footer(const struct mon *m, struct grid *g, unsigned int y)
{
	unsigned int col;
	char text[128];

	mon_action_text(&m->pending, text, sizeof(text));
	if (m->prompt == MON_ASK_NODE) {
		col = grid_print(g, y, 0, GRID_TITLE, "Move %s to which node (or home)? ",
				 jobid_str(m->pending.job).s);
		col = grid_text(g, y, col, GRID_PLAIN, m->input);
		grid_put(g, y, col, ' ', GRID_SELECTED);
	} else if (m->prompt == MON_CONFIRM) {
		grid_print(g, y, 0, GRID_TITLE, "%s: really (y/n)?", text);
	} else if (*message_of(m)) {
		grid_paragraph(g, y, g->rows,
			       message_of(m) != m->message || m->message_is_error ? GRID_BAD
										  : GRID_GOOD,
			       message_of(m));
	} else if (m->view == MON_JOBS) {
		grid_text(g, y, 0, GRID_DIM,
			  "Enter move  b bring home  L lock  f freeze  K kill  o order  Tab nodes");
	} else if (m->view != MON_HELP) {
		grid_text(g, y, 0, GRID_DIM,
			  "l load  m memory  s speed  g guests  u use  t table  d dead  D drain  "
			  "j jobs");
	}
}

/* ------------------------------------------------------------------ views */

static void draw_help(struct grid *g)
{
	static const char *const lines[] = {
		"l load            m memory (used, free)    s capacity (CPUs times speed)",
		"g guests, own     u utilisation            t table of the nodes",
		"j, Tab  jobs, and back to the nodes",
		"",
		"arrows, page keys, Home, End   select a node or a job",
		"d  dead nodes on or off        w  width of the bars",
		"D  drain the selected node, or use it again",
		"",
		"In the list of jobs:",
		"Enter  move to another node    b  bring home",
		"L  lock, unlock                f  freeze, continue",
		"K  kill                        o  order",
		"",
		"q  quit                        any other key: back",
	};

	for (unsigned int i = 0; i < ARRAY_SIZE(lines); i++)
		grid_text(g, i + 2, 2, GRID_PLAIN, lines[i]);
}

static int draw_status(struct mon *m, struct grid *g, unsigned int end,
		       const Mosix__NodeRow *const *rows, size_t count)
{
	_cleanup_(table_freep) struct table *t = NULL;
	Mosix__Reply shown = MOSIX__REPLY__INIT;
	int r;

	shown.n_nodes = count;
	shown.nodes = (Mosix__NodeRow **)rows;
	t = node_table(&shown, true);
	if (t)
		grid_fit(g, t, node_spare_columns(&shown), NODE_NOTES_ROOM, &m->table);
	m->table.selected = count ? (int)mon_selected(m, rows, count) : -1;
	r = grid_table(g, 1, end, t, &m->table);
	m->page_size = end > 3 ? end - 2 : 1;
	return r < 0 ? r : 0;
}

static int draw_jobs(struct mon *m, struct grid *g, unsigned int end)
{
	static const Mosix__Reply none = MOSIX__REPLY__INIT;
	const Mosix__Reply *jobs = m->jobs ? m->jobs : &none;
	_cleanup_(table_freep) struct table *t = NULL;
	const char *spare[JOB_FIELDS_MAX + 1];
	struct job_fields f;
	int r;

	r = job_fields_parse(MON_FIELDS, &f, NULL);
	if (r < 0)
		return r;
	(void)job_rows_sort(jobs->jobs, jobs->n_jobs, mon_sort_field(m), NULL);
	job_tree_arrange(jobs->jobs, jobs->n_jobs);
	t = job_table(&f, jobs, m->nodes);
	job_spare_columns(mon_sort_field(m), spare);
	if (t)
		grid_fit(g, t, spare, JOB_COMMAND_ROOM, &m->table);
	if (!mon_selected_job(m))
		m->selected_job = jobs->n_jobs ? jobs->jobs[0]->job : 0;
	m->table.selected = -1;
	for (size_t i = 0; i < jobs->n_jobs; i++)
		if (jobs->jobs[i]->job == m->selected_job)
			m->table.selected = (int)i;
	r = grid_table(g, 1, end, t, &m->table);
	m->page_size = end > 3 ? end - 2 : 1;
	return r < 0 ? r : 0;
}

static void draw_job_line(const struct mon *m, struct grid *g, unsigned int y)
{
	const Mosix__JobRow *row = mon_selected_job(m);
	unsigned int col;
	char state[64];

	if (!row)
		return;
	col = grid_print(g, y, 0, GRID_TITLE, "%s", jobid_str(row->job).s);
	if (row->parent)
		col = grid_print(g, y, col, GRID_PLAIN, " (child of %s)", jobid_str(row->parent).s);
	else if (row->spread)
		col = grid_print(g, y, col, GRID_PLAIN, " (%s)",
				 human_count(row->children, "child job").s);
	col = grid_print(g, y, col, GRID_PLAIN, ": %s, %s, %u process%s, ",
			 job_state_text(row, state, sizeof(state)), human_bytes(row->rss).s,
			 row->processes, row->processes == 1 ? "" : "es");
	grid_print(g, y, col, GRID_PLAIN, "%s of CPU time, in %.*s", human_usec(row->cpu_usec).s,
		   row->has_cwd && row->cwd.len < 256 ? (int)row->cwd.len : 0,
		   row->has_cwd ? (const char *)row->cwd.data : "");
}

/* Draws the current view from the second row on, and describes the selection in row @end. */
static int draw_view(struct mon *m, struct grid *g, unsigned int end,
		     const Mosix__NodeRow *const *rows, size_t count)
{
	int r = 0;

	if (m->view == MON_HELP) {
		draw_help(g);
		return 0;
	}
	if (m->view == MON_JOBS) {
		r = draw_jobs(m, g, end);
		draw_job_line(m, g, end);
		return r;
	}
	if (count)
		m->selected_node = rows[mon_selected(m, rows, count)]->node;
	if (m->view == MON_STATUS)
		r = draw_status(m, g, end, rows, count);
	else
		mon_draw_bars(m, g, 1, end, rows, count);
	if (count)
		draw_node_line(rows[mon_selected(m, rows, count)], g, end);
	return r;
}

int mon_draw(struct mon *m, struct grid *g)
{
	_cleanup_free_ const Mosix__NodeRow **rows = NULL;
	char text[80];
	size_t count;
	int r;

	if (g->rows < ROWS_LEAST || g->cols < COLS_LEAST) {
		snprintf(text, sizeof(text), "too small: mosixctl mon needs %u columns and %u rows",
			 COLS_LEAST, ROWS_LEAST);
		grid_paragraph(g, 0, g->rows, GRID_PLAIN, text);
		return 0;
	}
	rows = mon_shown(m, &count);
	if (!rows)
		return -ENOMEM;
	r = draw_view(m, g, footer_row(m, g) - 1, rows, count);
	draw_title(m, g, count);
	draw_footer(m, g, footer_row(m, g));
	return r;
}
