/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses points in time as people type them after --since, --until and sacct's --starttime. */
#ifndef MOSIX_CLI_BASE_MOMENT_H
#define MOSIX_CLI_BASE_MOMENT_H

#include <time.h>

enum moment_kind {
	MOMENT_START, /* a day or month means its start */
	MOMENT_END,   /* it means the start of the next */
	MOMENT_SLURM, /* like MOMENT_START; "12/31" and "12/31/26" are dates too */
};

/*
 * Takes "2026-12", "2026-12-31", "2026-12-31 18:00", "18:00", "today", "yesterday", "now",
 * "now-2days", or a time before @now such as "7d" or "2 weeks ago". Returns the time, or -1 if
 * @text is none of these.
 */
time_t moment_parse(const char *text, time_t now, enum moment_kind kind);

#endif
