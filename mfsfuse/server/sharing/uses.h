/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches /proc for the processes of the server's node that have a file open for writing. */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_USES_H
#define MOSIX_MFSFUSE_SERVER_SHARING_USES_H

#include <stdbool.h>

/* Both need the server's capabilities. They differ if the server is too busy to look. */
bool uses_has_local_writer(int fd);
bool uses_may_have_local_writer(int fd);
/* The same, as bits of enum mfs_use. */
unsigned int uses_find_local_writers(int fd);

#endif
