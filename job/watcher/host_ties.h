/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A child that spreads in turn is the *host* of its own children. It has stand-ins for what its
 * deputy keeps, and a further deputy cannot serve them all. These functions find the processes that
 * must stay for that. They return NULL, or a text as likeness_obstacle() does.
 */
#ifndef MOSIX_JOB_WATCHER_HOST_TIES_H
#define MOSIX_JOB_WATCHER_HOST_TIES_H

#include "job/container/stdio_ends.h"
#include "proto/mosix.pb-c.h"

/* Looks at the inputs of process @pid. Returns NULL if @spec is a root. */
const char *host_ties_of_program(pid_t pid, const Mosix__JobSpec *spec, const struct stdio *stdio);
/* Looks at a running process that is to leave with @top, whose @file_fds become streams. */
const char *host_ties_of_process(pid_t pid, pid_t top, const uint32_t *file_fds, size_t count);

#endif
