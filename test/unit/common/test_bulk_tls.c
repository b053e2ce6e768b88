/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a bulk TLS stream against GnuTLS itself, which pads records, changes keys and alerts. */
#include <dlfcn.h>
#include <gnutls/gnutls.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/stream_ops.h"
#include "test/unit/harness.h"

#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3:+ECDHE-PSK"
#define RECORDS_PER_KEY 4

[[gnu::nonstring]]
static uint8_t key[STREAM_KEY_SIZE] = "0123456789abcdef0123456789abcdef";

static struct stream *bulk;
static gnutls_session_t peer;
static gnutls_psk_client_credentials_t credentials;
static uint8_t extra_records;

unsigned int fail_number(const char *name, unsigned int usual)
{
	return RECORDS_PER_KEY;
}

/* Lets GnuTLS seem to have sent records of its own, as a later version might. */
int gnutls_record_get_state(gnutls_session_t session, unsigned int reading, gnutls_datum_t *mac_key,
			    gnutls_datum_t *iv, gnutls_datum_t *cipher_key,
			    unsigned char records[8])
{
	typeof(gnutls_record_get_state) *real;
	int r;

	*(void **)&real = dlsym(RTLD_NEXT, __func__);
	r = real(session, reading, mac_key, iv, cipher_key, records);
	records[7] += reading ? 0 : extra_records;
	return r;
}

/* Ends when the peer has sent its last message, which the stream has yet to read. */
static void begin_handshake(void)
{
	int fds[2], theirs = 1;

	test_socketpair(fds);
	assert_int_equal(fd_set_nonblock(fds[1], true), 0);
	assert_int_equal(stream_new_bulk_tls(&bulk, fds[0], true, "relay", key), 0);
	assert_int_equal(gnutls_init(&peer, GNUTLS_CLIENT | GNUTLS_NONBLOCK), 0);
	assert_int_equal(gnutls_priority_set_direct(peer, PRIORITY, NULL), 0);
	assert_int_equal(gnutls_psk_allocate_client_credentials(&credentials), 0);
	assert_int_equal(gnutls_psk_set_client_credentials(credentials, "relay",
							   &(gnutls_datum_t){key, sizeof(key)},
							   GNUTLS_PSK_KEY_RAW),
			 0);
	assert_int_equal(gnutls_credentials_set(peer, GNUTLS_CRD_PSK, credentials), 0);
	gnutls_transport_set_int(peer, fds[1]);
	for (int i = 0; i < 100 && (theirs = gnutls_handshake(peer)); i++)
		assert_true(stream_handshake(bulk) > 0);
	assert_int_equal(theirs, 0);
}

static int connect_ends(void **state)
{
	int ours;

	begin_handshake();
	/* This record already waits while the stream's handshake reads the peer's last message. */
	assert_int_equal(gnutls_record_send(peer, "!", 1), 1);
	assert_int_equal(stream_handshake(bulk), 0);
	assert_int_equal(stream_read(bulk, &ours, sizeof(ours)), 1);
	return 0;
}

static int close_ends(void **state)
{
	bulk = stream_free(bulk);
	fd_close(gnutls_transport_get_int(peer));
	gnutls_deinit(peer);
	gnutls_psk_free_client_credentials(credentials);
	return 0;
}

static void peer_says(const char *text)
{
	assert_int_equal(gnutls_record_send(peer, text, strlen(text)), strlen(text));
}

static void expect_text(const char *text)
{
	char buf[64] = "";

	assert_int_equal(stream_read(bulk, buf, sizeof(buf) - 1), strlen(text));
	assert_memory_equal(buf, text, strlen(text));
}

static ssize_t try_read(void)
{
	char buf[64];

	return stream_read(bulk, buf, sizeof(buf));
}

/* Returns the number of records that the peer has read with its current key. */
static unsigned int answer_peer(void)
{
	uint8_t sequence[8];
	char buf[16];
	ssize_t n;

	assert_int_equal(stream_write(bulk, "answer", 6), 6);
	n = gnutls_record_recv(peer, buf, sizeof(buf));
	if (n == GNUTLS_E_AGAIN) /* it has taken a key update */
		n = gnutls_record_recv(peer, buf, sizeof(buf));
	assert_int_equal(n, 6);
	assert_memory_equal(buf, "answer", 6);
	assert_int_equal(gnutls_record_get_state(peer, 1, NULL, NULL, NULL, sequence), 0);
	return sequence[7];
}

static void test_records_of_one_read_are_pending(void **state)
{
	peer_says("one");
	peer_says("three");
	expect_text("one");
	assert_true(stream_pending(bulk));
	expect_text("three");
	assert_false(stream_pending(bulk));
}

static void test_padding(void **state)
{
	assert_int_equal(gnutls_record_send2(peer, "a\0", 2, 20, 0), 2);
	assert_int_equal(gnutls_record_send2(peer, "padded", 6, 200, 0), 6);
	assert_int_equal(try_read(), 2);
	expect_text("padded");
}

static void test_key_updates(void **state)
{
	assert_int_equal(answer_peer(), 1);
	assert_int_equal(gnutls_session_key_update(peer, 0), 0);
	assert_int_equal(try_read(), -EAGAIN);
	peer_says("second key");
	expect_text("second key");
	assert_int_equal(answer_peer(), 2);

	assert_int_equal(gnutls_session_key_update(peer, GNUTLS_KU_PEER), 0);
	peer_says("third key");
	expect_text("third key");
	assert_int_equal(answer_peer(), 1);
	assert_int_equal(answer_peer(), 2);
}

static void test_a_key_changes_at_its_limit(void **state)
{
#ifndef MOSIX_FAILPOINTS
	skip();
#endif
	for (unsigned int i = 0; i < 3 * RECORDS_PER_KEY; i++)
		assert_int_equal(answer_peer(), i % RECORDS_PER_KEY + 1);
}

static void test_fatal_alert(void **state)
{
	assert_int_equal(gnutls_alert_send(peer, GNUTLS_AL_FATAL, GNUTLS_A_INTERNAL_ERROR), 0);
	assert_int_equal(try_read(), -EPROTO);
}

/* Takes the peer's next record out of the stream's socket. */
static size_t intercept(const char *text, uint8_t *record, size_t size)
{
	ssize_t n;

	peer_says(text);
	n = read(stream_fd(bulk), record, size);
	assert_true(n > TLS_HEADER);
	return (size_t)n;
}

static void inject(const uint8_t *bytes, size_t len)
{
	assert_int_equal(fd_write_full(gnutls_transport_get_int(peer), bytes, len), 0);
}

static void test_record_in_pieces(void **state)
{
	uint8_t record[64];
	const size_t size = intercept("slow", record, sizeof(record));

	for (size_t i = 0; i < size; i++) {
		assert_int_equal(try_read(), -EAGAIN);
		assert_false(stream_pending(bulk));
		inject(record + i, 1);
	}
	expect_text("slow");
}

static void test_replay_ends_the_stream(void **state)
{
	uint8_t record[64];
	const size_t size = intercept("once", record, sizeof(record));

	inject(record, size);
	inject(record, size);
	peer_says("lost");
	peer_says("this would fit the count of records again");
	expect_text("once");
	for (int i = 0; i < 3; i++)
		assert_int_equal(try_read(), -EPROTO);
}

static void test_oversized_record(void **state)
{
	inject((const uint8_t[]){TLS_DATA, 3, 3, 0x40, 0x12}, TLS_HEADER);
	assert_int_equal(try_read(), -EPROTO);
}

static void test_the_handshake_fails_on_a_used_key(void **state)
{
	begin_handshake();
	extra_records = 1;
	assert_int_equal(stream_handshake(bulk), -EPROTO);
	assert_int_equal(stream_handshake(bulk), -EPROTO);
	assert_int_equal(stream_write(bulk, "x", 1), -ENOTCONN);
	extra_records = 0;
}

static void test_a_key_that_gnutls_has_used_is_not_handed_over(void **state)
{
	struct tls_secrets secrets[2] = {0};
	struct stream *ends[2];
	int fds[2], unfinished = 1;
	char byte;

	test_socketpair(fds);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(stream_new_tls(&ends[i], fds[i], i, "relay", key), 0);
		stream_tls_export_secrets(ends[i], &secrets[i]);
	}
	for (int i = 0; i < 100 && unfinished; i++)
		unfinished = stream_handshake(ends[0]) | stream_handshake(ends[1]);
	assert_int_equal(unfinished, 0);
	assert_true(stream_tls_can_hand_over(ends[0]));
	assert_int_equal(stream_write(ends[0], "x", 1), 1);
	assert_false(stream_tls_can_hand_over(ends[0]));
	assert_true(stream_tls_can_hand_over(ends[1]));
	assert_int_equal(stream_read(ends[1], &byte, 1), 1);
	assert_false(stream_tls_can_hand_over(ends[1]));
	stream_free(ends[0]);
	stream_free(ends[1]);
}

#define WITH_PEER(test) cmocka_unit_test_setup_teardown(test, connect_ends, close_ends)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_PEER(test_records_of_one_read_are_pending),
		WITH_PEER(test_padding),
		WITH_PEER(test_key_updates),
		WITH_PEER(test_a_key_changes_at_its_limit),
		WITH_PEER(test_fatal_alert),
		WITH_PEER(test_record_in_pieces),
		WITH_PEER(test_replay_ends_the_stream),
		WITH_PEER(test_oversized_record),
		cmocka_unit_test_teardown(test_the_handshake_fails_on_a_used_key, close_ends),
		cmocka_unit_test(test_a_key_that_gnutls_has_used_is_not_handed_over),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
