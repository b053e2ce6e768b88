/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Divides the server's descriptors among the users. A user may have as many files open as are still
 * free, so some are always left for the next user. An owner of record locks counts as a file.
 * Any thread may call these functions.
 */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_FILE_SHARES_H
#define MOSIX_MFSFUSE_SERVER_BASE_FILE_SHARES_H

#include <stdint.h>

/*
 * Returns 0 if @uid may open another file, or -ENFILE. A file that @is_open at the client already
 * gets more room, because no program would learn of that refusal in time.
 */
int file_shares_check(uint32_t uid, bool is_open);
/* Count a file of @uid in and out. The first returns false if memory is short. */
bool file_shares_take(uint32_t uid);
void file_shares_return(uint32_t uid);

#endif
