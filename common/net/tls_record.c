/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Protects the records of TLS 1.3; see tls_record.h. */
#include "common/net/tls_record.h"

#include <errno.h>
#include <gcrypt.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <pthread.h>
#include <string.h>

#define AES_KEY_SIZE 16
#define LEGACY_VERSION 3 /* both bytes */

bool tls_expand_label(uint8_t *secret, const char *label, const uint8_t *context, uint8_t *out,
		      uint8_t len)
{
	const uint8_t label_len = (uint8_t)strlen(label),
		      context_len = context ? TLS_SECRET_SIZE : 0;
	uint8_t info[32 + TLS_SECRET_SIZE] = {0, len, label_len};

	memcpy(info + 3, label, label_len);
	info[3 + label_len] = context_len;
	if (context)
		memcpy(info + 4 + label_len, context, context_len);
	return gnutls_hkdf_expand(GNUTLS_MAC_SHA256, &(gnutls_datum_t){secret, TLS_SECRET_SIZE},
				  &(gnutls_datum_t){info, 4u + label_len + context_len}, out,
				  len) == 0;
}

static int derive_key(struct tls_key *k, const uint8_t secret[TLS_SECRET_SIZE])
{
	uint8_t key[AES_KEY_SIZE];
	bool ok;

	memcpy(k->secret, secret, TLS_SECRET_SIZE);
	k->records = 0;
	ok = tls_expand_label(k->secret, "tls13 key", NULL, key, sizeof(key)) &&
	     tls_expand_label(k->secret, "tls13 iv", NULL, k->iv, sizeof(k->iv)) &&
	     !gcry_cipher_setkey(k->cipher, key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	return ok ? 0 : -EIO;
}

static void init_library(void)
{
	(void)gcry_check_version(NULL);
}

int tls_key_init(struct tls_key *k, const uint8_t secret[TLS_SECRET_SIZE])
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (pthread_once(&once, init_library) ||
	    gcry_cipher_open(&k->cipher, GCRY_CIPHER_AES128, GCRY_CIPHER_MODE_GCM, 0))
		return -EIO;
	return derive_key(k, secret);
}

int tls_key_update(struct tls_key *k)
{
	uint8_t next[TLS_SECRET_SIZE];
	const int r = tls_expand_label(k->secret, "tls13 traffic upd", NULL, next, sizeof(next))
			      ? derive_key(k, next)
			      : -EIO;

	explicit_bzero(next, sizeof(next));
	return r;
}

void tls_key_done(struct tls_key *k)
{
	gcry_cipher_close(k->cipher);
	explicit_bzero(k, sizeof(*k));
}

/* Gives the cipher the nonce of the next record, and its header to authenticate. */
static bool begin_record(struct tls_key *k, const uint8_t *header)
{
	uint8_t nonce[TLS_NONCE_SIZE];

	memcpy(nonce, k->iv, sizeof(nonce));
	for (size_t i = 0; i < sizeof(k->records); i++)
		nonce[sizeof(nonce) - 1 - i] ^= (uint8_t)(k->records >> 8 * i);
	k->records++;
	return !gcry_cipher_setiv(k->cipher, nonce, sizeof(nonce)) &&
	       !gcry_cipher_authenticate(k->cipher, header, TLS_HEADER);
}

ssize_t tls_record_seal(struct tls_key *k, enum tls_content type, const void *content, size_t len,
			uint8_t *out)
{
	const size_t body_len = len + 1 + TLS_TAG;
	const uint8_t type_byte = (uint8_t)type;
	uint8_t *body = out + TLS_HEADER;

	out[0] = TLS_DATA;
	out[1] = out[2] = LEGACY_VERSION;
	out[3] = (uint8_t)(body_len >> 8);
	out[4] = (uint8_t)body_len;
	if (!begin_record(k, out) || gcry_cipher_encrypt(k->cipher, body, len, content, len) ||
	    gcry_cipher_encrypt(k->cipher, body + len, 1, &type_byte, 1) ||
	    gcry_cipher_gettag(k->cipher, body + len + 1, TLS_TAG))
		return -EIO;
	return (ssize_t)(TLS_HEADER + body_len);
}

ssize_t tls_record_size(const uint8_t *buf, size_t len)
{
	size_t size;

	if (len < TLS_HEADER)
		return 0;
	size = TLS_HEADER + (size_t)(buf[3] << 8 | buf[4]);
	if (buf[0] != TLS_DATA || size <= TLS_HEADER + TLS_TAG || size > TLS_RECORD_MAX)
		return -EPROTO;
	return size <= len ? (ssize_t)size : 0;
}

ssize_t tls_record_open(struct tls_key *k, const uint8_t *record, size_t size, uint8_t *out,
			uint8_t *ret_type)
{
	const uint8_t *body = record + TLS_HEADER;
	size_t len = size - TLS_HEADER - TLS_TAG;

	if (!begin_record(k, record) || gcry_cipher_decrypt(k->cipher, out, len, body, len) ||
	    gcry_cipher_checktag(k->cipher, body + len, TLS_TAG)) {
		explicit_bzero(out, len);
		return -EPROTO;
	}
	while (len && !out[len - 1])
		len--; /* padding */
	if (!len)
		return -EPROTO;
	*ret_type = out[--len];
	return (ssize_t)len;
}
