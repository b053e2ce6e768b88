/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Derives a job's ports and key, and packs the request; see wire.h. */
#include "cli/rsh/wire.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/cluster_key.h"
#include "common/number.h"

static_assert(2 * RSH_CANDIDATES <= KEY_SIZE, "each port takes two bytes of a key");

static bool parse_key(const char *text, uint8_t ret[KEY_SIZE])
{
	const size_t digits = 2 * (size_t)KEY_SIZE;

	if (strspn(text, "0123456789abcdef") != digits || text[digits])
		return false;
	for (size_t i = 0; i < KEY_SIZE; i++)
		ret[i] = (uint8_t)number_after((char[]){text[2 * i], text[2 * i + 1], 0}, "", 16);
	return true;
}

int rsh_secret_load(struct rsh_secret *ret, struct err *e)
{
	const char *path = getenv("MOSIX_RSH_KEY_FILE");
	_cleanup_free_ char *text = NULL;
	uint8_t key[KEY_SIZE], ports[KEY_SIZE];

	if (!path || file_read_at(AT_FDCWD, path, 2 * (size_t)KEY_SIZE, &text, NULL) < 0 ||
	    !parse_key(text, key))
		return err_set(e, -EINVAL,
			       "MOSIX_RSH_KEY_FILE has no key of a job with --nodes; leave that "
			       "variable as the job gets it");
	if (key_derive(key, "rsh", ret->key) < 0 || key_derive(key, "rsh ports", ports) < 0)
		return err_sys(e, -EIO, "cannot derive the job's keys");
	for (size_t i = 0; i < RSH_CANDIDATES; i++)
		ret->ports[i] =
			(uint16_t)(RSH_PORT_FIRST +
				   le_get16(ports + 2 * i) % (RSH_PORT_LAST + 1 - RSH_PORT_FIRST));
	return 0;
}

int rsh_chan_new(struct chan **ret, int fd, bool is_server, const struct rsh_secret *s,
		 struct in_addr address)
{
	struct stream *stream;
	int r;

	(void)socket_set_int(fd, IPPROTO_TCP, TCP_NODELAY, 1);
	r = stream_new_bulk_tls(&stream, fd, is_server, inet_ntoa(address), s->key);
	return r < 0 ? r : chan_new(ret, stream, CHAN_FRAME_MAX, 2 * (size_t)CHAN_FRAME_MAX);
}

static void pack_string(struct packer *p, const char *text)
{
	pack_raw(p, text, strlen(text) + 1);
}

void rsh_request_pack(struct packer *p, const struct rsh_request *r)
{
	uint32_t argc = 0;

	while (r->argv[argc])
		argc++;
	pack_u32(p, r->umask);
	pack_u8(p, r->spreads_signals);
	pack_u32(p, argc);
	for (size_t i = 0; i < ARRAY_SIZE(r->limits); i++) {
		pack_u64(p, r->limits[i].rlim_cur);
		pack_u64(p, r->limits[i].rlim_max);
	}
	pack_string(p, r->directory);
	for (char **word = r->argv; *word; word++)
		pack_string(p, *word);
	for (char **variable = r->environment; *variable; variable++)
		pack_string(p, *variable);
}

static char *unpack_string(struct unpacker *u)
{
	return (char *)unpack_raw(u, u->failed ? 0 : strnlen((const char *)u->data, u->len) + 1);
}

int rsh_request_unpack(const uint8_t *body, size_t len, struct rsh_request *ret)
{
	struct unpacker u = {.data = body, .len = len};
	struct rsh_request r = {.umask = unpack_u32(&u)};
	const uint8_t spreads_signals = unpack_u8(&u);
	const uint32_t argc = unpack_u32(&u);
	size_t count = 0;

	for (size_t i = 0; i < ARRAY_SIZE(r.limits); i++) {
		r.limits[i].rlim_cur = unpack_u64(&u);
		r.limits[i].rlim_max = unpack_u64(&u);
	}
	r.directory = unpack_string(&u);
	r.spreads_signals = spreads_signals;
	if (u.failed || r.umask > 0777 || spreads_signals > 1 || body[len - 1])
		return -EPROTO;
	for (size_t i = 0; i < u.len; i++)
		count += !u.data[i];
	if (!argc || argc > count)
		return -EPROTO;
	r.argv = calloc(count + 2, sizeof(*r.argv));
	if (!r.argv)
		return -ENOMEM;
	r.environment = r.argv + argc + 1;
	for (size_t i = 0; i < count; i++)
		r.argv[i + (i >= argc)] = unpack_string(&u);
	*ret = r;
	return 0;
}
