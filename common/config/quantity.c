/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses numbers with units; see quantity.h. */
#include "common/config/quantity.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

struct spelling {
	const char *words; /* each is followed by a space */
	double value;
};

static const struct spelling sizes[] = {
	{"K KB KiB ", 1},
	{"M MB MiB ", 1 << 10},
	{"G GB GiB ", 1 << 20},
	{"T TB TiB ", 1 << 30},
	{0},
};

static const struct spelling times[] = {
	{"ms msec millisecond milliseconds ", 1},
	{"s sec secs second seconds ", 1000},
	{"m min mins minute minutes ", 60000},
	{"h hour hours ", 3600000},
	{"d day days ", 86400000},
	{0},
};

/* "Mb/s" is missing because only its case tells it from MB/s, which is eight times as much. */
static const struct spelling rates[] = {
	{"M Mbit Mbit/s Mbps ", 1},
	{"G Gbit Gbit/s Gbps ", 1000},
	{0},
};

static const struct spelling shares[] = {{"% percent ", 1}, {0}};

static const struct {
	const char *name;
	const struct spelling *spellings;
	double value;
} units[] = {
	[QUANTITY_MIB] = {"MiB", sizes, 1 << 10},    [QUANTITY_SECONDS] = {"seconds", times, 1000},
	[QUANTITY_MS] = {"milliseconds", times, 1},  [QUANTITY_MBIT] = {"Mbit/s", rates, 1},
	[QUANTITY_PERCENT] = {"percent", shares, 1},
};

/* Returns the value of the unit @word, or 0 if it is not among the spellings. */
static double find_spelling(const struct spelling *s, const char *word)
{
	const size_t len = strlen(word);

	for (; s->words; s++)
		for (const char *p = s->words; *p; p = strchr(p, ' ') + 1)
			if (strcspn(p, " ") == len && strncasecmp(p, word, len) == 0)
				return s->value;
	return 0;
}

bool quantity_parse(const char *text, enum quantity_unit unit, double min, double max, double *ret)
{
	char *end;
	double number = strtod(text, &end);

	if (end == text)
		return false;
	end += strspn(end, " ");
	if (*end) {
		const double value = find_spelling(units[unit].spellings, end);

		if (value <= 0)
			return false;
		number = number * value / units[unit].value;
	}
	if (!(number >= min && number <= max)) /* also refuses "nan" */
		return false;
	*ret = number;
	return true;
}

const char *quantity_name(enum quantity_unit unit)
{
	return units[unit].name;
}
