/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A fanotify event does not name its system call, so the gates (gate.h) read that from /proc. */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_GATE_CALL_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_GATE_CALL_H

#include <sys/types.h>

struct gate_call {
	long number; /* -1: unknown */
	unsigned long args[5];
};

struct gate_call gate_call_read(pid_t tid);
/* True for criu, which opens and maps the files of a job whose frozen copy still has them open. */
bool gate_call_is_restore(pid_t tid);
/* True for a process of MOSIX, and for any that takes such a name. */
bool gate_call_is_helper(pid_t tid);

enum gate_access { GATE_READS, GATE_WRITES, GATE_UNKNOWN };

/* Tells how @tid opens its file. @fd is that of its event. */
enum gate_access gate_call_access(pid_t tid, int fd);

#endif
