/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Output for people, shared by the commands in cli/: aligned tables, sizes and times in a fitting
 * unit, and untrusted text made safe for a terminal.
 */
#ifndef MOSIX_CLI_HUMAN_H
#define MOSIX_CLI_HUMAN_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define HUMAN_MAX 24
#define TABLE_COLS_MAX 20

struct human {
	char s[HUMAN_MAX];
};

/* These return the text by value, for printf(): human_bytes(n).s is "1.2 MiB" or "512 B". */
struct human human_bytes(uint64_t bytes);
/* Formats a duration: "740 us", "23 ms", "1.25 s", "2 min 5 s", "3 h 12 min", "4 d 2 h". */
struct human human_usec(uint64_t usec);
/* Formats @n / 1000: "17", "1.5", "0.25". */
struct human human_thousandths(uint64_t n);
/* Formats a count of @thing, here "job": "0 jobs", "1 job", "12 jobs". */
struct human human_count(uint64_t n, const char *thing);

/*
 * Returns a copy of @text with control characters and invalid UTF-8, which could drive a terminal,
 * replaced by '?'. Treats NULL as "". The caller frees the copy; it is NULL if out of memory.
 */
char *human_safe(const char *text);
/* Like human_safe(), but formats the text first. */
char *human_vsafe(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0)));
/* Returns the screen columns that a result of human_safe() takes, counting one per character. */
size_t human_width(const char *text);
/* Returns how many bytes of @text fit a line of @width characters, in whole words if one fits. */
size_t human_fold(const char *text, size_t width);

struct table;

/*
 * Creates a table, or returns NULL if out of memory. @columns is a NULL-terminated list of headers
 * and must outlive the table. A header that starts with '>' aligns its column to the right.
 * Overlong text in the last column is cut, or wrapped if that header starts with '\n'.
 */
struct table *table_new(const char *const columns[]);
struct table *table_free(struct table *t);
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
