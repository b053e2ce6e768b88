/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps write logs on disk, and in /run the list of those that are being followed. Needs root. */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_LOG_STORE_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_LOG_STORE_H

#include "mfsfuse/server/tracker/write_log.h"

struct log_name {
	char s[32];
};

struct log_name log_store_name(uid_t uid, uint64_t first_start_usec);
/* Fills the zeroed @ret, unless the file is missing or damaged. */
void log_store_read(const struct log_name *name, struct write_log *ret);
/* Waits for the disk. On failure it removes the old file, which may lack a foreign write. */
bool log_store_write(const struct log_name *name, const struct packer *packed);
/* Removes the oldest write logs when all together take too much room. */
void log_store_prune(void);

/* Enters @job into the list, or without a @name removes it. */
void log_store_list(uint64_t job, const struct log_name *name);
void log_store_each_listed(void (*visit)(const struct log_name *name));

#endif
