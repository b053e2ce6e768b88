/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Packs and unpacks the guest's state that travels with a job besides criu's images: its end of the
 * job link, the bytes waiting in pipes and terminal, the state of the main process, and what waits
 * at the sockets of its own network.
 */
#include <errno.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "job/guest/guest.h"

#define STATE_MAGIC 0x4a58534d /* "MSXJ" */
#define STATE_VERSION 2u       /* checkpoints store it: keep reading each version from 2 on */

/* Only the state of a job with its own network ends with this part. */
static int pack_sockets(const struct guest *g, struct packer *p)
{
	_cleanup_free_ uint8_t *data = NULL;
	size_t len;
	const int r = msg_pack(&g->network.sockets.state->base, &data, &len);

	if (r == 0)
		pack_blob(p, data, len);
	return r;
}

static int unpack_sockets(struct guest *g, struct unpacker *u, struct err *e)
{
	size_t len;
	const uint8_t *data = unpack_blob(u, ENGINE_STATE_MAX, &len);

	if (!u->failed)
		g->network.sockets.state = msg_unpack(&sockets__state__descriptor, data, len);
	return g->network.sockets.state
		       ? 0
		       : err_set(e, -EPROTO, "the source sent invalid state of sockets");
}

int guest_state_pack(struct guest *g, uint8_t **ret, size_t *ret_len)
{
	_cleanup_free_ uint8_t *link = NULL;
	struct packer p = {0};
	size_t len;
	int r;

	r = endpoint_pack(g->ep, &link, &len);
	if (r < 0)
		return r;
	pack_u32(&p, STATE_MAGIC);
	pack_u32(&p, STATE_VERSION);
	pack_u64(&p, g->job);
	pack_u32(&p, g->state_serial);
	pack_u64(&p, g->signal_seq);
	pack_u8(&p, g->stopped);
	pack_u64(&p, g->max_rss);
	pack_blob(&p, link, len);
	r = stdio_pack(&g->stdio, &p);
	if (r >= 0 && g->network.spec)
		r = pack_sockets(g, &p);
	if (r >= 0 && p.failed)
		r = -ENOMEM;
	if (r >= 0 && p.len > ENGINE_STATE_MAX)
		r = -EFBIG;
	if (r < 0) {
		free(p.data);
		return r;
	}
	*ret = p.data;
	*ret_len = p.len;
	return 0;
}

int guest_state_unpack(struct guest *g, const uint8_t *data, size_t len, struct err *e)
{
	_cleanup_(endpoint_freep) struct endpoint *ep = NULL;
	struct unpacker u = {.data = data, .len = len};
	uint32_t magic = unpack_u32(&u), version = unpack_u32(&u), serial;
	uint64_t job = unpack_u64(&u), signal_seq, max_rss;
	const uint8_t *link;
	size_t link_len;
	bool stopped;
	int r;

	serial = unpack_u32(&u);
	signal_seq = unpack_u64(&u);
	stopped = unpack_bool(&u);
	max_rss = unpack_u64(&u);
	link = unpack_blob(&u, ENGINE_STATE_MAX, &link_len);
	if (u.failed || magic != STATE_MAGIC || version != STATE_VERSION ||
	    (job != g->job && g->move.id))
		return err_set(
			e, -EPROTO,
			"the source sent guest state in a format unknown to this version of MOSIX");
	r = endpoint_unpack(&ep, link, link_len);
	if (r < 0)
		return err_sys(e, r, "the source sent invalid job link state");
	r = stdio_restore(&g->stdio, &u, &g->container, g->spec->uid, g->move.inherit,
			  &g->move.inherit_count, e);
	if (r >= 0 && g->network.spec)
		r = unpack_sockets(g, &u, e);
	if (r < 0)
		return r;
	endpoint_free(g->ep);
	g->ep = steal_ptr(ep);
	g->state_serial = serial;
	g->max_rss = max_rss;
	if (g->move.id) {
		g->signal_seq = signal_seq;
		g->stopped = stopped;
	} else {
		g->input_skip = endpoint_restart(g->ep);
	}
	return 0;
}
