/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and sets, from outside, how far a job's pid namespace has counted. */
#ifndef MOSIX_CKPT_PROCESS_PID_CURSOR_H
#define MOSIX_CKPT_PROCESS_PID_CURSOR_H

#include <stdint.h>
#include <sys/types.h>

/*
 * Forks a child into the pid namespace of @init and returns its pid there, which shows how far the
 * numbering has come. If @value is not 0, the child sets the namespace's last pid to it.
 */
int pid_cursor_probe(pid_t init, uint32_t value, uint32_t *ret_pid);
/* Returns the pid that the job's next process would get, without using it up. */
int pid_cursor_peek(pid_t init, uint32_t *ret_pid);

#endif
