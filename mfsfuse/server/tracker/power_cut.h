/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A power cut takes the last seconds of a write log, but perhaps not the changes of those seconds.
 * A restore judges the files that the job is known to write by their times. This module looks at
 * the others.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_POWER_CUT_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_POWER_CUT_H

#include "mfsfuse/server/tracker/local_files.h"
#include "mfsfuse/server/tracker/write_log.h"

/*
 * True if no name and no other file has changed in the directories of @log since it was saved.
 * Files that were made after @boot_nsec do not count. The job's closed files must have their data.
 *
 * The tracker saves a log soon after any change there. It does so at once if the job changes a
 * further directory, or removes an old file, because those changes may not show here.
 */
bool power_cut_has_hidden_nothing(const struct local_files *files, const struct write_log *log,
				  int64_t boot_nsec);

#endif
