/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the text of a file in /etc/pam.d into the copy that pam_rules.h describes. */
#ifndef MOSIX_DAEMON_ADMIT_PAM_TEXT_H
#define MOSIX_DAEMON_ADMIT_PAM_TEXT_H

#include <limits.h>
#include <stdio.h>

#define PAM_TEXT_FILES_MAX 32

struct pam_text {
	const char *dir; /* of the copies */
	bool skips_gaps; /* a continued line goes on after comments and empty lines */
	/*
	 * Gets pam_sss with its arguments, and returns true if its rule need not run. Without this
	 * function, PAM stops at that rule with PAM_INCOMPLETE.
	 */
	bool (*sssd_admits)(void *data, const char *module);
	void *data;
	/* The files that the caller must copy too. The copy of each has its index as its name. */
	char included[PAM_TEXT_FILES_MAX][PATH_MAX];
	size_t count;
};

/* Writes one line for each account rule. Changes @text. */
void pam_text_adapt(struct pam_text *c, char *text, FILE *out);

#endif
