/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses amounts as people type them in settings and options: "16G", "0.5Gi", "500 ms", "1h30m",
 * "1 Gbit/s", "50%". Sizes are powers of 1024 however they are spelt, and rates powers of 1000.
 * Text that can be read in two ways is refused: a fraction without a unit, and "16.000M".
 */
#ifndef MOSIX_COMMON_CONFIG_QUANTITY_H
#define MOSIX_COMMON_CONFIG_QUANTITY_H

#include <stdint.h>

/* The unit of a result, and of a number that is typed without a unit. */
enum quantity_unit {
	QUANTITY_MIB = 1,
	QUANTITY_SECONDS,
	QUANTITY_INTERVAL, /* a few seconds, so that "0.5" needs no unit */
	QUANTITY_MS,
	QUANTITY_MBIT,
	QUANTITY_PERCENT,
};

/*
 * Converts @text to @unit. Returns false if it is not a number with an optional unit of that kind,
 * or if the result is outside @min to @max.
 */
bool quantity_parse(const char *text, enum quantity_unit unit, double min, double max, double *ret);
/* Also refuses a result that is no whole number: rounding could turn a small limit into none. */
bool quantity_parse_whole(const char *text, enum quantity_unit unit, uint32_t min, uint32_t max,
			  uint32_t *ret);
/* Returns the name of @unit for messages, such as "MiB". */
const char *quantity_name(enum quantity_unit unit);

#endif
