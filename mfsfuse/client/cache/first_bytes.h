/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The reply to an OPEN can carry the contents of a small file, from which mosix-mfs answers the
 * reads that follow at once. The contents are as valid as pages that the kernel would have read at
 * that moment.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_FIRST_BYTES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_FIRST_BYTES_H

#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/open_files.h"

/* Requests the contents in an OPEN, unless the kernel may already cache the file's pages. */
void first_bytes_ask(struct call *c);
/* Stores @rest, the part of the reply that follows the attributes @a. */
void first_bytes_take(struct file *f, const struct mfs_attr *a, const struct unpacker *rest);
/* Serves an unsent READ through @answer. Returns false if the server must be asked. */
bool first_bytes_read(const struct call *c,
		      void (*answer)(const struct call *c, const uint8_t *data, size_t len));
void first_bytes_free(struct file *f);

#endif
