/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses dates, and times before now; see moment.h. */
#include "cli/base/moment.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/config/quantity.h"

static bool cut_suffix(char *text, const char *suffix)
{
	const size_t len = strlen(text), cut = strlen(suffix);

	if (len < cut || strcmp(text + len - cut, suffix) != 0)
		return false;
	text[len - cut] = '\0';
	return true;
}

static time_t parse_ago(const char *text, time_t now)
{
	double seconds;
	char copy[64];

	/* A bare number might be a year or a count of days. */
	if (!isdigit((unsigned char)*text) || strlen(text) >= sizeof(copy) ||
	    !isalpha((unsigned char)text[strlen(text) - 1]))
		return -1;
	snprintf(copy, sizeof(copy), "%s", text);
	cut_suffix(copy, " ago");
	if (!quantity_parse(copy, QUANTITY_SECONDS, 0, (double)now, &seconds))
		return -1;
	return now - (time_t)seconds;
}

/* Reads what follows "now". */
static time_t parse_offset(const char *text, time_t now)
{
	double seconds;

	if (!*text)
		return now;
	if ((*text != '-' && *text != '+') ||
	    !quantity_parse(text + 1, QUANTITY_SECONDS, 0, UINT32_MAX, &seconds))
		return -1;
	return MAX(0, now + (time_t)(*text == '-' ? -seconds : seconds));
}

static bool is_real_date(struct tm tm)
{
	const int day = tm.tm_mday;

	return timegm(&tm) >= 0 && tm.tm_mday == day;
}

time_t moment_parse(const char *text, time_t now, enum moment_kind kind)
{
	static const struct {
		const char *format;
		int days, months; /* its length */
		int days_ago;
	} forms[] = {
		{"today", 1, 0, 0}, {"yesterday", 1, 0, 1}, {"midnight", 0, 0, 0},
		{"%Y-%m", 0, 1, 0}, {"%F", 1, 0, 0},        {"%F %R", 0, 0, 0},
		{"%F %T", 0, 0, 0}, {"%FT%R", 0, 0, 0},     {"%FT%T", 0, 0, 0},
		{"%R", 0, 0, 0},    {"%T", 0, 0, 0},        {"%m/%d", 1, 0, 0},
		{"%D", 1, 0, 0},
	};
	const int to_end = kind == MOMENT_END;
	struct tm today;

	/* Outside of Slurm's commands, "1/2" could be in January or in February. */
	if (kind != MOMENT_SLURM && strchr(text, '/'))
		return -1;
	if (!strncasecmp(text, "now", 3))
		return parse_offset(text + 3, now);
	localtime_r(&now, &today);
	for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
		struct tm tm = {.tm_year = today.tm_year,
				.tm_mon = today.tm_mon,
				.tm_mday = forms[i].months ? 1 : today.tm_mday,
				.tm_isdst = -1};
		const char *rest = strptime(text, forms[i].format, &tm);

		if (!rest || *rest || !is_real_date(tm))
			continue;
		tm.tm_mday += to_end * forms[i].days - forms[i].days_ago;
		tm.tm_mon += to_end * forms[i].months;
		return mktime(&tm);
	}
	return parse_ago(text, now);
}
