/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses points in time as people type them after --since and --until. */
#ifndef MOSIX_CLI_CTL_SHOW_PAST_TIME_H
#define MOSIX_CLI_CTL_SHOW_PAST_TIME_H

#include <stdbool.h>
#include <time.h>

/*
 * Takes "2026-12", "2026-12-31", "2026-12-31 18:00", "18:00", "today", "yesterday", "now", or a
 * time before @now such as "7d" or "2 weeks ago". A day or month means its start, or with @to_end
 * the start of the next. Returns the time, or -1 if @text is none of these.
 */
time_t past_time_parse(const char *text, time_t now, bool to_end);

#endif
