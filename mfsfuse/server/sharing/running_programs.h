/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Linux lets nobody write to a program that runs. mosix-mfsd does the same for the programs that
 * its clients run: it asks them before anybody opens such a file for writing.
 *
 * Root's files are left out, because the machine must not depend on the server's gates. On a
 * network file system only other clients are refused, for the reason in lone_mappers.h.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_RUNNING_PROGRAMS_H
#define MOSIX_MFSFUSE_SERVER_SHARING_RUNNING_PROGRAMS_H

#include "mfsfuse/server/session/session.h"

/* Stands for a client that has a file open, or may open it without the server. */
struct program_use;

void running_programs_start(void);
/* Returns NULL if @fd is no program that needs a guard. Needs the server's capabilities. */
struct program_use *program_use_new(const struct session *s, const struct mfs_fh *node, int fd,
				    bool is_remote);
/* @fd must still be open: a user could take a lease on a file that is not, and so stall the gate.
 */
void program_use_free(struct program_use *u, int fd);
/* True if a client other than @asker, which may be NULL, runs the file. May take two seconds. */
bool program_is_running(const struct session *asker, int fd);

#endif
