/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements TLS streams (stream.h) with GnuTLS: TLS 1.3 with a pre-shared key and forward secrecy,
 * without certificates.
 */
#include <assert.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/stream_ops.h"
#include "common/net/tls_proof.h"

#define ALERT_ILLEGAL_PARAMETER 47 /* what GnuTLS answers to a wrong key */
#define ALERT_DECODE_ERROR 50

/* Name the cipher explicitly: the default for pre-shared keys is seven times slower. */
#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3:-KX-ALL:+ECDHE-PSK:-CIPHER-ALL:+AES-128-GCM"

struct tls {
	gnutls_session_t session;
	gnutls_psk_client_credentials_t client;
	gnutls_psk_server_credentials_t server;
	char identity[STREAM_IDENTITY_MAX + 1];
	uint8_t key[STREAM_KEY_SIZE];
	bool ready; /* handshake done; another gnutls_handshake() would start a rekey */
	int fd;
	bool silent;   /* TCP timed out or found the peer unreachable */
	bool more;     /* another record follows this one at once */
	size_t unsent; /* bytes that GnuTLS has buffered but not yet sent */

	struct tls_secrets *exported; /* see stream_tls_export_secrets(); or NULL */

	bool awaits_proof; /* a server has yet to check the client's first record */
	uint8_t hello[TLS_HELLO_MAX];
	size_t hello_len, hello_passed; /* bytes of it that have come, and that GnuTLS has */
};

/* ------------------------------------------------------------------ errors */

static int tls_errno(const struct tls *t, int r)
{
	switch (r) {
	case GNUTLS_E_AGAIN:
	case GNUTLS_E_INTERRUPTED:
		return -EAGAIN;
	case GNUTLS_E_MEMORY_ERROR:
		return -ENOMEM;
	case GNUTLS_E_PREMATURE_TERMINATION:
	case GNUTLS_E_PULL_ERROR:
	case GNUTLS_E_PUSH_ERROR:
	case GNUTLS_E_SESSION_EOF:
	case GNUTLS_E_INVALID_SESSION:
		return t->silent ? -ETIMEDOUT : -ECONNRESET;
	default:
		return -EPROTO;
	}
}

/*
 * True if the handshake failed because the two ends have different keys. A GnuTLS server reports
 * the client's proof as an illegal parameter; RFC 8446 also allows the other alerts.
 */
static bool is_wrong_key(const struct tls *t, int r)
{
	gnutls_alert_description_t a;

	if (r != GNUTLS_E_FATAL_ALERT_RECEIVED)
		return r == GNUTLS_E_RECEIVED_ILLEGAL_PARAMETER;
	a = gnutls_alert_get(t->session);
	return a == GNUTLS_A_ILLEGAL_PARAMETER || a == GNUTLS_A_DECRYPT_ERROR ||
	       a == GNUTLS_A_UNKNOWN_PSK_IDENTITY || a == GNUTLS_A_HANDSHAKE_FAILURE;
}

/* ------------------------------------------------------------------ the client's proof */

static int refuse_client(const struct tls *t, int error)
{
	const uint8_t reason = error == -EACCES ? ALERT_ILLEGAL_PARAMETER : ALERT_DECODE_ERROR;
	const uint8_t alert[] = {TLS_ALERT, 3, 3, 0, 2, 2, reason};

	(void)send(t->fd, alert, sizeof(alert), MSG_NOSIGNAL);
	return error;
}

static int await_proof(struct tls *t)
{
	for (;;) {
		const ssize_t size =
			t->hello_len < TLS_HEADER ? TLS_HEADER : tls_proof_size(t->hello);
		ssize_t n;

		if (size < 0)
			return refuse_client(t, (int)size);
		if (t->hello_len == (size_t)size) {
			n = tls_proof_check(t->hello, t->hello_len, t->key);
			return n < 0 ? refuse_client(t, (int)n) : 0;
		}
		n = recv(t->fd, t->hello + t->hello_len, (size_t)size - t->hello_len, 0);
		if (n < 0 && (errno == EAGAIN || errno == EINTR))
			return STREAM_E_WANT_READ;
		if (n <= 0)
			return n < 0 && stream_is_silence(errno) ? -ETIMEDOUT : -ECONNRESET;
		t->hello_len += (size_t)n;
	}
}

/* ------------------------------------------------------------------ operations */

static int tls_handshake(struct stream *s)
{
	struct tls *t = s->tls;
	int r;

	if (t->ready)
		return 0;
	r = t->awaits_proof ? await_proof(t) : 0;
	if (r != 0)
		return r;
	t->awaits_proof = false;
	do
		r = gnutls_handshake(t->session);
	while (r == GNUTLS_E_INTERRUPTED ||
	       (r < 0 && r != GNUTLS_E_AGAIN && !gnutls_error_is_fatal(r)));
	if (r == GNUTLS_E_AGAIN)
		return gnutls_record_get_direction(t->session) ? STREAM_E_WANT_WRITE
							       : STREAM_E_WANT_READ;
	if (r >= 0) {
		t->ready = true;
		return 0;
	}
	if (r != GNUTLS_E_FATAL_ALERT_RECEIVED)
		gnutls_alert_send_appropriate(t->session, r);
	return is_wrong_key(t, r) ? -EACCES : tls_errno(t, r);
}

static ssize_t tls_read(struct stream *s, void *buf, size_t len)
{
	struct tls *t = s->tls;
	ssize_t n = gnutls_record_recv(t->session, buf, len);

	return n >= 0 ? n : tls_errno(t, (int)n);
}

static ssize_t tls_write(struct stream *s, const void *buf, size_t len)
{
	struct tls *t = s->tls;
	size_t max = gnutls_record_get_max_size(t->session);
	ssize_t n;

	if (t->unsent) {
		/* Flush the record that GnuTLS has already encrypted and buffered. */
		n = gnutls_record_send(t->session, NULL, 0);
		if (n >= 0) {
			n = (ssize_t)t->unsent;
			t->unsent = 0;
			return n;
		}
		return tls_errno(t, (int)n);
	}
	t->more = len > max;
	n = gnutls_record_send(t->session, buf, t->more ? max : len);
	t->more = false;
	if (n >= 0)
		return n;
	if (n == GNUTLS_E_AGAIN || n == GNUTLS_E_INTERRUPTED)
		t->unsent = len > max ? max : len;
	return tls_errno(t, (int)n);
}

static size_t tls_pending(const struct stream *s)
{
	const struct tls *t = s->tls;

	return gnutls_record_check_pending(t->session);
}

static void tls_free(struct tls *t)
{
	if (t->session)
		gnutls_deinit(t->session);
	if (t->client)
		gnutls_psk_free_client_credentials(t->client);
	if (t->server)
		gnutls_psk_free_server_credentials(t->server);
	explicit_bzero(t->key, sizeof(t->key));
	free(t);
}

static void tls_freep(struct tls **t)
{
	if (*t)
		tls_free(*t);
}

static void tls_done(struct stream *s)
{
	struct tls *t = s->tls;

	/* Send no close_notify in the middle of a record: the peer must see a cut connection. */
	if (t->ready && !t->unsent && !t->exported)
		gnutls_bye(t->session, GNUTLS_SHUT_WR);
	tls_free(t);
	s->tls = NULL;
}

static const struct stream_ops tls_ops = {
	.handshake = tls_handshake,
	.read = tls_read,
	.write = tls_write,
	.pending = tls_pending,
	.done = tls_done,
};

/* ------------------------------------------------------------------ transport */

/*
 * Remembers that TCP gave up, because GnuTLS maps all socket errors to one code. In that case the
 * kernel reports a timeout or the last routing error.
 */
static ssize_t note_unreachable(struct tls *t, ssize_t result)
{
	if (result < 0 && stream_is_silence(errno))
		t->silent = true;
	return result;
}

/*
 * tls_push() and tls_pull() do the same as the defaults of GnuTLS, but custom functions keep it
 * from handing the session to the kernel ("ktls" in its configuration). With kernel TLS, a record
 * that does not fit into the socket is not buffered, and tls_write() would wrongly count it as
 * sent.
 */
static ssize_t tls_push(gnutls_transport_ptr_t transport, const giovec_t *iov, int count)
{
	struct msghdr m = {.msg_iov = (struct iovec *)(uintptr_t)iov, .msg_iovlen = (size_t)count};
	struct tls *t = transport;

	/* With MSG_MORE, TCP merges records into large packets and wakes the reader less often. */
	return note_unreachable(t, sendmsg(t->fd, &m, MSG_NOSIGNAL | (t->more ? MSG_MORE : 0)));
}

static ssize_t tls_pull(gnutls_transport_ptr_t transport, void *buf, size_t len)
{
	struct tls *t = transport;
	const size_t kept = MIN(len, t->hello_len - t->hello_passed);

	if (!kept)
		return note_unreachable(t, recv(t->fd, buf, len, 0));
	memcpy(buf, t->hello + t->hello_passed, kept);
	t->hello_passed += kept;
	return (ssize_t)kept;
}

/* ------------------------------------------------------------------ set-up */

/*
 * Gives GnuTLS the key for the client's identity. An unknown identity gets a random key, so that it
 * fails like a wrong key. GnuTLS frees ret->data.
 */
static int find_key(gnutls_session_t session, const char *user, gnutls_datum_t *ret)
{
	const struct tls *t = gnutls_session_get_ptr(session);

	ret->data = gnutls_malloc(STREAM_KEY_SIZE);
	if (!ret->data)
		return -1;
	ret->size = STREAM_KEY_SIZE;
	if (!user || strcmp(user, t->identity) != 0)
		return gnutls_rnd(GNUTLS_RND_NONCE, ret->data, STREAM_KEY_SIZE);
	memcpy(ret->data, t->key, STREAM_KEY_SIZE);
	return 0;
}

static int set_server_credentials(struct tls *t)
{
	int r = gnutls_psk_allocate_server_credentials(&t->server);

	if (r < 0)
		return r;
	gnutls_psk_set_server_credentials_function(t->server, find_key);
	return gnutls_credentials_set(t->session, GNUTLS_CRD_PSK, t->server);
}

static int set_client_credentials(struct tls *t)
{
	gnutls_datum_t key = {.data = t->key, .size = sizeof(t->key)};
	int r = gnutls_psk_allocate_client_credentials(&t->client);

	if (r < 0)
		return r;
	r = gnutls_psk_set_client_credentials(t->client, t->identity, &key, GNUTLS_PSK_KEY_RAW);
	if (r < 0)
		return r;
	return gnutls_credentials_set(t->session, GNUTLS_CRD_PSK, t->client);
}

static int tls_set_up(struct tls *t, int fd, bool server)
{
	/* Tickets would allow resuming a session without the key, and we never resume. */
	unsigned int flags = GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS |
			     (server ? GNUTLS_SERVER : GNUTLS_CLIENT);
	int r = gnutls_init(&t->session, flags);

	if (r < 0)
		return r;
	gnutls_session_set_ptr(t->session, t);
	r = gnutls_priority_set_direct(t->session, PRIORITY, NULL);
	if (r < 0)
		return r;
	r = server ? set_server_credentials(t) : set_client_credentials(t);
	if (r < 0)
		return r;
	/* The caller enforces its own deadline. */
	gnutls_handshake_set_timeout(t->session, GNUTLS_INDEFINITE_TIMEOUT);
	t->fd = fd;
	t->awaits_proof = server;
	gnutls_transport_set_ptr(t->session, t);
	gnutls_transport_set_vec_push_function(t->session, tls_push);
	gnutls_transport_set_pull_function(t->session, tls_pull);
	return 0;
}

int stream_new_tls(struct stream **ret, int fd, bool server, const char *identity,
		   const uint8_t key[STREAM_KEY_SIZE])
{
	_cleanup_(tls_freep) struct tls *t = NULL;
	_cleanup_fd_ int owned = fd;
	struct stream *s;
	int r;

	if (strlen(identity) > STREAM_IDENTITY_MAX)
		return -EINVAL;
	t = calloc(1, sizeof(*t));
	if (!t)
		return -ENOMEM;
	strcpy(t->identity, identity);
	memcpy(t->key, key, sizeof(t->key));
	r = tls_set_up(t, fd, server);
	if (r < 0)
		return r == GNUTLS_E_MEMORY_ERROR ? -ENOMEM : -EIO;
	r = stream_new(&s, steal_fd(&owned), &tls_ops);
	if (r < 0)
		return r;
	s->tls = steal_ptr(t);
	*ret = s;
	return 0;
}

static int export_secret(gnutls_session_t session, const char *label, const gnutls_datum_t *secret)
{
	struct tls_secrets *to = ((struct tls *)gnutls_session_get_ptr(session))->exported;
	const bool of_client = !strcmp(label, "CLIENT_TRAFFIC_SECRET_0");

	if (!of_client && strcmp(label, "SERVER_TRAFFIC_SECRET_0") != 0)
		return 0;
	if (secret->size != TLS_SECRET_SIZE)
		return -1;
	memcpy(of_client ? to->client : to->server, secret->data, TLS_SECRET_SIZE);
	to->count++;
	return 0;
}

void stream_tls_export_secrets(struct stream *s, struct tls_secrets *to)
{
	struct tls *t = s->tls;

	t->exported = to;
	gnutls_session_set_keylog_function(t->session, export_secret);
}

/* Our records count from 0. If GnuTLS had used that number, they would repeat its nonce. */
static bool is_key_unused(gnutls_session_t session, bool for_reading)
{
	static const uint8_t zero[8];
	uint8_t records[sizeof(zero)];

	return gnutls_record_get_state(session, for_reading, NULL, NULL, NULL, records) == 0 &&
	       memcmp(records, zero, sizeof(zero)) == 0;
}

bool stream_tls_can_hand_over(const struct stream *s)
{
	const struct tls *t = s->tls;

	assert(t->ready && t->exported);
	return t->exported->count == 2 &&
	       gnutls_protocol_get_version(t->session) == GNUTLS_TLS1_3 &&
	       gnutls_cipher_get(t->session) == GNUTLS_CIPHER_AES_128_GCM &&
	       is_key_unused(t->session, false) && is_key_unused(t->session, true);
}
