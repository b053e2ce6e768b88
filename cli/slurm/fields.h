/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fields of a job that squeue, sacct and scontrol print, and the formats of Slurm's tables. */
#ifndef MOSIX_CLI_SLURM_FIELDS_H
#define MOSIX_CLI_SLURM_FIELDS_H

#include "cli/slurm/job_list.h"

struct field {
	const char *name;   /* in sacct */
	const char *header; /* in squeue */
	int width;          /* in sacct; a negative one aligns left */
	char letter;        /* in squeue; an unprintable one: squeue lacks it */
};

/* These return NULL if there is no such field. A name may be abbreviated, and in any case. */
const struct field *field_by_name(const char *name);
const struct field *field_by_letter(char letter);
/* The text is valid until the next call. sacct writes times and nodes in its own way. */
const char *field_text(const struct field *f, const struct slurm_job *j, bool for_sacct);

/* Returns the text for "%LETTER", or NULL if there is none. */
typedef const char *format_fn(char letter, const void *data);
/* Prints a line in a format like "%.18i %t". */
void format_print(const char *format, format_fn *text, const void *data);
/* Prints @text safely in @width columns; 0: as it is. A negative width aligns left. */
void cell_print(const char *text, int width, bool marks_cut);

#endif
