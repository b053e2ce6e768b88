/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A system call in which a thread waits. */
#ifndef MOSIX_COMMON_SYSTEM_HELD_CALL_H
#define MOSIX_COMMON_SYSTEM_HELD_CALL_H

#include <stdint.h>
#include <sys/types.h>

struct held_call {
	pid_t tid;
	int number; /* of the system call */
	uint64_t args[6];
};

/* Gets the call in which thread @tid sleeps. Returns false if there is none. */
bool held_call_of(pid_t tid, struct held_call *ret);
/* Copies the caller's memory, as far as it is readable. Returns true if all was. May block. */
bool held_call_read(const struct held_call *call, uint64_t address, void *ret, size_t len);
/*
 * Opens the caller's memory, or returns -1. The caller may have died, so only its PID
 * @namespace says whose memory that is.
 */
int held_call_open_memory(const struct held_call *call, ino_t namespace);

struct held_fd_name {
	char s[32];
};

/* Returns the start of the name that /proc has for one of its descriptors, or "". */
struct held_fd_name held_call_fd_name(const struct held_call *call, uint64_t fd);
/* Returns the protocol of its first argument, such as "TCPv6" or "UNIX-STREAM"; or "". */
struct held_fd_name held_call_protocol(const struct held_call *call);
/* True if its first argument is a descriptor with O_NONBLOCK. */
bool held_call_is_nonblocking(const struct held_call *call);

#endif
