/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Draws the bar charts of mosixctl mon: one bar per node, with a scale and labels. */
#include "cli/ctl/screen/mon.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/human.h"
#include "cli/ctl/rows/node_fields.h"
#include "policy/balance/facts.h"

#define AXIS 8u      /* columns for the scale and its line */
#define CELL_MAX 24u /* most columns per node, unless a label needs more */
#define GIB (1024.0 * 1024 * 1024)

/* The values of a bar; `second` is stacked on top of `main`. */
struct bar {
	double main, second;
};

struct chart {
	const struct mon *m;
	struct grid *g;
	unsigned int top, height;  /* of the bars */
	unsigned int cell, digits; /* columns per node; digits of the largest number */
	bool upright;              /* node numbers are written vertically */
	struct mon_label *labels;  /* node names; NULL if they do not fit */
	double scale;
};

static struct bar bar_of(enum mon_view view, const Mosix__NodeRow *row)
{
	const Mosix__Load *l = node_load_of(row);
	double total = (double)node_memory(row), cpus = node_cpus(row);
	struct bar b = {0};

	if (view == MON_LOAD)
		b.main = l->load / 100.0;
	else if (view == MON_SPEED)
		b.main = cpus * l->speed / 1e7;
	else if (view == MON_USED && cpus > 0)
		b.main = fmin(100.0 * l->runnable / cpus, 100);
	if (view == MON_GUESTS) {
		b.main = l->guests;
		b.second = l->jobs;
	}
	if (view == MON_MEMORY) {
		b.second = fmin((double)l->memory_free, total);
		b.main = total - b.second;
	}
	return b;
}

/* ------------------------------------------------------------------ the scale */

/* Rounds @v up to 1, 2 or 5 times a power of ten. */
static double round_up(double v)
{
	double power = pow(10, floor(log10(v)));

	for (double step = 1; step < 10; step = step < 2 ? 2 : step < 5 ? 5 : 10)
		if (v <= step * power * 1.000001)
			return step * power;
	return 10 * power;
}

static double choose_scale(enum mon_view view, double most)
{
	static const double least[] = {
		[MON_LOAD] = 1,   [MON_MEMORY] = GIB, [MON_SPEED] = 1,
		[MON_GUESTS] = 5, [MON_USED] = 100,
	};

	most = fmax(most, least[view]);
	if (view == MON_MEMORY)
		return GIB * pow(2, ceil(log2(most / GIB) - 0.000001));
	return view == MON_USED ? 100 : round_up(most);
}

static void scale_text(enum mon_view view, double v, char *buf, size_t size)
{
	/* Memory scales are powers of two or half of one, so %g prints them exactly. */
	if (view == MON_MEMORY && v > 0)
		snprintf(buf, size, v < 1024 * GIB ? "%g GiB" : "%g TiB",
			 v < 1024 * GIB ? v / GIB : v / GIB / 1024);
	else
		snprintf(buf, size, "%g%s", v, view == MON_USED ? "%" : "");
}

static void draw_scale(const struct chart *c, unsigned int row, double v)
{
	char text[HUMAN_MAX];
	size_t len;

	scale_text(c->m->view, v, text, sizeof(text));
	len = strlen(text);
	grid_text(c->g, row, len < AXIS ? AXIS - 1 - (unsigned int)len : 0, GRID_DIM, text);
}

static void draw_axis(const struct chart *c)
{
	unsigned int bottom = c->top + c->height;
	bool utf8 = c->g->utf8;

	for (unsigned int row = c->top; row < bottom; row++)
		grid_put(c->g, row, AXIS - 1, utf8 ? 0x2502 : '|', GRID_DIM);
	grid_put(c->g, bottom, AXIS - 1, utf8 ? 0x2514 : '+', GRID_DIM);
	for (unsigned int col = AXIS; col < c->g->cols; col++)
		grid_put(c->g, bottom, col, utf8 ? 0x2500 : '-', GRID_DIM);
	draw_scale(c, c->top, c->scale);
	if (c->height >= 4)
		draw_scale(c, c->top + c->height / 2, c->scale / 2);
	draw_scale(c, bottom, 0);
}

/* ------------------------------------------------------------------ bars */

/* Returns the character for a cell that is filled @eighths high. */
static uint32_t block_char(bool utf8, bool second, unsigned int eighths)
{
	if (!utf8)
		return second         ? (eighths >= 4 ? '.' : ' ')
		       : eighths >= 7 ? '#'
		       : eighths >= 4 ? ':'
				      : '.';
	if (second)
		return eighths >= 4 ? 0x2591 : ' ';
	return 0x2580 + eighths;
}

static enum grid_style style_of(const Mosix__NodeRow *row)
{
	const char *state = node_short_state(row);

	if (!node_is_present(row))
		return GRID_BAD;
	return strcmp(state, "alive") != 0 ? GRID_WARN : GRID_GOOD;
}

static unsigned int eighths_of(const struct chart *c, double v)
{
	double n = v / c->scale * c->height * 8;

	/* Any value above zero gets at least one eighth, so that it is visible. */
	return n <= 0                ? 0
	       : n < 1               ? 1
	       : n < c->height * 8.0 ? (unsigned int)lround(n)
				     : c->height * 8;
}

static void draw_bar(const struct chart *c, unsigned int col, unsigned int width,
		     const Mosix__NodeRow *row)
{
	struct bar b = bar_of(c->m->view, row);
	unsigned int main = eighths_of(c, b.main), all = eighths_of(c, b.main + b.second);

	for (unsigned int i = 0; i < c->height; i++) {
		unsigned int from = 8 * i, y = c->top + c->height - 1 - i;
		bool second = main <= from;
		unsigned int upto = second ? all : main;
		uint32_t ch;

		if (upto <= from)
			break;
		ch = block_char(c->g->utf8, second, upto - from < 8 ? upto - from : 8);
		for (unsigned int k = 0; k < width; k++)
			grid_put(c->g, y, col + k, ch, second ? GRID_SECOND : style_of(row));
	}
}

/*
 * Writes @text vertically, just above the lowest @below rows if it fits there. Cuts it at the
 * chart's height.
 */
static void draw_word(const struct chart *c, unsigned int col, unsigned int below, const char *text,
		      enum grid_style style)
{
	unsigned int len = (unsigned int)strlen(text), above = c->height - below;

	for (unsigned int i = 0; i < len && i < c->height; i++)
		grid_put(c->g, c->top + (len < above ? above - len : 0) + i, col,
			 (unsigned char)text[i], style);
}

static void draw_node(const struct chart *c, unsigned int col, const Mosix__NodeRow *row)
{
	unsigned int middle = col + (c->upright ? 0 : (c->cell - 1) / 2);
	struct bar b = bar_of(c->m->view, row);

	if (!node_is_present(row)) {
		draw_word(c, middle, 0, node_state_text(row), GRID_BAD);
		return;
	}
	draw_bar(c, col, c->cell > 1 ? c->cell - 1 : 1, row);
	/* Label a draining node, which would otherwise look like an idle one. */
	if (node_load_of(row)->flags & NODE_DRAINING)
		draw_word(c, middle, (eighths_of(c, b.main + b.second) + 7) / 8, "draining",
			  GRID_WARN);
}

/* ------------------------------------------------------------------ names and numbers */

/* Draws @label below a bar, or the node's number if @label is NULL. */
static void draw_label(const struct chart *c, unsigned int col, const Mosix__NodeRow *row,
		       const struct mon_label *label)
{
	bool selected = c->m->selected_node == row->node;
	enum grid_style style = selected ? GRID_SELECTED : style_of(row);
	unsigned int y = c->top + c->height + 1, len;
	char text[GRID_COLS_MAX];

	if (style == GRID_GOOD)
		style = GRID_PLAIN;
	if (label)
		snprintf(text, sizeof(text), "%.*s", (int)label->len, label->text);
	else
		snprintf(text, sizeof(text), "%u", row->node);
	len = (unsigned int)human_width(text);
	if (!c->upright)
		grid_text(c->g, y, col + (c->cell - 1 - len) / 2, style, text);
	for (unsigned int i = 0; c->upright && i < len; i++)
		grid_put(c->g, y + c->digits - len + i, col, (unsigned char)text[i], style);
}

static unsigned int digits_of(uint32_t n)
{
	unsigned int digits = 1;

	while (n /= 10)
		digits++;
	return digits;
}

/* Widens the cells to @spread columns, and labels nodes by name if all names fit. */
static void widen_cells(struct chart *c, const Mosix__NodeRow *const *rows, size_t count,
			unsigned int spread)
{
	unsigned int longest = 0;

	spread = spread > c->cell ? spread : c->cell;
	c->labels = mon_labels(rows, count, spread - 1);
	for (size_t i = 0; c->labels && i < count; i++)
		if (c->labels[i].len > longest)
			longest = (unsigned int)c->labels[i].len;
	spread = spread < CELL_MAX ? spread : CELL_MAX;
	c->cell = spread > longest + 1 ? spread : longest + 1;
}

/*
 * Chooses the columns per node: as many as are available if all nodes fit, else the fewest that are
 * readable.
 */
static void choose_cell(struct chart *c, const Mosix__NodeRow *const *rows, size_t count)
{
	unsigned int room = c->g->cols > AXIS ? c->g->cols - AXIS : 1;
	enum mon_width width = c->m->width;
	unsigned int wide;

	c->digits = 1;
	for (size_t i = 0; i < count; i++)
		if (digits_of(rows[i]->node) > c->digits)
			c->digits = digits_of(rows[i]->node);
	wide = c->digits + 1 > 3 ? c->digits + 1 : 3;
	if (width == MON_AUTO)
		width = count * wide <= room ? MON_WIDE
			: count * 2 <= room  ? MON_NARROW
					     : MON_DENSE;
	c->upright = width != MON_WIDE;
	c->cell = width == MON_WIDE ? wide : width == MON_NARROW ? 2 : 1;
	if (width == MON_WIDE && count)
		widen_cells(c, rows, count, (unsigned int)(room / count));
}

/* ------------------------------------------------------------------ the whole chart */

static void choose_page(struct mon *m, const struct chart *c, size_t selected, size_t count)
{
	size_t room = c->g->cols > AXIS ? (c->g->cols - AXIS) / c->cell : 1;

	m->page_size = room ? room : 1;
	if (selected < m->first_bar)
		m->first_bar = selected;
	if (selected >= m->first_bar + m->page_size)
		m->first_bar = selected - m->page_size + 1;
	if (m->first_bar + m->page_size > count)
		m->first_bar = count > m->page_size ? count - m->page_size : 0;
}

void mon_draw_bars(struct mon *m, struct grid *g, unsigned int top, unsigned int end,
		   const Mosix__NodeRow *const *rows, size_t count)
{
	struct chart c = {.m = m, .g = g, .top = top};
	unsigned int labels;
	double most = 0;

	choose_cell(&c, rows, count);
	labels = 1 + (c.upright ? c.digits : 1);
	if (end < top + labels + 1) {
		free(c.labels);
		return;
	}
	c.height = end - top - labels;
	for (size_t i = 0; i < count; i++)
		if (node_is_present(rows[i]))
			most = fmax(most, bar_of(m->view, rows[i]).main +
						  bar_of(m->view, rows[i]).second);
	c.scale = choose_scale(m->view, most);
	choose_page(m, &c, mon_selected(m, rows, count), count);
	draw_axis(&c);
	for (size_t i = m->first_bar; i < count && i < m->first_bar + m->page_size; i++) {
		unsigned int col = AXIS + (unsigned int)(i - m->first_bar) * c.cell;

		draw_node(&c, col, rows[i]);
		draw_label(&c, col, rows[i], c.labels ? &c.labels[i] : NULL);
	}
	free(c.labels);
}
