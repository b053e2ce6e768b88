/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers questions about the open file behind one of this process's descriptors. */
#ifndef MOSIX_CLI_RUN_USER_OPEN_FILE_H
#define MOSIX_CLI_RUN_USER_OPEN_FILE_H

#include <stdint.h>

/*
 * Returns true if @a and @b share one open file description, or one end of a pipe. Without kcmp(2),
 * the same socket is good enough; the same regular file is not: each description has its own
 * offset.
 */
bool open_file_is_same(int a, int b);
/* True if both append to one file, as after ">>log 2>>log". */
bool open_file_appends_alike(int a, int b);

/* The other processes that have, or may have, the same open file, or read the same pipe. */
enum file_sharers {
	SHARERS_NONE,
	SHARERS_WAITING, /* only our callers, which do nothing until we end */
	SHARERS_ACTIVE,
};

/* Looks at all processes. */
enum file_sharers open_file_sharers(int fd);
/* True if another process can take input from the pipe @fd. Looks at all processes. */
bool open_file_has_other_reader(int fd);
/* True if another process may take input from the pipe or file @fd while we run. */
bool open_file_has_rival(int fd);
bool open_file_is_locked(int fd);
/*
 * Returns the path under which a job can open the same regular file in the same way, or NULL. The
 * caller frees it.
 */
char *open_file_path(int fd);
/* Returns the number by which the job recognises that file (common/files/identity.h), or 0. */
uint64_t open_file_number(int fd);

#endif
