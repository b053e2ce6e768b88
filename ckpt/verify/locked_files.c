/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the noted numbers with those at home, as far as those tell; see locked_files.h. */
#include "ckpt/verify/locked_files.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/files/open_files.h"
#include "ckpt/kept/plan.h"
#include "ckpt/movable/numbered_files.h"
#include "common/files/identity.h"

void locked_files_report(const struct named_files *job, const Kept__List *kept, bool may_renumber,
			 bool keeps_numbers)
{
	const struct open_files_job of = {.mounts = (Worker__Mount **)job->tree->mounts,
					  .mount_count = job->tree->mount_count};
	const Worker__FileNumbers *noted = job->extra->numbers;
	struct verify_report *report = job->report;
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host));
	for (size_t i = 0; noted && i < noted->n_locked; i++) {
		const Worker__NumberedFile *file = noted->locked[i];
		const bool was_here = strcmp(host, noted->host) == 0;
		struct stat st;

		if (kept_plan_remakes(kept, file->name))
			continue;
		if ((was_here || open_files_covers(&of, file->name)) &&
		    (stat(file->name, &st) < 0 || file_inode(st.st_ino) != file_inode(file->inode)))
			verify_report_add(
				report, "files", !may_renumber,
				"the locked file %.200s was removed or replaced: %s; move the "
				"original back; " RENUMBER_ADVICE,
				file->name, LOCKED_MISMATCH);
		else if (keeps_numbers && open_files_covers(&of, file->name))
			continue;
		else if (was_here && st.st_dev != file->device)
			verify_report_add(
				report, "files", !may_renumber,
				"the disk of the locked file %.200s has another number now: "
				"%s; " RENUMBER_ADVICE,
				file->name, LOCKED_MISMATCH);
		else
			verify_report_add(report, "node", false,
					  "the job has locked a part of %.200s; restore it on "
					  "%.64s, with --node, because %s; " RENUMBER_ADVICE,
					  file->name, noted->host, LOCKED_MISMATCH);
	}
}
