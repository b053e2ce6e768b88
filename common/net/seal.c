/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Wraps the authenticated encryption of Libgcrypt; see seal.h. GnuTLS 3.7 lacks this cipher. */
#include "common/net/seal.h"

#include <errno.h>
#include <gcrypt.h>
#include <pthread.h>
#include <stdlib.h>

struct seal {
	gcry_cipher_hd_t cipher;
};

static void init_library(void)
{
	(void)gcry_check_version(NULL);
}

int seal_new(struct seal **ret, const uint8_t key[KEY_SIZE])
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct seal *s = calloc(1, sizeof(*s));

	if (!s)
		return -ENOMEM;
	if (pthread_once(&once, init_library) ||
	    gcry_cipher_open(&s->cipher, GCRY_CIPHER_AES256, GCRY_CIPHER_MODE_GCM_SIV, 0) ||
	    gcry_cipher_setkey(s->cipher, key, KEY_SIZE)) {
		seal_free(s);
		return -EIO;
	}
	*ret = s;
	return 0;
}

struct seal *seal_free(struct seal *s)
{
	if (!s)
		return NULL;
	gcry_cipher_close(s->cipher);
	free(s);
	return NULL;
}

static bool begin_message(struct seal *s, const uint8_t nonce[SEAL_NONCE], const void *about,
			  size_t about_len)
{
	return !gcry_cipher_reset(s->cipher) && !gcry_cipher_setiv(s->cipher, nonce, SEAL_NONCE) &&
	       !gcry_cipher_authenticate(s->cipher, about, about_len);
}

int seal_encrypt(struct seal *s, const uint8_t nonce[SEAL_NONCE], const void *about,
		 size_t about_len, const void *in, size_t len, uint8_t *out)
{
	if (!begin_message(s, nonce, about, about_len) ||
	    gcry_cipher_encrypt(s->cipher, out, len, in, len) ||
	    gcry_cipher_gettag(s->cipher, out + len, SEAL_TAG))
		return -EIO;
	return 0;
}

int seal_decrypt(struct seal *s, const uint8_t nonce[SEAL_NONCE], const void *about,
		 size_t about_len, const uint8_t *in, size_t len, void *out)
{
	if (len < SEAL_TAG)
		return -EBADMSG;
	len -= SEAL_TAG;
	if (!begin_message(s, nonce, about, about_len) ||
	    gcry_cipher_ctl(s->cipher, GCRYCTL_SET_DECRYPTION_TAG, (void *)(in + len), SEAL_TAG) ||
	    gcry_cipher_decrypt(s->cipher, out, len, in, len))
		return -EBADMSG;
	return 0;
}
