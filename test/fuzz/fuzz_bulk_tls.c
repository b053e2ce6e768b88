/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the reader of bulk TLS streams with a peer that has the keys. The first byte is the size
 * of the reader's buffer. Each record follows as its type, the position of a byte to damage (0 for
 * none), its length and its content. The reader must return no more than came before the damage.
 */
#include "test/fuzz/fuzz.h"

#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/stream_ops.h"

#define INPUT_MAX 400 /* the socket holds its records, however short they are */

static struct stream *connect_reader(struct tls_key *ret_key, int *ret_fd)
{
	static const uint8_t key[STREAM_KEY_SIZE];
	_cleanup_(stream_freep) struct stream *peer = NULL;
	struct tls_secrets secrets = {0};
	struct stream *reader;
	int fds[2];

	fuzz_check(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) == 0);
	fuzz_check(stream_new_bulk_tls(&reader, fds[0], true, "fuzz", key) == 0);
	fuzz_check(stream_new_tls(&peer, fds[1], false, "fuzz", key) == 0);
	stream_tls_export_secrets(peer, &secrets);
	while (stream_handshake(peer) > 0)
		fuzz_check(stream_handshake(reader) > 0);
	fuzz_check(stream_handshake(reader) == 0 && tls_key_init(ret_key, secrets.client) == 0);
	*ret_fd = steal_fd(&peer->fd);
	return reader;
}

/* Returns the number of bytes of content before the first damaged record. */
static size_t send_records(int fd, struct tls_key *k, const uint8_t *data, size_t size)
{
	bool damaged = false;
	size_t intact = 0;

	for (size_t at = 0; at + 3 <= size && at + 3 + data[at + 2] <= size;
	     at += 3u + data[at + 2]) {
		const uint8_t type = data[at], damage = data[at + 1], len = data[at + 2];
		uint8_t record[TLS_RECORD_MAX];
		const ssize_t n = tls_record_seal(k, type, data + at + 3, len, record);

		fuzz_check(n > 0);
		if (damage)
			record[(damage - 1) % n] ^= 1;
		damaged |= damage != 0;
		intact += damaged ? 0 : len;
		fuzz_check(fd_write_full(fd, record, (size_t)n) == 0);
		fuzz_check(type != TLS_HANDSHAKE || tls_key_update(k) == 0);
	}
	return intact;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_(tls_key_done) struct tls_key key = {0};
	_cleanup_(stream_freep) struct stream *reader = NULL;
	_cleanup_free_ uint8_t *buf = NULL;
	size_t intact, got = 0;
	ssize_t n;
	int fd;

	if (size < 1 || size > INPUT_MAX || !data[0])
		return 0;
	buf = malloc(data[0]);
	reader = connect_reader(&key, &fd);
	intact = send_records(fd, &key, data + 1, size - 1);
	fd_close(fd);
	while ((n = stream_read(reader, buf, data[0])) > 0 || n == -EAGAIN)
		got += n > 0 ? (size_t)n : 0;
	fuzz_check(got <= intact && (n == 0 || n == -EPROTO || n == -ECONNRESET));
	fuzz_check(stream_read(reader, buf, data[0]) == n);
	return 0;
}
