/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that seals are those of RFC 8452, which releases up to 0.7.0 made with GnuTLS. */
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>

#include "common/array.h"
#include "common/net/seal.h"
#include "test/unit/harness.h"

#define LEN_MAX 70001

static uint8_t key[KEY_SIZE] = {1};
static const uint8_t nonce[SEAL_NONCE] = {3};

/* From appendix C.2. A refused message must not spoil the next. */
static void test_example_of_the_rfc(void **state)
{
	static const uint8_t plain[8] = {1};
	static const char sealed[] = "\xc2\xef\x32\x8e\x5c\x71\xc8\x3b\x84\x31\x22\x13"
				     "\x0f\x73\x64\xb7\x61\xe0\xb9\x74\x27\xe3\xdf\x28";
	uint8_t out[sizeof(plain) + SEAL_TAG], back[sizeof(plain)];
	struct seal *s = NULL;

	assert_int_equal(seal_new(&s, key), 0);
	assert_int_equal(seal_encrypt(s, nonce, NULL, 0, plain, sizeof(plain), out), 0);
	assert_memory_equal(out, sealed, sizeof(out));
	for (size_t i = 0; i < sizeof(out); i++) {
		out[i] ^= 1;
		assert_int_equal(seal_decrypt(s, nonce, NULL, 0, out, sizeof(out), back), -EBADMSG);
		out[i] ^= 1;
		assert_int_equal(seal_decrypt(s, nonce, NULL, 0, out, sizeof(out), back), 0);
		assert_memory_equal(back, plain, sizeof(plain));
	}
	assert_int_equal(seal_decrypt(s, nonce, "x", 1, out, sizeof(out), back), -EBADMSG);
	assert_int_equal(seal_decrypt(s, nonce, NULL, 0, out, SEAL_TAG - 1, back), -EBADMSG);
	seal_free(s);
}

static void test_empty_message_proves_its_associated_data(void **state)
{
	uint8_t tag[SEAL_TAG], nothing[1];
	struct seal *s = NULL;

	assert_int_equal(seal_new(&s, key), 0);
	assert_int_equal(seal_encrypt(s, nonce, "yes", 3, "", 0, tag), 0);
	assert_int_equal(seal_decrypt(s, nonce, "yes", 3, tag, sizeof(tag), nothing), 0);
	assert_int_equal(seal_decrypt(s, nonce, "not", 3, tag, sizeof(tag), nothing), -EBADMSG);
	seal_free(s);
}

static void test_gnutls_seals_alike(void **state)
{
#if GNUTLS_VERSION_NUMBER >= 0x030803
	static const size_t lengths[] = {0, 1, 16, 17, 1400, LEN_MAX};
	static uint8_t plain[LEN_MAX], ours[LEN_MAX + SEAL_TAG], theirs[LEN_MAX + SEAL_TAG];
	const gnutls_datum_t datum = {.data = key, .size = KEY_SIZE};
	const size_t count = ARRAY_SIZE(lengths);
	gnutls_aead_cipher_hd_t cipher;
	struct seal *s = NULL;

	for (size_t i = 0; i < LEN_MAX; i++)
		plain[i] = (uint8_t)(i % 251);
	assert_int_equal(seal_new(&s, key), 0);
	assert_int_equal(gnutls_aead_cipher_init(&cipher, GNUTLS_CIPHER_AES_256_SIV_GCM, &datum),
			 0);
	for (size_t i = 0; i < count * count; i++) {
		const size_t len = lengths[i % count], about = lengths[i / count];
		size_t n = sizeof(theirs);

		assert_int_equal(gnutls_aead_cipher_encrypt(cipher, nonce, SEAL_NONCE, plain, about,
							    SEAL_TAG, plain, len, theirs, &n),
				 0);
		assert_int_equal(seal_encrypt(s, nonce, plain, about, plain, len, ours), 0);
		assert_memory_equal(ours, theirs, len + SEAL_TAG);
		assert_int_equal(seal_decrypt(s, nonce, plain, about, theirs, n, ours), 0);
		assert_memory_equal(ours, plain, len);
	}
	gnutls_aead_cipher_deinit(cipher);
	seal_free(s);
#else
	skip();
#endif
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_example_of_the_rfc),
		cmocka_unit_test(test_empty_message_proves_its_associated_data),
		cmocka_unit_test(test_gnutls_seals_alike),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
