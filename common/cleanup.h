/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Releases a function's resources when their variable goes out of scope, as in `_cleanup_fd_ int fd
 * = -1;`. steal_fd() and steal_ptr() pass the ownership on instead.
 */
#ifndef MOSIX_COMMON_CLEANUP_H
#define MOSIX_COMMON_CLEANUP_H

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#define _cleanup_(f) __attribute__((cleanup(f)))
#define _cleanup_free_ _cleanup_(freep)
#define _cleanup_fd_ _cleanup_(fd_closep)
#define _cleanup_file_ _cleanup_(file_closep)
#define _cleanup_dir_ _cleanup_(dir_closep)

static inline void freep(void *p)
{
	free(*(void **)p);
}

static inline void file_closep(FILE **p)
{
	if (*p)
		fclose(*p);
}

static inline void dir_closep(DIR **p)
{
	if (*p)
		closedir(*p);
}

/* Returns the descriptor and resets the variable, so that its cleanup does nothing. */
static inline int steal_fd(int *fd)
{
	int v = *fd;

	*fd = -1;
	return v;
}

#define steal_ptr(p)                   \
	__extension__({                \
		typeof(p) *_pp = &(p); \
		typeof(p) _v = *_pp;   \
		*_pp = NULL;           \
		_v;                    \
	})

#endif
