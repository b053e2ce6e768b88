/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The contents of a small file come with the reply to its OPEN, and answer the reads that follow at
 * once. They are as right as pages that the kernel had read at that moment.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_FIRST_BYTES_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_FIRST_BYTES_H

#include "mfsfuse/client/client.h"

/* Asks for them in an OPEN, unless the kernel may have the file's pages. */
void first_ask(struct call *c);
/* Keeps what is left of the reply behind the attributes @a. */
void first_take(struct file *f, const struct mfs_attr *a, const struct mfs_in *rest);
/* Calls @answer for a READ that is not sent yet. False: the server must be asked. */
bool first_read(const struct call *c,
		void (*answer)(const struct call *c, const uint8_t *data, size_t len));
void first_free(struct file *f);

#endif
