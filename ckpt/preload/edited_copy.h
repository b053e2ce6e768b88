/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives criu an edited copy of a text file in /proc. */
#ifndef MOSIX_CKPT_PRELOAD_EDITED_COPY_H
#define MOSIX_CKPT_PRELOAD_EDITED_COPY_H

#include <stdio.h>

/* Copies one line to @out, or what criu shall see of it. Returns false without memory. */
typedef bool line_editor(const char *line, FILE *out);

/* Closes @fd. Returns the descriptor of the copy, or a negative errno. */
int edited_copy(int fd, line_editor *edit);

#endif
