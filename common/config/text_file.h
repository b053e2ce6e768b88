/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads hand-edited text files, such as the configuration, in whatever form an editor saved them:
 * UTF-8, with or without a byte-order mark, with any kind of line end and blank.
 */
#ifndef MOSIX_COMMON_CONFIG_TEXT_FILE_H
#define MOSIX_COMMON_CONFIG_TEXT_FILE_H

#include <stddef.h>

#include "common/err.h"

/*
 * Reads a file of up to @max bytes into *@ret, which the caller frees. The text has no byte-order
 * mark, its lines end in '\n', and tabs and no-break spaces have become spaces. Returns 0, or
 * -EFBIG, -EINVAL (not a text file) or the error of open(), with a message that names the file.
 */
int text_read(const char *path, size_t max, char **ret, struct err *e);
/*
 * Returns the length of the UTF-8 byte-order mark at the start of @data: 3, or 0 if there is none.
 */
size_t text_bom_len(const char *data, size_t len);
/* Strips spaces from both ends, in place. */
char *text_trim(char *line);

#endif
