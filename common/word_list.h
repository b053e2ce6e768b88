/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up a word in a NULL-terminated array of strings. */
#ifndef MOSIX_COMMON_WORD_LIST_H
#define MOSIX_COMMON_WORD_LIST_H

#include <string.h>

static inline bool word_list_has(const char *const *list, const char *word)
{
	while (*list && strcmp(*list, word) != 0)
		list++;
	return *list;
}

/* True if @text begins with one of the words. */
static inline bool word_list_has_prefix_of(const char *const *list, const char *text)
{
	while (*list && strncmp(*list, text, strlen(*list)) != 0)
		list++;
	return *list;
}

#endif
