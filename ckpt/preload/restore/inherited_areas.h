/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The library's replacements for criu's calls use these functions of inherited_areas.c. */
#ifndef MOSIX_PRELOAD_INHERITED_AREAS_H
#define MOSIX_PRELOAD_INHERITED_AREAS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Waits for a message on @sk. Carries it out and returns true if it is a struct pool_request. */
bool inherited_areas_serve(int sk);

/* Call these around the creation of the job's process @pid. @result is what clone3 has returned. */
void inherited_areas_before_fork(pid_t pid);
void inherited_areas_after_fork(pid_t pid, long result);

/* Takes the arguments of mmap(). Returns what it must return, or NULL for an ordinary mapping. */
void *inherited_areas_map(void *place, size_t len, int prot, int flags, int fd, uint64_t offset);

#endif
