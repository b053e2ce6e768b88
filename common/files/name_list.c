/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Joins names until the line is full; see name_list.h. */
#include "common/files/name_list.h"

#include <stdio.h>
#include <string.h>

void name_list_add(struct name_list *l, const char *name)
{
	if (l->len && l->len + strlen(name) > NAME_LIST_BYTES)
		l->more++;
	else
		l->len += (size_t)snprintf(l->text + l->len, sizeof(l->text) - l->len, "%s%.*s",
					   l->len ? ", " : "", NAME_LIST_BYTES, name);
}

const char *name_list_end(struct name_list *l)
{
	if (l->more)
		snprintf(l->text + l->len, sizeof(l->text) - l->len, " and %zu more", l->more);
	return l->text;
}
