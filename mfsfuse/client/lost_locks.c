/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the notice about a lost lock; see lost_locks.h. */
#include "mfsfuse/client/lost_locks.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs_notices.h"

void lost_locks_report(uint64_t job, struct inode *i)
{
	char name[MFS_NAME_MAX + 1] = "a file", text[MFS_NOTICE_MAX];
	char path[sizeof(MFS_NOTICES_DIR) + JOBID_TEXT_MAX];
	struct inode *dir = inode_place(i, name);

	if (dir)
		inode_put(dir);
	log_warn("Node %u has lost a lock on %s", i->peer->number, name);
	if (!job)
		return;
	snprintf(path, sizeof(path), MFS_NOTICES_DIR "/%s", jobid_str(job).s);
	snprintf(text, sizeof(text),
		 "the job's lock on %.255s was lost by the file server of node %u, so another "
		 "program may have taken it; check the data that the job's locks protect",
		 name, i->peer->number);
	(void)mkdir(MFS_NOTICES_DIR, 0700);
	if (symlink(text, path) < 0 && errno != EEXIST)
		log_warn("Cannot create %s: %s", path, strerror(errno));
}
