/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A system call in which a thread waits. */
#ifndef MOSIX_COMMON_SYSTEM_HELD_CALL_H
#define MOSIX_COMMON_SYSTEM_HELD_CALL_H

#include <stdbool.h>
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

#endif
