/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A grid of characters into which mosixctl's full-screen commands draw. screen.h shows a grid on
 * the terminal; tests inspect it directly.
 */
#ifndef MOSIX_CLI_CTL_SCREEN_GRID_H
#define MOSIX_CLI_CTL_SCREEN_GRID_H

#include <stddef.h>
#include <stdint.h>

#define GRID_ROWS_MAX 500
#define GRID_COLS_MAX 1000

enum grid_style {
	GRID_PLAIN,
	GRID_TITLE,
	GRID_DIM,
	GRID_GOOD,
	GRID_WARN,
	GRID_BAD,
	GRID_SECOND, /* the upper part of a stacked bar */
	GRID_SELECTED,
	GRID_STYLES,
};

struct grid_cell {
	uint32_t ch; /* Unicode, one column wide */
	uint8_t style;
};

struct grid {
	unsigned int rows, cols;
	bool utf8; /* false: only ASCII is drawn */
	struct grid_cell *cells;
};

/* Clears the grid and resizes it, up to the maximum size. Returns 0 or -ENOMEM. */
int grid_reset(struct grid *g, unsigned int rows, unsigned int cols);
void grid_done(struct grid *g);

static inline struct grid_cell *grid_at(struct grid *g, unsigned int row, unsigned int col)
{
	return row < g->rows && col < g->cols ? &g->cells[row * g->cols + col] : NULL;
}

/* Draws one character. Positions outside the grid are ignored. */
void grid_put(struct grid *g, unsigned int row, unsigned int col, uint32_t ch,
	      enum grid_style style);
/*
 * Draws @text, which may contain any bytes; a wide character becomes a '?' in each column.
 * Returns the next column.
 */
unsigned int grid_text(struct grid *g, unsigned int row, unsigned int col, enum grid_style style,
		       const char *text);
unsigned int grid_print(struct grid *g, unsigned int row, unsigned int col, enum grid_style style,
			const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/*
 * Draws @text word-wrapped from @row up to, but excluding, @end, and clears the rest of the rows
 * that it uses. Returns the next row.
 */
unsigned int grid_paragraph(struct grid *g, unsigned int row, unsigned int end,
			    enum grid_style style, const char *text);

struct table;
/* The visible part of a table. */
struct grid_scroll {
	size_t first; /* first visible line, not counting the header */
	size_t left;  /* first visible character of each line */
	int selected; /* highlighted row; -1 = none */

	/* State of grid_fit(): the number of dropped columns, and the grid's width at that time. */
	size_t dropped_columns;
	unsigned int cols;
};

/* Calls table_fit() with the grid's width. Dropped columns stay dropped until the width changes. */
void grid_fit(const struct grid *g, struct table *t, const char *const spare[], size_t room,
	      struct grid_scroll *s);

/*
 * Draws a table with its header from @row up to, but excluding, @end. Adjusts @s so that the
 * selected row is visible and no space is wasted. Returns 0 or -ENOMEM.
 */
int grid_table(struct grid *g, unsigned int row, unsigned int end, const struct table *t,
	       struct grid_scroll *s);

#endif
