/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recalls the pages of a file that a client has open for reading, when somebody writes that file.
 * The client's kernel checks a file's times before a read(), but not for a mapping or sendfile().
 *
 * This is no grant, so it hinders no writer and outlasts its recalls. Only a READ makes another
 * recall due. A client that writes the file itself gets none, or each write would cost it all
 * pages.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_READ_PAGES_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_READ_PAGES_H

#include "mfsfuse/server/session/session.h"

/* Stands for all open files of one session and inode. The functions ignore NULL. */
struct page_reader;

/* Returns NULL if @fd reports no changes. Raises the caller's credentials. */
struct page_reader *read_pages_begin(struct session *s, const struct mfs_fh *node, int fd);
/* Call it before you read for the client. */
void read_pages_note(struct page_reader *r);
/* True while the client loses its pages again and again. A mapping is then very slow there. */
bool read_pages_are_restless(const struct page_reader *r);
void read_pages_end(struct page_reader *r, int fd);

#endif
