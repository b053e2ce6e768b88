/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses numbers with units; see quantity.h. */
#include "common/config/quantity.h"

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
	bool takes_bare_fraction;
} units[] = {
	[QUANTITY_MIB] = {"MiB", sizes, 1 << 10, false},
	[QUANTITY_SECONDS] = {"seconds", times, 1000, false},
	[QUANTITY_INTERVAL] = {"seconds", times, 1000, true},
	[QUANTITY_MS] = {"milliseconds", times, 1, false},
	[QUANTITY_MBIT] = {"Mbit/s", rates, 1, false},
	[QUANTITY_PERCENT] = {"percent", shares, 1, false},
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

/* The number is digits / divisor, so that "1.1h" makes exactly 3960 seconds. */
struct term {
	double digits, divisor;
	double unit; /* 0 if the text ends without one */
};

static bool take_term(const char **text, const struct spelling *spellings, struct term *ret)
{
	const char *p = *text + strspn(*text, BLANKS);
	const size_t whole = strspn(p, DIGITS);
	const size_t decimals = p[whole] == '.' ? strspn(p + whole + 1, DIGITS) : 0;
	size_t len;

	/* "16.000" is sixteen to some people, and sixteen thousand to others. */
	if (whole + decimals == 0 || (decimals == 3 && whole >= 1 && whole <= 3 && *p != '0'))
		return false;
	*ret = (struct term){.divisor = 1};
	for (size_t i = 0; i < whole + decimals; i++) {
		p += i == whole;
		ret->digits = 10 * ret->digits + (*p++ - '0');
		ret->divisor *= i < whole ? 1 : 10;
	}
	p += strspn(p, BLANKS);
	len = strcspn(p, BLANKS DIGITS);
	ret->unit = find_spelling(spellings, p, len);
	*text = p + len + strspn(p + len, BLANKS);
	return ret->unit > 0 || !*p;
}

bool quantity_parse(const char *text, enum quantity_unit unit, double min, double max, double *ret)
{
	const struct spelling *spellings = units[unit].spellings;
	const double base = units[unit].value;
	double number;
	struct term t;

	if (!take_term(&text, spellings, &t))
		return false;
	/* A user who types "1.5" rarely means seconds or MiB. */
	if (t.unit <= 0 && t.divisor > 1 && !units[unit].takes_bare_fraction)
		return false;
	number = t.digits * (t.unit > 0 ? t.unit : base) / (t.divisor * base);
	/* A time may go on in ever smaller units. "1h30" is refused: 30 could be either. */
	while (*text) {
		const double larger = t.unit;

		if (spellings != times || !take_term(&text, spellings, &t) || t.unit <= 0 ||
		    t.unit >= larger)
			return false;
		number += t.digits * t.unit / (t.divisor * base);
	}
	if (!(number >= min && number <= max)) /* too many digits give "nan" */
		return false;
	*ret = number;
	return true;
}

bool quantity_parse_whole(const char *text, enum quantity_unit unit, uint32_t min, uint32_t max,
			  uint32_t *ret)
{
	double number;

	if (!quantity_parse(text, unit, min, max, &number) || number > (uint32_t)number)
		return false;
	*ret = (uint32_t)number;
	return true;
}

const char *quantity_name(enum quantity_unit unit)
{
	return units[unit].name;
}
