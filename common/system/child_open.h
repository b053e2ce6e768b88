/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gets a descriptor from a child, for steps that cannot be undone, such as unshare(2). */
#ifndef MOSIX_COMMON_SYSTEM_CHILD_OPEN_H
#define MOSIX_COMMON_SYSTEM_CHILD_OPEN_H

/*
 * Calls @fn in a copy of the caller, and waits for it. @fn returns a descriptor or a negative
 * errno, and so does the call. Returns -ECHILD if a signal has ended the child.
 */
int child_open(int (*fn)(void *arg), void *arg);

#endif
