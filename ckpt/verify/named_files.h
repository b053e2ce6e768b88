/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The files that criu would open by name. A real restore leaves their checks to criu, and compares
 * them once the job has them open (ckpt/files/open_files.h); here there is no job.
 */
#ifndef MOSIX_CKPT_VERIFY_NAMED_FILES_H
#define MOSIX_CKPT_VERIFY_NAMED_FILES_H

#include "ckpt/kept/list.h"
#include "ckpt/process/job_tree.h"
#include "ckpt/process/verify_report.h"

struct named_files {
	int images;
	Worker__Extra *extra;
	const struct job_tree *tree;
	const Kept__List *kept; /* or NULL */
	bool keeps_output;
	struct verify_report *report;
};

/* Both return 0 or a negative errno. The first adds the files to the report's list. */
int named_files_list(const struct named_files *job);
/* Reports the obstacles. Call it as the job's user, after kept_plan(). It edits the images. */
int named_files_check(const struct named_files *job);

#endif
