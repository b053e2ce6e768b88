/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A client writes back only the bytes that its programs have changed through a mapping, because
 * others may have written the rest of a page. That is slow, so mosix-mfsd tells a client when it is
 * the only writer of a file. Any other writer then waits in its open(2) until that client has
 * written its whole pages back (MFS_ASK_SHARE).
 *
 * On a network file system only other clients wait. A gate would open the file as root, and refuse
 * every local open if that fails.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_LONE_MAPPERS_H
#define MOSIX_MFSFUSE_SERVER_SHARING_LONE_MAPPERS_H

#include "mfsfuse/server/session/served_file.h"
#include "mfsfuse/server/session/session.h"

void lone_mappers_start(void);
/* Returns true if the client of @f is its only writer, and will be asked before that changes. */
bool lone_mapper_begin(const struct served_file *f);
/* Makes room for a new writer of @fd. @s is its session, or NULL for a local process. */
void lone_mapper_end(const struct session *s, int fd);
/* Call it when no client may map @fd any more. */
void lone_mappers_release(int fd);

#endif
