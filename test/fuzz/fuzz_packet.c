/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the reader of IP packets. The data must lie inside the input, and a TCP or UDP packet must
 * read the same after it has been written again.
 */
#include "test/fuzz/fuzz.h"

#include "common/cleanup.h"
#include "common/net/ip_packet.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ uint8_t *buf = NULL;
	struct ip_packet p, again;

	if (size > IP_PAYLOAD_MAX || !ip_packet_read(data, size, &p))
		return 0;
	fuzz_check(IN6_IS_ADDR_V4MAPPED(&p.flow.local) == (data[0] >> 4 == 4));
	fuzz_check(IN6_IS_ADDR_V4MAPPED(&p.flow.remote) == (data[0] >> 4 == 4));
	if (!p.protocol) {
		fuzz_check(!p.len && !p.flags && !p.flow.local_port && !p.flow.remote_port);
		return 0;
	}
	fuzz_check(p.len < size && p.data + p.len == data + size);
	buf = malloc(IP_HEADERS_MAX + p.len);
	fuzz_check(buf && ip_packet_read(buf, ip_packet_write(&p, buf), &again));
	fuzz_check(!memcmp(&again.flow, &p.flow, sizeof(p.flow)) && again.protocol == p.protocol);
	fuzz_check(again.flags == p.flags && again.seq == p.seq && again.ack == p.ack);
	fuzz_check(again.len == p.len && !memcmp(again.data, p.data, p.len));
	return 0;
}
