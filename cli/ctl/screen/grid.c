/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Draws text, paragraphs and scrolling tables into a grid of characters; see grid.h. */
#include "cli/ctl/screen/grid.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "common/cleanup.h"
#include "common/safe_text.h"

int grid_reset(struct grid *g, unsigned int rows, unsigned int cols)
{
	struct grid_cell *cells;

	rows = rows < GRID_ROWS_MAX ? rows : GRID_ROWS_MAX;
	cols = cols < GRID_COLS_MAX ? cols : GRID_COLS_MAX;
	cells = calloc((size_t)rows * cols + 1, sizeof(*cells));
	if (!cells)
		return -ENOMEM;
	for (size_t i = 0; i < (size_t)rows * cols; i++)
		cells[i].ch = ' ';
	free(g->cells);
	g->cells = cells;
	g->rows = rows;
	g->cols = cols;
	return 0;
}

void grid_done(struct grid *g)
{
	free(g->cells);
	g->cells = NULL;
	g->rows = g->cols = 0;
}

void grid_put(struct grid *g, unsigned int row, unsigned int col, uint32_t ch,
	      enum grid_style style)
{
	struct grid_cell *c = grid_at(g, row, col);

	if (!c)
		return;
	c->ch = ch < 0x7f || g->utf8 ? ch : '?';
	c->style = (uint8_t)style;
}

unsigned int grid_text(struct grid *g, unsigned int row, unsigned int col, enum grid_style style,
		       const char *text)
{
	while (text && *text && col < g->cols) {
		const struct text_char c = text_char_at(text);

		for (size_t i = 0; i < c.columns && col < g->cols; i++)
			grid_put(g, row, col++, c.columns == 1 ? c.code : '?', style);
		text += c.bytes;
	}
	return col;
}

unsigned int grid_print(struct grid *g, unsigned int row, unsigned int col, enum grid_style style,
			const char *fmt, ...)
{
	char text[GRID_COLS_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	return grid_text(g, row, col, style, text);
}

unsigned int grid_paragraph(struct grid *g, unsigned int row, unsigned int end,
			    enum grid_style style, const char *text)
{
	_cleanup_free_ char *safe = human_safe(text);
	const char *p = safe;

	while (p && *p && row < end) {
		size_t n = human_fold(p, g->cols);

		for (unsigned int col = 0; col < g->cols; col++)
			grid_put(g, row, col, ' ', GRID_PLAIN);
		grid_print(g, row++, 0, style, "%.*s", (int)n, p);
		p += n + strspn(p + n, " ");
	}
	return row;
}

/* Applies @style to @row, from @col to its end. */
static void grid_style_row(struct grid *g, unsigned int row, unsigned int col,
			   enum grid_style style)
{
	for (; col < g->cols; col++)
		if (grid_at(g, row, col))
			grid_at(g, row, col)->style = (uint8_t)style;
}

/* ------------------------------------------------------------------ tables */

void grid_fit(const struct grid *g, struct table *t, const char *const spare[], size_t room,
	      struct grid_scroll *s)
{
	if (s->cols != g->cols)
		s->dropped_columns = 0;
	s->cols = g->cols;
	s->dropped_columns = table_fit(t, spare, s->dropped_columns, g->cols, room);
}

/* The extent of a table in lines, without the header, and the range of the selected row's lines. */
struct view {
	size_t lines, width, room;
	size_t selected, selected_end;
};

static size_t text_width(const char *text)
{
	size_t width = 0, most = 0;

	for (struct text_char c; *text; text += c.bytes) {
		c = text_char_at(text);
		width = *text == '\n' ? 0 : width + c.columns;
		most = width > most ? width : most;
	}
	return most;
}

/*
 * Counts the lines and finds those of the selected row. @heights has the lines of each row after
 * the header.
 */
static void select_lines(struct view *v, const size_t *heights, size_t rows, int selected)
{
	for (size_t i = 0; i < rows; i++) {
		if (selected >= 0 && i == (size_t)selected) {
			v->selected = v->lines;
			v->selected_end = v->lines + heights[i];
		}
		v->lines += heights[i];
	}
}

static void adjust_scroll(struct grid_scroll *s, const struct view *v, size_t cols)
{
	size_t most = v->lines > v->room ? v->lines - v->room : 0;

	if (v->selected_end && v->selected_end > s->first + v->room)
		s->first = v->selected_end - v->room;
	if (v->selected_end && v->selected < s->first)
		s->first = v->selected;
	s->first = s->first < most ? s->first : most;
	most = v->width > cols ? v->width - cols : 0;
	s->left = s->left < most ? s->left : most;
}

static void draw_line(struct grid *g, unsigned int row, enum grid_style style, const char *line,
		      size_t left)
{
	grid_text(g, row, 0, style, line + human_cut(line, left));
	if (style != GRID_PLAIN)
		grid_style_row(g, row, 0, style);
}

static void draw_lines(struct grid *g, unsigned int row, unsigned int end, char *text,
		       const struct view *v, const struct grid_scroll *s)
{
	char *line = strsep(&text, "\n");

	draw_line(g, row++, GRID_TITLE, line, s->left);
	for (size_t i = 0; (line = strsep(&text, "\n")) && row < end; i++)
		if (i >= s->first && text)
			draw_line(g, row++,
				  i >= v->selected && i < v->selected_end ? GRID_SELECTED
									  : GRID_PLAIN,
				  line, s->left);
}

int grid_table(struct grid *g, unsigned int row, unsigned int end, const struct table *t,
	       struct grid_scroll *s)
{
	_cleanup_free_ size_t *heights = NULL;
	_cleanup_free_ char *text = NULL;
	struct view v = {0};
	size_t len, rows;
	FILE *f;
	int r;

	end = end < g->rows ? end : g->rows;
	f = open_memstream(&text, &len);
	if (!f)
		return -ENOMEM;
	r = t ? table_print_whole(t, f, g->cols, &heights, &rows) : -ENOMEM;
	if (fclose(f) || r < 0)
		return -ENOMEM;
	v.width = text_width(text);
	v.room = end > row + 1 ? end - row - 1 : 0;
	select_lines(&v, heights + 1, rows - 1, s->selected);
	adjust_scroll(s, &v, g->cols);
	if (row < end)
		draw_lines(g, row, end, text, &v, s);
	return 0;
}
