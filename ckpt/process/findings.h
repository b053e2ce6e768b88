/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes what the dry run of a restore finds, for mosixctl checkpoint --verify. */
#ifndef MOSIX_CKPT_PROCESS_FINDINGS_H
#define MOSIX_CKPT_PROCESS_FINDINGS_H

struct findings {
	/*
	 * An obstacle makes the restore fail; anything else is a change or a warning. @text has the
	 * form "PROBLEM; REMEDY", and is borrowed.
	 */
	void (*add)(struct findings *f, bool is_obstacle, const char *text);
};

#endif
