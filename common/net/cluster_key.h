/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The cluster key, by which nodes authenticate each other: 32 random bytes, stored as 64 hex digits
 * and a newline in a file that only its owner may read. Each purpose uses its own key, derived with
 * HKDF-SHA256 (RFC 5869).
 */
#ifndef MOSIX_COMMON_NET_CLUSTER_KEY_H
#define MOSIX_COMMON_NET_CLUSTER_KEY_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define KEY_SIZE 32

/*
 * Reads the key, ignoring blanks, line ends and a byte-order mark. Returns 0, -ENOENT, -EACCES if
 * other users may read or write the file, or -EINVAL if it does not hold a key.
 */
int key_load(const char *path, uint8_t ret[KEY_SIZE], struct err *e);
/* Writes a new random key with mode 0600. Returns -EEXIST if the file exists. */
int key_create(const char *path, struct err *e);
/* Derives the key for one purpose; @label is "peer", "mfs", … */
int key_derive(const uint8_t key[KEY_SIZE], const char *label, uint8_t ret[KEY_SIZE]);
int key_random(uint8_t *ret, size_t len);

#endif
