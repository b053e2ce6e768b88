/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Text tables whose columns are as wide as their contents, for mosixctl's lists and screens. */
#ifndef MOSIX_CLI_BASE_TABLE_H
#define MOSIX_CLI_BASE_TABLE_H

#include <stddef.h>
#include <stdio.h>

#define TABLE_COLS_MAX 24

struct table;

/*
 * Creates a table, or returns NULL if out of memory. @columns is a NULL-terminated list of headers
 * and must outlive the table. A header that starts with '>' aligns its column to the right.
 * Overlong text in the last column is cut, or wrapped if that header starts with '\n'.
 */
struct table *table_new(const char *const columns[]);
void table_freep(struct table **t);
/* Fills the next cell, row by row, with sanitised text. */
void table_add(struct table *t, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/*
 * Hides columns until the last one gets @room characters, or as many as it needs, in lines of
 * @width (0: unlimited). @spare is a NULL-terminated list of the headers that may be hidden, in
 * that order. Returns how many it has hidden, at least @least. Pass the previous result as @least,
 * so that columns do not come and go between redraws.
 */
size_t table_fit(struct table *t, const char *const spare[], size_t least, size_t width,
		 size_t room);
/*
 * Prints the table; the last column ends at @width (0: unlimited). Returns 0, or -ENOMEM if
 * table_add() lost a cell.
 */
int table_print(const struct table *t, FILE *out, size_t width);
/*
 * Like table_print(), but cuts nothing, for a screen that can scroll. *ret_heights holds the number
 * of lines of each row, the headers first; the caller frees it.
 */
int table_print_whole(const struct table *t, FILE *out, size_t width, size_t **ret_heights,
		      size_t *ret_rows);

#endif
