/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes over the open files, locks and unsent changes that an earlier mosix-mfs has left. */
#ifndef MOSIX_MFSFUSE_CLIENT_RESTORE_H
#define MOSIX_MFSFUSE_CLIENT_RESTORE_H

/* Call it after restoring the inodes. Returns 0 or a negative errno. */
int files_restore(void);

#endif
