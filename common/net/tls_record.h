/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Encrypts and decrypts the records of a TLS 1.3 connection with AES-128-GCM after its handshake
 * (RFC 8446, sections 5.2, 5.3, 7.2 and 7.3). The cipher is libgcrypt's: it uses the CPU's vector
 * AES instructions, which GnuTLS 3.8 does not, and is then almost twice as fast.
 *
 * Only stream_bulk_tls.c may protect records with this.
 */
#ifndef MOSIX_COMMON_NET_TLS_RECORD_H
#define MOSIX_COMMON_NET_TLS_RECORD_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define TLS_SECRET_SIZE 32
#define TLS_NONCE_SIZE 12
#define TLS_HEADER 5
#define TLS_TAG 16
#define TLS_CONTENT_MAX 16384u
#define TLS_RECORD_MAX (TLS_HEADER + TLS_CONTENT_MAX + 1 + TLS_TAG) /* 1: the content's type */

enum tls_content {
	TLS_ALERT = 21,
	TLS_HANDSHAKE = 22,
	TLS_DATA = 23,
};

/* The key of one direction. */
struct tls_key {
	struct gcry_cipher_handle *cipher;
	uint8_t secret[TLS_SECRET_SIZE];
	uint8_t iv[TLS_NONCE_SIZE];
	uint64_t records; /* that this key has protected */
};

/* HKDF-Expand-Label. @label begins with "tls13 "; @context is a hash, or NULL for none. */
bool tls_expand_label(uint8_t *secret, const char *label, const uint8_t *context, uint8_t *out,
		      uint8_t len);

/* @k must be zeroed before. These two return 0 or -EIO. */
int tls_key_init(struct tls_key *k, const uint8_t secret[TLS_SECRET_SIZE]);
/* Changes to the next key, as both ends do after a KeyUpdate message. */
int tls_key_update(struct tls_key *k);
void tls_key_done(struct tls_key *k);

/* Writes a record with up to TLS_CONTENT_MAX bytes to @out. Returns its size or -EIO. */
ssize_t tls_record_seal(struct tls_key *k, enum tls_content type, const void *content, size_t len,
			uint8_t *out);

/* Returns the size of the record at @buf, 0 if @len bytes do not hold all of it, or -EPROTO. */
ssize_t tls_record_size(const uint8_t *buf, size_t len);

/*
 * Decrypts a record whose @size is from tls_record_size(), and returns the length of its content or
 * -EPROTO. @out needs room for size - TLS_HEADER - TLS_TAG bytes, and may be record + TLS_HEADER.
 */
ssize_t tls_record_open(struct tls_key *k, const uint8_t *record, size_t size, uint8_t *out,
			uint8_t *ret_type);

#endif
