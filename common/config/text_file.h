/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Text files that people write, as their editors save them: with or without byte-order mark, in
 * UTF-8 or UTF-16, with any kind of line end and blank.
 */
#ifndef MOSIX_COMMON_CONFIG_TEXT_FILE_H
#define MOSIX_COMMON_CONFIG_TEXT_FILE_H

#include "common/err.h"
#include <stdbool.h>
#include <stddef.h>

/* Reads a file of up to @max bytes. *ret (free() it) has no byte-order mark, lines that end in
 * '\n', and spaces for tabs and no-break spaces. -EFBIG, -EINVAL (not a text) or what open() says,
 * with a sentence that names the file. */
int text_read(const char *path, size_t max, char **ret, struct err *e);
/* Does the file begin with the byte-order mark of UTF-16? */
bool text_is_utf16(const char *data, size_t len);
/* How many bytes a byte-order mark in UTF-8 takes at the start of @data: 3 or 0. */
size_t text_mark_len(const char *data, size_t len);
/* Cuts off blanks at both ends, in place. */
char *text_trim(char *line);

#endif
