/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the clients and the processes of the server's node that have a file open. */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_USES_H
#define MOSIX_MFSFUSE_SERVER_SHARING_USES_H

#include "mfsfuse/server/session/served_file.h"
#include "mfsfuse/server/session/session.h"

/* Both need the server's capabilities. They differ if the server is too busy to look. */
bool uses_has_local_writer(int fd);
bool uses_may_have_local_writer(int fd);
/* The same, as bits of enum mfs_use. */
unsigned int uses_find_local_writers(int fd);

/* Adds to *@ret how anybody but @asker uses @f. Returns 0 or a negative errno. */
int uses_find(const struct session *asker, const struct served_file *f, bool only_writers,
	      uint64_t *ret);

#endif
