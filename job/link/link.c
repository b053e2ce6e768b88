/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encodes and decodes the frames of the job link; link.h describes the format. */
#include "job/link/link.h"

#include <errno.h>

#include "common/pack.h"

void link_frame_pack(uint64_t job, uint32_t gen, const struct link_frame *f,
		     uint8_t ret[LINK_REF + LINK_HEADER])
{
	uint8_t *h = ret + LINK_REF;

	le_put(ret, job, 8);
	le_put(ret + 8, gen, 4);
	le_put(ret + 12, 0, 4);
	h[0] = (uint8_t)f->kind;
	h[1] = (uint8_t)(f->stream | (f->is_of_lane ? LINK_LANE : 0));
	le_put(h + 2, f->arg, 2);
	le_put(h + 4, f->len, 4);
	le_put(h + 8, f->seq, 8);
}

/* The number of valid streams and the body size for each kind. The endpoint checks the rest. */
static const struct {
	uint8_t streams;
	uint32_t len_min, len_max;
} link_limits[_LINK_KIND_MAX] = {
	[LINK_DATA] = {LINK_STREAM_END, 1, LINK_DATA_MAX},
	[LINK_ACK] = {LINK_STREAM_END, 0, 0},
	[LINK_EOF] = {LINK_STREAM_END, 0, 0},
	[LINK_HELLO] = {1, 8 * LINK_EXTRA, 8 * LINK_STREAM_END},
	[LINK_BROKEN] = {LINK_STREAM_END, 0, 0},
	[LINK_SIGNAL] = {1, 0, 0},
	[LINK_WINSIZE] = {1, 1, 64},
	[LINK_TERMIOS] = {1, 1, 64},
	[LINK_STOPPED] = {1, 0, 0},
	[LINK_CONT] = {1, 0, 0},
	[LINK_ENDED] = {1, 0, 0},
	[LINK_GROUND] = {1, 0, 0},
	[LINK_OFFSET] = {1, 8, 8},
	[LINK_KILL] = {1, 4, 4},
	[LINK_KILLED] = {1, 0, 0},
	[LINK_KEYS] = {1, 0, 64},
	[LINK_WANT] = {1, LINK_WANT_SIZE, LINK_WANT_SIZE},
	[LINK_FLUSH] = {1, 8, 8},
	[LINK_LEADS] = {1, 0, 0},
	[LINK_ORPHANS] = {1, 0, 0},
	[LINK_CALL] = {1, 8 * LINK_CALL_WORDS, 8 * LINK_CALL_WORDS},
	[LINK_RESULT] = {1, 8, 8},
	[LINK_DESCENDANT] = {1, 4, 4},
	[LINK_BEGIN] = {1, 0, 0},
};

int link_frame_unpack(const uint8_t *body, size_t len, uint64_t *ret_job, uint32_t *ret_gen,
		      struct link_frame *ret)
{
	struct unpacker u = {.data = body, .len = len};
	struct link_frame f = {0};
	uint64_t job = unpack_u64(&u);
	uint32_t gen = unpack_u32(&u);
	uint8_t kind;

	(void)unpack_u32(&u);
	kind = unpack_u8(&u);
	f.stream = unpack_u8(&u);
	f.is_of_lane = f.stream & LINK_LANE;
	f.stream &= LINK_LANE - 1;
	f.arg = unpack_u16(&u);
	f.len = unpack_u32(&u);
	f.seq = unpack_u64(&u);
	f.data = unpack_raw(&u, f.len);
	if (u.failed || u.len || !kind || kind >= _LINK_KIND_MAX)
		return -EPROTO;
	f.kind = (enum link_kind)kind;
	if (f.stream >= link_limits[kind].streams || f.len < link_limits[kind].len_min ||
	    f.len > link_limits[kind].len_max || (f.stream == LINK_CONTROL && kind != LINK_ACK))
		return -EPROTO;

	*ret_job = job;
	*ret_gen = gen;
	*ret = f;
	return 0;
}
