/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the page copies of mosix-mfs (cache/page_copies.h) across an upgrade. Without them the
 * new program would write mapped pages back whole, over the changes of other nodes.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SAVED_COPIES_H
#define MOSIX_MFSFUSE_CLIENT_SAVED_COPIES_H

/* Returns a memory file with all copies, or a negative errno. No request may be open. */
int saved_copies_write(void);
/* Restores the copies, after the inodes. Closes @fd. */
void saved_copies_read(int fd);

#endif
