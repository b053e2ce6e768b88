/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Authenticated encryption of single messages, for gossip datagrams and checkpoint files. The
 * cipher is AES-256-SIV-GCM (RFC 8452), which stays safe even if a nonce is reused.
 */
#ifndef MOSIX_COMMON_NET_SEAL_H
#define MOSIX_COMMON_NET_SEAL_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/cluster_key.h"

enum { SEAL_NONCE = 12, SEAL_TAG = 16 };

struct seal;

/* Returns 0, -EIO or -ENOMEM. */
int seal_new(struct seal **ret, const uint8_t key[KEY_SIZE]);
struct seal *seal_free(struct seal *s); /* returns NULL */
/*
 * Encrypts @len bytes of @in into @len + SEAL_TAG bytes at @out. @about is associated data: it is
 * authenticated but not encrypted. Returns 0 or -EIO.
 */
int seal_encrypt(struct seal *s, const uint8_t nonce[SEAL_NONCE], const void *about,
		 size_t about_len, const void *in, size_t len, uint8_t *out);
/*
 * Verifies and decrypts @len bytes, which include the tag. Returns 0, or -EBADMSG if the message
 * was modified or sealed with another key.
 */
int seal_decrypt(struct seal *s, const uint8_t nonce[SEAL_NONCE], const void *about,
		 size_t about_len, const uint8_t *in, size_t len, void *out);

#endif
