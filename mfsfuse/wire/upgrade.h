/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets mosix-mfs and mosix-mfsd execute the installed version of their program when the daemon asks
 * for it. The process stays the same, so its descriptors and their locks do too.
 *
 * Only a program with the same MOSIX_PROTOCOL may succeed. So that number also covers the state
 * that both programs leave for their successors.
 *
 * The main thread must call execve(). If another did, the main thread would be a zombie for a
 * moment, which the daemon takes for the death of the process.
 */
#ifndef MOSIX_MFSFUSE_WIRE_UPGRADE_H
#define MOSIX_MFSFUSE_WIRE_UPGRADE_H

#include "common/err.h"

/* Executes the installed program. Returns only if that is not possible now, with the reason. */
typedef int upgrade_fn(struct err *e);

/* Has the main thread try an upgrade. Returns only if that fails, with the reason. */
void upgrade_request(struct err *e);
/* For the main thread: waits up to @ms for a request, and answers it with @fn. */
void upgrade_wait(int ms, upgrade_fn *fn);
/* Executes the installed program with the arguments up to the first NULL. Returns -errno. */
int upgrade_execute(const char *first, const char *second, const char *third, struct err *e);

#endif
