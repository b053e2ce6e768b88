/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the part that answers a question (events.h). */
#include "daemon/base/events.h"

#include <stdlib.h>
#include <string.h>

const struct subscriptions *parts_find(const struct parts *parts, size_t offset)
{
	for (size_t i = 0; i < parts->count; i++) {
		void (*member)(void);

		memcpy(&member, (const char *)parts->list[i] + offset, sizeof(member));
		if (member)
			return parts->list[i];
	}
	abort();
}
