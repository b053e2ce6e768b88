/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Declares the functions and state that the files of mosix-init share. */
#ifndef MOSIX_JOB_INIT_INIT_PRIV_H
#define MOSIX_JOB_INIT_INIT_PRIV_H

#include <signal.h>

#include "job/init/init.h"

/* The placeholder queues this signal for process 1, with a wait status of the program as value. */
#define STATUS_SIGNAL (SIGRTMAX - 1)

/* start.c */

/* init_fail() writes to this descriptor. It is INIT_ERROR_FD until the job needs that number. */
extern int init_error_fd;

[[noreturn]] void init_fail(enum init_stage stage, uint32_t detail, int error);
/* Takes the user and the groups of the job, for good. */
void init_become_user(const struct init_spec *s);

struct started {
	pid_t program;
	pid_t parent; /* the placeholder, or 0 */
	bool wait_all;
	bool automatic;
	bool other_pid; /* see struct init_end */
};

/* Starts the program, and lets go of all that was needed for that. Exits if it fails. */
struct started init_start(void);
/* Returns the PID that the job has used last, or 0. */
uint64_t init_last_pid(void);

/* descriptors.c */

/* True if @fd is the regular file with that number (common/files/identity.h). */
bool descriptor_is_file(int fd, uint64_t number);
/* Gives the caller the job's descriptors, for the program to inherit. Exits if it fails. */
void descriptors_install(const struct init_spec *s);
/* Closes them, except for the files whose offsets the deputy wants to know. */
void descriptors_release(void);
void descriptors_report(struct init_end *end);

#endif
