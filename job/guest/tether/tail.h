/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps GNU tail -F going away from home. tail chooses inotify at its start if its files are local.
 * After each rotation it calls fstatfs(), and gives up a file on FUSE, although mosix-mfs delivers
 * the events. Linux lets no FUSE file system hide its type, so the tether answers that call.
 *
 * This runs in an inspector, after file_reader_become().
 */
#ifndef MOSIX_JOB_GUEST_TETHER_TAIL_H
#define MOSIX_JOB_GUEST_TETHER_TAIL_H

#include "job/guest/tether/judge.h"

/* Carries out the fstatfs() of such a tail. Returns false if the kernel is to make the call. */
bool tail_answer_statfs(const struct job_copy *c, const struct held_call *call);

#endif
