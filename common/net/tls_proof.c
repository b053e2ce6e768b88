/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes the binder of a ClientHello that offers one key; see tls_proof.h. */
#include "common/net/tls_proof.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <string.h>

#define HASH_SIZE TLS_SECRET_SIZE

/* The length of the list of binders, and that of its only one. */
static const uint8_t binder_head[] = {0, HASH_SIZE + 1, HASH_SIZE};

#define BINDERS_SIZE (sizeof(binder_head) + HASH_SIZE)

ssize_t tls_proof_size(const uint8_t record[TLS_HEADER])
{
	const size_t size = TLS_HEADER + ((size_t)record[3] << 8 | record[4]);

	if (record[0] != TLS_HANDSHAKE || size <= TLS_HEADER + BINDERS_SIZE || size > TLS_HELLO_MAX)
		return -EPROTO;
	return (ssize_t)size;
}

static bool compute_binder(const uint8_t *hello, size_t len, const uint8_t key[STREAM_KEY_SIZE],
			   uint8_t ret[HASH_SIZE])
{
	static const uint8_t no_salt[HASH_SIZE];
	uint8_t hash[HASH_SIZE], early[HASH_SIZE], binder_key[HASH_SIZE], mac_key[HASH_SIZE];
	const bool ok =
		!gnutls_hmac_fast(GNUTLS_MAC_SHA256, no_salt, HASH_SIZE, key, STREAM_KEY_SIZE,
				  early) &&
		!gnutls_hash_fast(GNUTLS_DIG_SHA256, "", 0, hash) &&
		tls_expand_label(early, "tls13 ext binder", hash, binder_key, HASH_SIZE) &&
		tls_expand_label(binder_key, "tls13 finished", NULL, mac_key, HASH_SIZE) &&
		!gnutls_hash_fast(GNUTLS_DIG_SHA256, hello, len, hash) &&
		!gnutls_hmac_fast(GNUTLS_MAC_SHA256, mac_key, HASH_SIZE, hash, HASH_SIZE, ret);

	explicit_bzero(early, sizeof(early));
	explicit_bzero(binder_key, sizeof(binder_key));
	explicit_bzero(mac_key, sizeof(mac_key));
	return ok;
}

int tls_proof_check(const uint8_t *record, size_t size, const uint8_t key[STREAM_KEY_SIZE])
{
	const uint8_t *binders = record + size - BINDERS_SIZE;
	uint8_t expected[HASH_SIZE];

	if (memcmp(binders, binder_head, sizeof(binder_head)) != 0 ||
	    !compute_binder(record + TLS_HEADER, size - TLS_HEADER - BINDERS_SIZE, key, expected))
		return -EPROTO;
	return gnutls_memcmp(binders + sizeof(binder_head), expected, HASH_SIZE) ? -EACCES : 0;
}
