/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses numbers with units; see quantity.h. */
#include "common/config/quantity.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define BLANKS " \t\r\n"
#define DIGITS "0123456789"

struct spelling {
	const char *words; /* each is followed by a space */
	double value;
};

static const struct spelling sizes[] = {
	{"K Ki KB KiB ", 1},
	{"M Mi MB MiB ", 1 << 10},
	{"G Gi GB GiB ", 1 << 20},
	{"T Ti TB TiB ", 1 << 30},
	{0},
};

static const struct spelling times[] = {
	{"ms msec millisecond milliseconds ", 1},
	{"s sec secs second seconds ", 1000},
	{"m min mins minute minutes ", 60000},
	{"h hr hrs hour hours ", 3600000},
	{"d day days ", 86400000},
	{"w week weeks ", 604800000},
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
static double find_spelling(const struct spelling *s, const char *word, size_t len)
{
	for (; s->words; s++)
		for (const char *p = s->words; *p; p = strchr(p, ' ') + 1)
			if (strcspn(p, " ") == len && strncasecmp(p, word, len) == 0)
				return s->value;
	return 0;
}

/* Reads a number and its unit. *ret_unit is the unit's value, or 0 if the text ends without one. */
static bool take_term(const char **text, const struct spelling *spellings, double *ret_number,
		      double *ret_unit)
{
	char *end;
	size_t len;

	*ret_number = strtod(*text, &end);
	if (end == *text)
		return false;
	end += strspn(end, BLANKS);
	len = strcspn(end, BLANKS DIGITS);
	*ret_unit = find_spelling(spellings, end, len);
	*text = end + len + strspn(end + len, BLANKS);
	return *ret_unit > 0 || !*end;
}

bool quantity_parse(const char *text, enum quantity_unit unit, double min, double max, double *ret)
{
	const struct spelling *spellings = units[unit].spellings;
	double number, value;

	if (!take_term(&text, spellings, &number, &value))
		return false;
	if (value > 0)
		number = number * value / units[unit].value;
	/* A time may go on in ever smaller units. "1h30" is refused: 30 could be either. */
	while (*text) {
		const double larger = value;
		double more;

		if (spellings != times || number < 0 || !isdigit((unsigned char)*text) ||
		    !take_term(&text, spellings, &more, &value) || value <= 0 || value >= larger)
			return false;
		number += more * value / units[unit].value;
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
