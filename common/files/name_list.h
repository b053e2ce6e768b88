/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names files in a message of one line, as "a, b and 3 more". */
#ifndef MOSIX_COMMON_FILES_NAME_LIST_H
#define MOSIX_COMMON_FILES_NAME_LIST_H

#include <stddef.h>

#define NAME_LIST_BYTES 300

/* Starts zeroed. */
struct name_list {
	char text[NAME_LIST_BYTES + 40];
	size_t len, more;
};

void name_list_add(struct name_list *l, const char *name);
const char *name_list_end(struct name_list *l);

#endif
