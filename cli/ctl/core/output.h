/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints mosixctl's tables and JSON. */
#ifndef MOSIX_CLI_CTL_CORE_OUTPUT_H
#define MOSIX_CLI_CTL_CORE_OUTPUT_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

struct table;

/* Returns the width of the terminal, or 0 if standard output is not a terminal. */
size_t ctl_width(void);
/* Prints @t in the terminal's width; NULL is reported as out of memory. Returns the exit status. */
int ctl_table_print(const struct table *t);

/* Returns @text as a JSON string, with invalid UTF-8 replaced. */
json_t *ctl_json_str(const char *text);
json_t *ctl_json_jobs(const uint64_t *jobs, size_t count);
void ctl_json_put_uint(json_t *o, const char *key, uint64_t value);
/* Formats and frees @o. The caller frees the text, which is NULL if out of memory. */
char *ctl_json_text(json_t *o);
/* Prints and frees @o; NULL is reported as out of memory. Returns the exit status. */
int ctl_json_print(json_t *o);

#endif
