/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface between mosix-watcher and the mosix-deputy that it puts in a program's place.
 *
 * The deputy gets the program's arguments as the kernel has passed them, so with the interpreter of
 * a script in front. Its environment begins with "DEPUTY_CALL_NAME=FD RIVALS SCRIPT WORKER" and a
 * DEPUTY_CALL_PATH with what was executed: FD is a descriptor of the executable, RIVALS is for
 * JobStart, and the last two are 1 or 0. The program's environment follows. A variable that begins
 * with "LD_" must not act on the deputy, so it comes as DEPUTY_CALL_ESCAPE and then itself without
 * the "L".
 */
#ifndef MOSIX_JOB_WATCHER_DEPUTY_CALL_H
#define MOSIX_JOB_WATCHER_DEPUTY_CALL_H

#include <signal.h>
#include <stdint.h>

#define DEPUTY_PATH MOSIX_LIBEXECDIR "/mosix-deputy"
#define DEPUTY_CALL_NAME "MOSIX_EXEC"
#define DEPUTY_CALL_PATH "MOSIX_PATH="
#define DEPUTY_CALL_ESCAPE "MOSIX_ESCAPE=L"

/*
 * After a split, the deputy has only this variable, all descriptors of the process, and all signals
 * blocked. The socket gives it a memfd with the JobSpec, and then an O_PATH for each semaphore.
 */
#define DEPUTY_CALL_SPLIT "MOSIX_SPLIT"
#define SPLIT_SOCKET "/run/mosix/split.sock"
/*
 * A descendant of that process becomes a proxy (cli/run/family/proxy.h). It has this variable
 * instead, with the PID of the deputy. A kill() with this bit in its PID, and the deputy as a third
 * argument, reaches the process that has left.
 */
#define DEPUTY_CALL_PROXY "MOSIX_PROXY"
#define PROXY_PID_BIT (1u << 30)

/*
 * The root's tether sends this in place of SIGKILL (job/guest/tether/kills.h), with one of the two
 * values. A deputy has a handler for it from the moment at which it knows it.
 */
#define DEPUTY_KILL_SIGNAL 63
#define DEPUTY_KILL_PROCESS 0x6d6b6c70
#define DEPUTY_KILL_GROUP 0x6d6b6c67
/* The value of a SIGCONT that follows it, and is not meant for the job. */
#define DEPUTY_STAY_AWAKE 0x6d6b6c61
/* Ends a thread of cli/run/deputy/hold_thread.h. It is glibc's own, so no deputy passes it on. */
#define DEPUTY_END_THREAD_SIGNAL 32

static inline bool deputy_call_is_kill(int sig, int code, int value)
{
	return sig == DEPUTY_KILL_SIGNAL && code == SI_QUEUE &&
	       (value == DEPUTY_KILL_PROCESS || value == DEPUTY_KILL_GROUP);
}

/* Before this version, a process that waits to open its program cannot be traced. */
#define WATCHER_KERNEL_MAJOR 6
#define WATCHER_KERNEL_MINOR 8

/* The deputy sends one such datagram to this socket in the job. */
#define WATCHER_SOCKET "/run/mosix/watcher.sock"

enum deputy_outcome {
	DEPUTY_STAYS,  /* home is the best node */
	DEPUTY_ENDED,  /* the program has run as a child job */
	DEPUTY_PULLED, /* likewise, but it has needed home */
};

struct deputy_report {
	uint64_t outcome;
	uint64_t cpu_usec, stream_bytes;
};

#endif
