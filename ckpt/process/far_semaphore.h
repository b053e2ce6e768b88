/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface of mosix-far.so, a library that lets a process of a family go on using its named
 * POSIX semaphores after it has left. The deputy keeps the real ones. In the process, each becomes
 * a read-only page with FAR_MARK, for which the library makes a call that the tether holds.
 *
 * Such a call names the semaphore by its key. That is its address if the process had it before a
 * split, and a number from 1 to FAR_SEMAPHORES_MAX if the deputy has opened it later.
 */
#ifndef MOSIX_CKPT_PROCESS_FAR_SEMAPHORE_H
#define MOSIX_CKPT_PROCESS_FAR_SEMAPHORE_H

#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>

#define FAR_LIBRARY_NAME "/mosix-far.so"
#define FAR_LIBRARY MOSIX_LIBEXECDIR FAR_LIBRARY_NAME
/* The library removes this variable too. It has the name of a process that was executed again. */
#define FAR_RESTARTED "MOSIX_FAR_RESTARTED="
#define FAR_FILE_PREFIX "/dev/shm/sem."  /* of the C library, for a name without its slash */
#define FAR_MEMFD_NAME "mosix-semaphore" /* of one that has no file (job/split/own_semaphore.h) */
/* How the random names begin that Python makes up. */
#define FAR_PYTHON_NAMES(prefix) prefix "mp-", prefix "loky-", prefix "joblib-"
#define FAR_SEMAPHORES_MAX 64
#define FAR_PAGE_BYTES 4096
#define FAR_MARK UINT64_C(0x5241465849534f4d) /* "MOSIXFAR" */
#define FAR_MARK_OFFSET 24                    /* in a sem_t, where the C library has nothing */

/* This lies in the library's data. */
struct far_state {
	uint64_t mark;
	atomic_uint inside; /* threads that use the real thing, and so keep the process at home */
	atomic_uint has_left;
	atomic_uint posts; /* of named semaphores, since the fork */
};

/*
 * Linux has never had this call. It takes an enum far_op, a key or a descriptor, the most
 * milliseconds to wait, and the last four descriptors that the thread has written.
 */
#define FAR_CALL SYS_tuxcall
#define FAR_WAIT_MS 100 /* at most; the caller handles no signal meanwhile */
/* The kernel's ERESTARTSYS: the wait is over. With a signal, the kernel makes EINTR of it. */
#define FAR_AGAIN 512
#define FAR_FD_BITS 16 /* for each of those descriptors, plus one */
#define FAR_ALL_FDS UINT64_MAX
#define FAR_NAME_BYTES 24 /* with the NUL, without the slash; enough for the names of Python */

enum far_op {
	FAR_WAIT,
	FAR_POST,
	FAR_VALUE,
	FAR_POLL, /* for input. Returns the events, or fails with EBADF unless that is on demand. */
	FAR_OPEN, /* takes the name of an existing semaphore in three words, and returns a key */
};

/* True for an entry of the environment that loads the library. */
static inline bool far_is_preload(const char *variable)
{
	return strncmp(variable, "LD_PRELOAD=", strlen("LD_PRELOAD=")) == 0 &&
	       strstr(variable, FAR_LIBRARY_NAME);
}

#endif
