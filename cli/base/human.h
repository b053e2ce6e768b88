/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Output for people, shared by the commands in cli/: sizes and times in a fitting unit, and
 * untrusted text made safe for a terminal.
 */
#ifndef MOSIX_CLI_BASE_HUMAN_H
#define MOSIX_CLI_BASE_HUMAN_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define HUMAN_MAX 48

struct human {
	char s[HUMAN_MAX];
};

/* These return the text by value, for printf(): human_bytes(n).s is "1.2 MiB" or "512 B". */
struct human human_bytes(uint64_t bytes);
/* Formats a duration: "740 us", "23 ms", "1.25 s", "2 min 5 s", "3 h 12 min", "4 d 2 h". */
struct human human_usec(uint64_t usec);
/* Formats seconds since the epoch as local time: "2026-12-20 17:05". */
struct human human_date(uint64_t seconds);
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
/* Returns the screen columns that a result of human_safe() takes. */
size_t human_width(const char *text);
/* Returns how many bytes of @text fit into @width columns. */
size_t human_cut(const char *text, size_t width);
/* The same in whole words, if one fits. A character that is wider than the line gets its own. */
size_t human_fold(const char *text, size_t width);

#endif
