/* SPDX-License-Identifier: GPL-2.0-or-later */
/* uthash for the programs of /mfs, which must survive a lack of memory. */
#ifndef MOSIX_MFSFUSE_WIRE_HASH_TABLE_H
#define MOSIX_MFSFUSE_WIRE_HASH_TABLE_H

#include "common/cleanup.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

/*
 * Adds a zeroed entry to the table @head, with @value in its member @key. Sets the variable @entry
 * to it, or to NULL if out of memory.
 */
#define HASH_ADD_NEW(head, key, value, entry)                         \
	do {                                                          \
		(entry) = calloc(1, sizeof(*(entry)));                \
		if (!(entry))                                         \
			break;                                        \
		(entry)->key = (value);                               \
		HASH_ADD(hh, head, key, sizeof((entry)->key), entry); \
		if (!(entry)->hh.tbl)                                 \
			free(steal_ptr(entry));                       \
	} while (0)

#endif
