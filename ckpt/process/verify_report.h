/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects a VerifyResult of bounded size, in mosixd and in mosix-verify. */
#ifndef MOSIX_CKPT_PROCESS_VERIFY_REPORT_H
#define MOSIX_CKPT_PROCESS_VERIFY_REPORT_H

#include "ckpt/process/findings.h"
#include "proto/mosix.pb-c.h"

struct verify_report {
	struct findings findings; /* adds to this report, under the check "files" */
	Mosix__VerifyResult *result;
	unsigned int counts[2]; /* [notes, obstacles] */
	size_t list_bytes;
	bool has_failed; /* memory has run out */
};

/* Returns 0 or -ENOMEM. The caller frees ret->result with msg_free(). */
int verify_report_init(struct verify_report *ret);
/* Adds a finding, unless the report has it already. @check is one word. */
void verify_report_add(struct verify_report *r, const char *check, bool is_obstacle,
		       const char *fmt, ...) __attribute__((format(printf, 4, 5)));
void verify_report_process(struct verify_report *r, const char *name);
/* Adds a copy of @file, or merges it with the entry of that name. */
void verify_report_file(struct verify_report *r, const Mosix__SavedFile *file);

#endif
