/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lays out and prints text tables; see table.h. */
#include "cli/base/table.h"

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/human.h"
#include "common/array.h"
#include "common/cleanup.h"

#define LAST_MIN 8u /* least width of the last column, however narrow the screen is */

struct table {
	const char *const *columns;
	size_t cols;
	bool left_out[TABLE_COLS_MAX];
	char **cells;
	size_t count;
	size_t size;
	bool out_of_memory;
};

struct table *table_new(const char *const columns[])
{
	struct table *t = calloc(1, sizeof(*t));

	if (!t)
		return NULL;
	t->columns = columns;
	while (columns[t->cols] && t->cols < TABLE_COLS_MAX)
		t->cols++;
	return t;
}

void table_freep(struct table **t)
{
	if (!*t)
		return;
	for (size_t i = 0; i < (*t)->count; i++)
		free((*t)->cells[i]);
	free((*t)->cells);
	free(steal_ptr(*t));
}

void table_add(struct table *t, const char *fmt, ...)
{
	char *safe = NULL;
	va_list ap;

	va_start(ap, fmt);
	if (ARRAY_RESERVE(t->cells, t->size, t->count + 1) == 0)
		safe = human_vsafe(fmt, ap);
	va_end(ap);
	if (safe)
		t->cells[t->count++] = safe;
	else
		t->out_of_memory = true;
}

static bool is_right_aligned(const struct table *t, size_t col)
{
	return t->columns[col][0] == '>';
}

static bool is_last_wrapped(const struct table *t)
{
	return t->columns[t->cols - 1][0] == '\n';
}

static const char *header_text(const struct table *t, size_t col)
{
	return t->columns[col] + (t->columns[col][0] == '>' || t->columns[col][0] == '\n');
}

/* Returns a cell's text. Row 0 holds the headers. */
static const char *cell_text(const struct table *t, size_t row, size_t col)
{
	return row ? t->cells[(row - 1) * t->cols + col] : header_text(t, col);
}

static size_t count_rows(const struct table *t)
{
	return 1 + t->count / t->cols;
}

static size_t column_width(const struct table *t, size_t col)
{
	size_t width = 0;

	for (size_t row = 0; row < count_rows(t); row++) {
		size_t w = human_width(cell_text(t, row, col));

		width = w > width ? w : width;
	}
	return width;
}

/* ------------------------------------------------------------------ leaving columns out */

static size_t leave_out(struct table *t, const char *name)
{
	for (size_t i = 0; i + 1 < t->cols; i++) {
		if (t->left_out[i] || strcmp(header_text(t, i), name) != 0)
			continue;
		t->left_out[i] = true;
		return column_width(t, i) + 2;
	}
	return 0;
}

size_t table_fit(struct table *t, const char *const spare[], size_t least, size_t width,
		 size_t room)
{
	size_t last = column_width(t, t->cols - 1), all = last < room ? last : room, n;

	for (size_t i = 0; i + 1 < t->cols; i++)
		all += t->left_out[i] ? 0 : column_width(t, i) + 2;
	for (n = 0; (n < least || (width && all > width)) && spare[n]; n++)
		all -= leave_out(t, spare[n]);
	return n;
}

/* ------------------------------------------------------------------ printing */

struct layout {
	size_t widths[TABLE_COLS_MAX];
	size_t before; /* screen columns before the table's last column */
	size_t room;   /* width of the last column; 0: unlimited */
	bool cut;
};

static void lay_out(const struct table *t, size_t width, struct layout *ret)
{
	*ret = (struct layout){0};
	for (size_t i = 0; i < t->cols; i++) {
		ret->widths[i] = column_width(t, i);
		if (i + 1 < t->cols && !t->left_out[i])
			ret->before += ret->widths[i] + 2;
	}
	if (width)
		ret->room = width > ret->before + LAST_MIN ? width - ret->before : LAST_MIN;
}

static void print_spaces(FILE *out, size_t n)
{
	while (n--)
		putc_unlocked(' ', out);
}

static void print_cell(const struct table *t, FILE *out, size_t row, size_t col, size_t width)
{
	const char *text = cell_text(t, row, col);
	size_t w = human_width(text), pad = width > w ? width - w : 0;

	print_spaces(out, is_right_aligned(t, col) ? pad : 0);
	fputs(text, out);
	print_spaces(out, is_right_aligned(t, col) ? 2 : pad + 2);
}

/* Prints @text wrapped to the last column's width. Returns the number of lines. */
static size_t print_folded(FILE *out, const char *text, const struct layout *l)
{
	size_t lines = 1;

	for (;; lines++) {
		size_t n = human_fold(text, l->room);

		fwrite(text, 1, n, out);
		text += n + strspn(text + n, " ");
		if (!*text)
			return lines;
		putc('\n', out);
		print_spaces(out, l->before);
	}
}

static size_t print_row(const struct table *t, FILE *out, size_t row, const struct layout *l)
{
	size_t col = t->cols - 1, lines = 1;
	const char *last = cell_text(t, row, col);

	for (size_t i = 0; i + 1 < t->cols; i++)
		if (!t->left_out[i])
			print_cell(t, out, row, i, l->widths[i]);
	print_spaces(out, is_right_aligned(t, col) ? l->widths[col] - human_width(last) : 0);
	if (is_last_wrapped(t) && l->room)
		lines = print_folded(out, last, l);
	else
		fwrite(last, 1, row && l->cut && l->room ? human_cut(last, l->room) : strlen(last),
		       out);
	putc('\n', out);
	return lines;
}

int table_print(const struct table *t, FILE *out, size_t width)
{
	struct layout l;

	if (t->out_of_memory)
		return -ENOMEM;
	lay_out(t, width, &l);
	l.cut = true;
	for (size_t row = 0; row < count_rows(t); row++)
		print_row(t, out, row, &l);
	return 0;
}

int table_print_whole(const struct table *t, FILE *out, size_t width, size_t **ret_heights,
		      size_t *ret_rows)
{
	size_t *heights = calloc(count_rows(t), sizeof(*heights));
	struct layout l;

	if (t->out_of_memory || !heights) {
		free(heights);
		return -ENOMEM;
	}
	lay_out(t, width, &l);
	for (size_t row = 0; row < count_rows(t); row++)
		heights[row] = print_row(t, out, row, &l);
	*ret_heights = heights;
	*ret_rows = count_rows(t);
	return 0;
}
