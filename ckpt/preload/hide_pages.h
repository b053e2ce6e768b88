/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions of hide_pages.c that do not replace one of the C library. */
#ifndef MOSIX_CKPT_PRELOAD_HIDE_PAGES_H
#define MOSIX_CKPT_PRELOAD_HIDE_PAGES_H

#include <sys/types.h>

/* Reads the list of hidden pages now, if there is one. Only root can open it. */
void hide_pages_load(void);
/*
 * Keeps criu from writing into a process whose memory the worker may still be reading: waits for
 * the list, and returns false if it was not completed.
 */
bool hide_pages_may_write(pid_t pid);

#endif
