/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements TLS streams for bulk traffic (stream.h). GnuTLS makes the handshake, and hands over
 * its secrets as it would to kernel TLS. From then on the cipher (tls_record.h) works directly
 * between the caller's buffer and a batch of records, which one system call reads or writes.
 *
 * That halves the CPU time, and lets another process make the handshake. The price is a record
 * layer of our own and a second crypto library. Remove them when kernel TLS comes close.
 */
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/handshake.h"
#include "common/net/stream_ops.h"

#define BATCH_SIZE (17 * TLS_RECORD_MAX) /* four full frames of the relay */
#define RECORDS_PER_KEY (1u << 23)       /* RFC 8446 allows about 2^24.5 */

static const uint8_t close_notify[] = {1, 0};
static const uint8_t key_update[] = {24, 0, 0, 1, 0}; /* a last byte of 1 asks for one in return */

struct direction {
	struct tls_key key;
	int error; /* the negative errno that has ended it, or 0 */
	size_t head, tail;
	uint8_t *batch; /* BATCH_SIZE bytes, which only a peer with the key gets */
};

struct bulk_tls {
	struct handshake *handshake; /* NULL once that is done */
	bool server;

	struct direction in;
	const uint8_t *rest; /* decrypted bytes in the batch for which the reader had no room */
	size_t rest_len;
	bool closed; /* close_notify has come */

	struct direction out;
	size_t unsent; /* the caller's bytes that are in the batch */
	uint64_t records_per_key;
	atomic_bool is_update_asked; /* the reader tells the writer, which may be another thread */
};

static int socket_error(void)
{
	if (errno == EAGAIN || errno == EINTR)
		return -EAGAIN;
	return stream_is_silence(errno) ? -ETIMEDOUT : -ECONNRESET;
}

static ssize_t keep_error(struct direction *d, ssize_t result)
{
	if (result < 0 && result != -EAGAIN)
		d->error = (int)result;
	return result;
}

static void direction_done(struct direction *d)
{
	tls_key_done(&d->key);
	free(steal_ptr(d->batch));
}

static int direction_init(struct direction *d, const uint8_t secret[TLS_SECRET_SIZE])
{
	direction_done(d);
	d->batch = malloc(BATCH_SIZE);
	return d->batch ? tls_key_init(&d->key, secret) : -ENOMEM;
}

static int bulk_handshake(struct stream *s)
{
	struct bulk_tls *b = s->tls;
	struct tls_secrets t;
	int r = b->handshake ? handshake_advance(b->handshake, &t) : 0;

	if (r != 0 || !b->handshake)
		return r;
	r = direction_init(&b->in, b->server ? t.client : t.server);
	if (r == 0)
		r = direction_init(&b->out, b->server ? t.server : t.client);
	explicit_bzero(&t, sizeof(t));
	if (r < 0)
		return r;
	b->handshake = handshake_free(b->handshake);
	s->wait_fd = -1;
	b->in.error = b->out.error = 0;
	b->records_per_key = TEST_NUMBER("tls/records-per-key", RECORDS_PER_KEY);
	return 0;
}

/* ------------------------------------------------------------------ reading */

static ssize_t next_record_size(const struct direction *in)
{
	return in->batch ? tls_record_size(in->batch + in->head, in->tail - in->head) : 0;
}

static int receive_batch(struct direction *in, int fd)
{
	ssize_t n;

	memmove(in->batch, in->batch + in->head, in->tail - in->head);
	in->tail -= in->head;
	in->head = 0;
	n = recv(fd, in->batch + in->tail, BATCH_SIZE - in->tail, 0);
	if (n <= 0)
		return n < 0 ? socket_error() : -ECONNRESET;
	in->tail += (size_t)n;
	return 0;
}

/* No other messages can come, because the handshake rules out tickets and certificates. */
static int take_message(struct bulk_tls *b, uint8_t type, const uint8_t *m, size_t len)
{
	if (type == TLS_ALERT && len == sizeof(close_notify) && m[1] == close_notify[1]) {
		b->closed = true;
		return 0;
	}
	if (type != TLS_HANDSHAKE || len != sizeof(key_update) ||
	    memcmp(m, key_update, len - 1) != 0 || m[len - 1] > 1)
		return -EPROTO;
	if (m[len - 1])
		atomic_store(&b->is_update_asked, true);
	return tls_key_update(&b->in.key);
}

static ssize_t take_rest(struct bulk_tls *b, uint8_t *buf, size_t len)
{
	if (len > b->rest_len)
		len = b->rest_len;
	memcpy(buf, b->rest, len);
	b->rest += len;
	b->rest_len -= len;
	return (ssize_t)len;
}

/* Returns the number of bytes that the next record has put into @buf, or a negative errno. */
static ssize_t take_record(struct bulk_tls *b, size_t size, uint8_t *buf, size_t len)
{
	uint8_t *record = b->in.batch + b->in.head, type;
	uint8_t *content = size - TLS_HEADER - TLS_TAG <= len ? buf : record + TLS_HEADER;
	const ssize_t n = tls_record_open(&b->in.key, record, size, content, &type);

	b->in.head += size;
	if (n < 0)
		return n;
	if (type != TLS_DATA)
		return take_message(b, type, content, (size_t)n);
	if (content == buf)
		return n;
	b->rest = content;
	b->rest_len = (size_t)n;
	return take_rest(b, buf, len);
}

static ssize_t bulk_read(struct stream *s, void *buf, size_t len)
{
	struct bulk_tls *b = s->tls;
	ssize_t n = b->in.error;

	if (b->rest_len)
		return take_rest(b, buf, len);
	if (!n && !b->closed && !next_record_size(&b->in))
		n = receive_batch(&b->in, s->fd);
	while (!n && !b->closed && !b->rest_len) {
		n = next_record_size(&b->in);
		if (n >= 0)
			n = n ? take_record(b, (size_t)n, buf, len) : -EAGAIN;
	}
	return keep_error(&b->in, n);
}

/* poll() reports the rest of an incomplete record, so that one does not count. */
static size_t bulk_pending(const struct stream *s)
{
	const struct bulk_tls *b = s->tls;

	return b->rest_len ? b->rest_len : next_record_size(&b->in) != 0;
}

/* ------------------------------------------------------------------ writing */

static int add_record(struct direction *out, enum tls_content type, const void *content, size_t len)
{
	const ssize_t n = tls_record_seal(&out->key, type, content, len, out->batch + out->tail);

	out->tail += n < 0 ? 0 : (size_t)n;
	return n < 0 ? (int)n : 0;
}

static int update_key(struct bulk_tls *b)
{
	const int r = add_record(&b->out, TLS_HANDSHAKE, key_update, sizeof(key_update));

	return r < 0 ? r : tls_key_update(&b->out.key);
}

static int fill_batch(struct bulk_tls *b, const uint8_t *buf, size_t len)
{
	const bool is_asked = atomic_exchange(&b->is_update_asked, false);
	int r = is_asked || b->out.key.records >= b->records_per_key ? update_key(b) : 0;

	while (r == 0 && b->unsent < len && b->out.tail + TLS_RECORD_MAX <= BATCH_SIZE) {
		const size_t part =
			len - b->unsent < TLS_CONTENT_MAX ? len - b->unsent : TLS_CONTENT_MAX;

		r = add_record(&b->out, TLS_DATA, buf + b->unsent, part);
		b->unsent += part;
	}
	return r;
}

static int send_batch(struct direction *out, int fd)
{
	const ssize_t n = send(fd, out->batch + out->head, out->tail - out->head, MSG_NOSIGNAL);

	if (n < 0)
		return socket_error();
	out->head += (size_t)n;
	if (out->head < out->tail)
		return -EAGAIN;
	out->head = out->tail = 0;
	return 0;
}

static ssize_t bulk_write(struct stream *s, const void *buf, size_t len)
{
	struct bulk_tls *b = s->tls;
	ssize_t n = b->out.error;

	if (!n && !b->out.tail)
		n = fill_batch(b, buf, len);
	if (!n)
		n = send_batch(&b->out, s->fd);
	if (!n) {
		n = (ssize_t)b->unsent;
		b->unsent = 0;
	}
	return keep_error(&b->out, n);
}

/* ------------------------------------------------------------------ lifecycle */

static void bulk_done(struct stream *s)
{
	struct bulk_tls *b = s->tls;

	/* Send no close_notify after a part of the data: the peer must see a cut connection. */
	if (!b->out.error && !b->out.tail &&
	    add_record(&b->out, TLS_ALERT, close_notify, sizeof(close_notify)) == 0)
		(void)send_batch(&b->out, s->fd);
	handshake_free(b->handshake);
	direction_done(&b->in);
	direction_done(&b->out);
	free(steal_ptr(s->tls));
}

static const struct stream_ops bulk_ops = {
	.handshake = bulk_handshake,
	.read = bulk_read,
	.write = bulk_write,
	.pending = bulk_pending,
	.done = bulk_done,
};

int stream_new_bulk_tls(struct stream **ret, int fd, bool server, const char *identity,
			const uint8_t key[STREAM_KEY_SIZE])
{
	_cleanup_free_ struct bulk_tls *b = calloc(1, sizeof(*b));
	_cleanup_fd_ int owned = fd;
	int r = b ? fd_set_nonblock(fd, true) : -ENOMEM;

	if (r == 0)
		r = handshake_new(&b->handshake, fd, server, identity, key);
	if (r < 0)
		return r;
	r = stream_new(ret, steal_fd(&owned), &bulk_ops);
	if (r < 0) {
		handshake_free(b->handshake);
		return r;
	}
	b->server = server;
	b->in.error = b->out.error = -ENOTCONN;
	(*ret)->wait_fd = handshake_fd(b->handshake);
	(*ret)->tls = steal_ptr(b);
	return 0;
}
