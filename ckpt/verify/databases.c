/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the noted numbers with those at home, as far as those tell; see databases.h. */
#include "ckpt/verify/databases.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/files/open_files.h"
#include "ckpt/movable/databases.h"
#include "common/files/identity.h"

void databases_report(const struct named_files *job, bool may_renumber, bool keeps_numbers)
{
	const struct open_files_job of = {.mounts = (Worker__Mount **)job->tree->mounts,
					  .mount_count = job->tree->mount_count};
	const Worker__FileNumbers *noted = job->extra->numbers;
	struct verify_report *report = job->report;
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host));
	for (size_t i = 0; noted && i < noted->n_databases; i++) {
		const Worker__NumberedFile *db = noted->databases[i];
		const bool was_here = strcmp(host, noted->host) == 0;
		struct stat st;

		if ((was_here || open_files_covers(&of, db->name)) &&
		    (stat(db->name, &st) < 0 || file_inode(st.st_ino) != file_inode(db->inode)))
			verify_report_add(
				report, "files", !may_renumber,
				"the database %.200s was removed or replaced: %s; move the "
				"original back; " RENUMBER_ADVICE,
				db->name, DATABASE_MISMATCH);
		else if (keeps_numbers && open_files_covers(&of, db->name))
			continue;
		else if (was_here && st.st_dev != db->device)
			verify_report_add(report, "files", !may_renumber,
					  "the disk of the database %.200s has another number now: "
					  "%s; " RENUMBER_ADVICE,
					  db->name, DATABASE_MISMATCH);
		else
			verify_report_add(
				report, "node", false,
				"the job has the SQLite database %.200s open; restore it on "
				"%.64s, with --node, because %s; " RENUMBER_ADVICE,
				db->name, noted->host, DATABASE_MISMATCH);
	}
}
