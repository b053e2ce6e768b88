/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses amounts as people type them in settings and options: "16G", "0.5Gi", "500 ms", "1h30m",
 * "1 Gbit/s", "50%". Sizes are powers of 1024 however they are spelt, and rates powers of 1000.
 */
#ifndef MOSIX_COMMON_CONFIG_QUANTITY_H
#define MOSIX_COMMON_CONFIG_QUANTITY_H

#include <stdbool.h>

/* The unit of a result, and of a number that is typed without a unit. */
enum quantity_unit {
	QUANTITY_MIB = 1,
	QUANTITY_SECONDS,
	QUANTITY_MS,
	QUANTITY_MBIT,
	QUANTITY_PERCENT,
};

/*
 * Converts @text to @unit. Returns false if it is not a number with an optional unit of that kind,
 * or if the result is outside @min to @max.
 */
bool quantity_parse(const char *text, enum quantity_unit unit, double min, double max, double *ret);
/* Returns the name of @unit for messages, such as "MiB". */
const char *quantity_name(enum quantity_unit unit);

#endif
