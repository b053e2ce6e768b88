/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps files reachable that are replaced faster than a client can look them up and open them.
 *
 * A client's open() or stat() takes two requests: a lookup, and one with the handle. If the file is
 * replaced in between, the second fails with ESTALE, and the client's kernel tries once more. That
 * attempt must not fail. So after an ESTALE the server keeps a descriptor of each fresh file that
 * the session looks up, for a few seconds.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_FLEETING_FILES_H
#define MOSIX_MFSFUSE_SERVER_SESSION_FLEETING_FILES_H

#include "mfsfuse/server/session/session.h"
#include "mfsfuse/wire/wire.h"

/* Notes that a request of @s has failed with ESTALE. */
void fleeting_note_stale(struct session *s);
/* Returns true if a request of @s may now be the kernel's second attempt. */
bool fleeting_may_be_retry(const struct session *s);
/* Keeps the file @fd, which @s has just looked up, if that may be such a second attempt. */
void fleeting_keep(struct session *s, int fd, const struct mfs_attr *a);
/* Returns a new O_PATH descriptor of a kept file, or -ESTALE. */
int fleeting_open(const struct mfs_fh *fh);
/* Closes the files that have been kept long enough. Call it every few seconds. */
void fleeting_expire(void);

#endif
