/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses whole numbers without a sign; config/quantity.h parses amounts with units. All of it is
 * inline and needs only the C library, so that the libraries preloaded into criu can use it too.
 */
#ifndef MOSIX_COMMON_NUMBER_H
#define MOSIX_COMMON_NUMBER_H

#include <ctype.h>
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/*
 * Reads the number in @base (8, 10 or 16) with which *@text begins, and advances *@text past it.
 * Returns false and changes nothing if *@text does not begin with a digit, or if the number needs
 * more than 64 bits. Preserves errno.
 */
static inline bool number_take(const char **text, int base, uint64_t *ret)
{
	const int saved = errno;
	uint64_t value;
	bool fits;
	char *end;

	if (!isxdigit((unsigned char)**text))
		return false;
	errno = 0;
	value = strtoull(*text, &end, base);
	fits = errno == 0;
	errno = saved;
	if (!fits || end == *text)
		return false;
	*text = end;
	*ret = value;
	return true;
}

/*
 * Returns the decimal number that makes up all of @text. Returns -EINVAL if @text holds anything
 * but digits, or if the number is outside @min to @max, which are not negative.
 */
static inline int64_t number_parse(const char *text, int64_t min, int64_t max)
{
	uint64_t value;

	if (!number_take(&text, 10, &value) || *text)
		return -EINVAL;
	return value < (uint64_t)min || value > (uint64_t)max ? -EINVAL : (int64_t)value;
}

/* Like number_parse(), but allows white space and a '+' before the digits. */
static inline int64_t number_parse_lax(const char *text, int64_t min, int64_t max)
{
	while (isspace((unsigned char)*text))
		text++;
	/* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): the loop stops at the end */
	return number_parse(text + (*text == '+'), min, max);
}

/* Parses "FIRST-LAST", or one number that is both. Returns false unless FIRST <= LAST <= @max. */
static inline bool number_parse_range(const char *text, uint64_t max, uint64_t *ret_first,
				      uint64_t *ret_last)
{
	if (!number_take(&text, 10, ret_first))
		return false;
	*ret_last = *ret_first;
	if (*text == '-') {
		text++;
		if (!number_take(&text, 10, ret_last))
			return false;
	}
	return !*text && *ret_first <= *ret_last && *ret_last <= max;
}

/*
 * For text that the kernel wrote: returns the number in @base that follows the first @key in @text,
 * after any white space, and ignores the rest. @key "" means the start of @text. Returns 0 if there
 * is no such key or number.
 */
static inline uint64_t number_after(const char *text, const char *key, int base)
{
	uint64_t value;

	text = strstr(text, key);
	if (!text)
		return 0;
	text += strlen(key);
	while (isspace((unsigned char)*text))
		text++;
	return number_take(&text, base, &value) ? value : 0;
}

#endif
