/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the pipes, sockets and terminal from which a job's threads expect input. */
#ifndef MOSIX_JOB_GUEST_TETHER_AWAITED_INPUT_H
#define MOSIX_JOB_GUEST_TETHER_AWAITED_INPUT_H

#include <stddef.h>
#include <stdint.h>

#include "common/system/held_call.h"

#define AWAITED_SEARCH (-1) /* asks the judge for awaited_input_search(), in place of a call */
#define AWAITED_MAX 64
#define AWAITED_NAME_MAX 28

struct awaited_input {
	size_t count;
	struct awaited {
		char name[AWAITED_NAME_MAX]; /* as /proc shows it: "pipe:[7]", "/dev/pts/0" */
		enum {
			AWAITED_READ, /* by a read of @length bytes from @fd */
			AWAITED_POLL,
			AWAITED_OTHER,
		} how;
		uint32_t fd;
		uint64_t length;
	} list[AWAITED_MAX];
};

/* True for the calls that awaited_input_add() knows. */
bool awaited_input_is_call(int number);
/* Adds what @call waits for. For all calls but read() that may block on the job's memory. */
void awaited_input_add(struct awaited_input *a, const struct held_call *call);
/* Adds what the threads in @cgroup are reading. Call it in an inspector. */
void awaited_input_search(struct awaited_input *a, const char *cgroup);

#endif
