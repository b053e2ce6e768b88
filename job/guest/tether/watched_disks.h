/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells a process that uses inotify that a file in /mfs is local. Such a program, as tail -F, may
 * ask fstatfs() and give up a file on FUSE, although mosix-mfs delivers the events. Linux lets no
 * FUSE file system hide its type, so the tether answers that call.
 *
 * This runs in an inspector, after file_reader_become().
 */
#ifndef MOSIX_JOB_GUEST_TETHER_WATCHED_DISKS_H
#define MOSIX_JOB_GUEST_TETHER_WATCHED_DISKS_H

#include "job/guest/tether/judge.h"

/* Carries out the fstatfs() of such a process. Returns false if the kernel is to make the call. */
bool watched_disks_answer(const struct job_copy *c, const struct held_call *call);

#endif
