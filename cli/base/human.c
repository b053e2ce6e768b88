/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formats numbers and sanitises text for the terminal; see human.h. Tables are in table.c. */
#include "cli/base/human.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "common/array.h"
#include "common/safe_text.h"

struct human human_bytes(uint64_t bytes)
{
	static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
	double v = (double)bytes;
	struct human h;
	size_t i = 0;

	/* 1023.95 would be printed as 1024.0 */
	while (v >= 1023.95 && i + 1 < ARRAY_SIZE(units)) {
		v /= 1024;
		i++;
	}
	snprintf(h.s, sizeof(h.s), i && v < 99.95 ? "%.1f %s" : "%.0f %s", v, units[i]);
	return h;
}

static void format_two_units(struct human *h, uint64_t v, uint64_t per, const char *big,
			     const char *small)
{
	if (v % per)
		snprintf(h->s, sizeof(h->s), "%" PRIu64 " %s %u %s", v / per, big,
			 (unsigned int)(v % per), small);
	else
		snprintf(h->s, sizeof(h->s), "%" PRIu64 " %s", v / per, big);
}

struct human human_usec(uint64_t usec)
{
	uint64_t s = usec / 1000000;
	struct human h;

	if (usec < 1000)
		snprintf(h.s, sizeof(h.s), "%" PRIu64 " us", usec);
	else if (usec < 1000000)
		snprintf(h.s, sizeof(h.s), "%" PRIu64 " ms", usec / 1000);
	else if (s < 60)
		snprintf(h.s, sizeof(h.s), "%" PRIu64 ".%02" PRIu64 " s", s, usec / 10000 % 100);
	else if (s < 3600)
		format_two_units(&h, s, 60, "min", "s");
	else if (s < 86400)
		format_two_units(&h, s / 60, 60, "h", "min");
	else
		format_two_units(&h, s / 3600, 24, "d", "h");
	return h;
}

struct human human_date(uint64_t seconds)
{
	const time_t when = (time_t)seconds;
	struct human h = {"?"};
	struct tm tm;

	if (localtime_r(&when, &tm))
		strftime(h.s, sizeof(h.s), "%F %H:%M", &tm);
	return h;
}

struct human human_thousandths(uint64_t n)
{
	struct human h;
	int digits = n % 1000 == 0 ? 0 : n % 100 == 0 ? 1 : 2;

	snprintf(h.s, sizeof(h.s), "%.*f", digits, (double)n / 1000);
	return h;
}

struct human human_count(uint64_t n, const char *thing)
{
	struct human h;

	snprintf(h.s, sizeof(h.s), "%" PRIu64 " %s%s", n, thing, n == 1 ? "" : "s");
	return h;
}

char *human_safe(const char *text)
{
	char *copy = strdup(text ? text : "");

	return copy ? text_make_safe(copy) : NULL;
}

char *human_vsafe(const char *fmt, va_list ap)
{
	char *text = NULL;

	if (vasprintf(&text, fmt, ap) < 0)
		text = NULL;
	return text ? text_make_safe(text) : NULL;
}

size_t human_width(const char *text)
{
	size_t n = 0;

	for (struct text_char c; *text; text += c.bytes) {
		c = text_char_at(text);
		n += c.columns;
	}
	return n;
}

size_t human_cut(const char *text, size_t width)
{
	size_t n = 0;

	while (text[n]) {
		const struct text_char c = text_char_at(text + n);

		if (c.columns > width)
			break;
		width -= c.columns;
		n += c.bytes;
	}
	return n;
}

size_t human_fold(const char *text, size_t width)
{
	const size_t n = human_cut(text, width);
	const char *blank = memrchr(text, ' ', n + 1);

	if (!text[n])
		return n;
	if (blank && blank > text)
		return (size_t)(blank - text);
	return n ? n : text_char_at(text).bytes;
}
