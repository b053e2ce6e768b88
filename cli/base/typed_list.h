/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Splits a list as users type it or commands print it: by commas, white space, or both. */
#ifndef MOSIX_CLI_BASE_TYPED_LIST_H
#define MOSIX_CLI_BASE_TYPED_LIST_H

#include <string.h>

#define TYPED_LIST_BLANKS " \t\r\n"

/*
 * Returns the next element and advances *@rest, as strsep(3) does. The element is empty if the
 * list is empty or has a surplus comma.
 */
static inline char *typed_list_next(char **rest)
{
	char *element, *end, *next;

	if (!*rest)
		return NULL;
	element = *rest + strspn(*rest, TYPED_LIST_BLANKS);
	end = element + strcspn(element, "," TYPED_LIST_BLANKS);
	next = end + strspn(end, TYPED_LIST_BLANKS);
	*rest = *next ? next + (*next == ',') : NULL;
	*end = '\0';
	return element;
}

#endif
