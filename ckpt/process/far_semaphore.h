/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface of mosix-far.so, a library that lets a process of a family go on using its named
 * POSIX semaphores after it has left. The deputy keeps the real ones. In the process, each becomes
 * a read-only page with FAR_MARK, for which the library makes a call that the tether holds.
 */
#ifndef MOSIX_CKPT_PROCESS_FAR_SEMAPHORE_H
#define MOSIX_CKPT_PROCESS_FAR_SEMAPHORE_H

#include <stdatomic.h>
#include <stdint.h>
#include <sys/syscall.h>

#define FAR_LIBRARY MOSIX_LIBEXECDIR "/mosix-far.so"
#define FAR_SEMAPHORES_MAX 64
#define FAR_PAGE_BYTES 4096
#define FAR_MARK UINT64_C(0x5241465849534f4d) /* "MOSIXFAR" */
#define FAR_MARK_OFFSET 24                    /* in a sem_t, where the C library has nothing */

/* This lies in the library's data. */
struct far_state {
	uint64_t mark;
	atomic_uint inside; /* threads that use the real thing, and so keep the process at home */
	atomic_uint has_left;
};

/*
 * Linux has never had this call. It takes an enum far_op, an address or a descriptor, the most
 * milliseconds to wait, and the last four descriptors that the thread has written.
 */
#define FAR_CALL SYS_tuxcall
#define FAR_WAIT_MS 100 /* at most; the caller handles no signal meanwhile */
/* The kernel's ERESTARTSYS: the wait is over. With a signal, the kernel makes EINTR of it. */
#define FAR_AGAIN 512
#define FAR_FD_BITS 16 /* for each of those descriptors, plus one */
#define FAR_ALL_FDS UINT64_MAX

enum far_op {
	FAR_WAIT,
	FAR_POST,
	FAR_VALUE,
	FAR_POLL, /* for input. Returns the events, or fails with EBADF unless that is on demand. */
};

#endif
