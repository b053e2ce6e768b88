/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encodes and decodes the frames between relays; see frame.h. */
#include "relay/frame.h"

#include <endian.h>
#include <unistd.h>

static_assert(FRAME_HEADER == 16, "the header has no padding");

/* The conversion is the same in both directions. */
static struct frame_header swap_to_little_endian(struct frame_header h)
{
	h.home = htole16(h.home);
	h.origin = htole16(h.origin);
	h.to = htole32(h.to);
	h.gen = htole32(h.gen);
	return h;
}

void frame_header_write(const struct frame_header *h, uint8_t *frame)
{
	const struct frame_header wire = swap_to_little_endian(*h);

	memcpy(frame, &wire, sizeof(wire));
}

bool frame_header_read(const uint8_t *frame, size_t len, struct frame_header *ret)
{
	if (len < FRAME_HEADER)
		return false;
	memcpy(ret, frame, sizeof(*ret));
	*ret = swap_to_little_endian(*ret);
	return true;
}

bool packet_parse(struct packet *p)
{
	const size_t headers = FRAME_HEADER + TUN_HEADER;

	return p->len > headers && p->len <= FRAME_PACKET_MAX &&
	       ip_packet_read(p->frame + headers, p->len - headers, &p->ip);
}

bool packet_read(int tun, struct packet *ret)
{
	static uint8_t frame[FRAME_PACKET_MAX];
	ssize_t n;

	while ((n = read(tun, frame + FRAME_HEADER, sizeof(frame) - FRAME_HEADER)) > 0) {
		*ret = (struct packet){.frame = frame, .len = FRAME_HEADER + (size_t)n};
		if (packet_parse(ret))
			return true;
	}
	return false;
}

bool packet_write(int tun, const struct packet *p)
{
	return write(tun, p->frame + FRAME_HEADER, p->len - FRAME_HEADER) > 0;
}
