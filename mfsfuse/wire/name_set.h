/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A set of file names, which the client and the server of /mfs use to track delegated names. It
 * stores only hashes, so it may give false positives but never false negatives. A set that has
 * grown too large contains every name.
 */
#ifndef MOSIX_MFSFUSE_WIRE_NAME_SET_H
#define MOSIX_MFSFUSE_WIRE_NAME_SET_H

#include <stdint.h>

struct nameset {
	uint64_t *slots;     /* 0 = free */
	uint32_t size, used; /* numbers of slots */
	bool all;            /* the set contains every name */
};

void nameset_add(struct nameset *s, const char *name);
bool nameset_has(const struct nameset *s, const char *name);
/* Removes @name. Returns true if the set contained it. */
bool nameset_take(struct nameset *s, const char *name);
void nameset_clear(struct nameset *s);

#endif
