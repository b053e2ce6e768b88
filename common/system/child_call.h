/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls a function in a child process, so that the caller survives if it crashes or hangs. */
#ifndef MOSIX_COMMON_SYSTEM_CHILD_CALL_H
#define MOSIX_COMMON_SYSTEM_CHILD_CALL_H

/*
 * Waits for @fn, which returns 0 or a negative errno, and returns that. The child is called @name,
 * and has only the caller's descriptors 0 to 2. Returns -ECHILD if a signal has ended the child, or
 * kills it and returns -ETIMEDOUT after @timeout_ms.
 */
int child_call(const char *name, int (*fn)(void *arg), void *arg, int timeout_ms);

#endif
