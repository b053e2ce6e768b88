/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers questions about the open file behind one of this process's descriptors. */
#ifndef MOSIX_CLI_RUN_OPEN_FILE_H
#define MOSIX_CLI_RUN_OPEN_FILE_H

#include <stdbool.h>

/*
 * Returns true if @a and @b share one open file description, or one end of a pipe. Without kcmp(2),
 * the same socket is good enough; the same regular file is not: each description has its own
 * offset.
 */
bool open_file_is_same(int a, int b);
/* Returns true if another process has, or may have, the same open file. Looks at all processes. */
bool open_file_is_shared(int fd);
bool open_file_is_locked(int fd);
/*
 * Returns the path under which a job can open the same regular file in the same way, or NULL. The
 * caller frees it.
 */
char *open_file_path(int fd);

#endif
