/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading and writing IP packets, and checks their checksums as a receiver would. */
#include "common/array.h"
#include "common/net/ip_packet.h"
#include "policy/random.h"
#include "test/unit/harness.h"

#define DATA_MAX (IP_PAYLOAD_MAX - IP_HEADERS_MAX)

static uint8_t buf[IP_HEADERS_MAX + IP_PAYLOAD_MAX];
static struct random generator;

static void fill(void *to, size_t len)
{
	for (size_t i = 0; i < len; i++)
		((uint8_t *)to)[i] = (uint8_t)random_next(&generator);
}

static unsigned int word_at(const uint8_t *p)
{
	return p[0] << 8 | p[1];
}

/* Takes the bytes as one large number modulo 65535, which equals their sum by RFC 1071. */
static unsigned int remainder_of(const uint8_t *p, size_t len)
{
	unsigned int rest = 0;

	for (size_t i = 0; i < len + len % 2; i++)
		rest = (rest * 256 + (i < len ? p[i] : 0)) % 65535;
	return rest;
}

static void check_lengths_and_sums(const struct ip_packet *p, size_t len)
{
	const bool v4 = flow_family(&p->flow) == AF_INET;
	const size_t header = v4 ? 20 : 40, payload = len - header;
	const unsigned int addresses = v4 ? remainder_of(buf + 12, 8) : remainder_of(buf + 8, 32);

	assert_int_equal(word_at(buf + (v4 ? 2 : 4)), v4 ? len : payload);
	if (v4)
		assert_int_equal(remainder_of(buf, header), 0);
	assert_int_equal((addresses + p->protocol + payload + remainder_of(buf + header, payload)) %
				 65535,
			 0);
	if (p->protocol == IPPROTO_UDP) {
		assert_int_equal(word_at(buf + header + 4), payload);
		assert_int_not_equal(word_at(buf + header + 6), 0);
	}
}

static struct ip_packet random_packet(int family, uint8_t protocol, size_t len)
{
	static uint8_t data[DATA_MAX], options[40];
	struct ip_packet p = {.protocol = protocol, .data = data, .len = len};

	fill(&p.flow, sizeof(p.flow));
	fill(data, len);
	if (family == AF_INET) {
		p.flow.local = address_mapped(&p.flow.local);
		p.flow.remote = address_mapped(&p.flow.remote);
	}
	if (protocol == IPPROTO_UDP)
		return p;
	fill(&p.flags, sizeof(p.flags));
	fill(&p.seq, sizeof(p.seq));
	fill(&p.ack, sizeof(p.ack));
	fill(&p.window, sizeof(p.window));
	fill(options, sizeof(options));
	p.options = options;
	p.options_len = 4 * random_below(&generator, 11);
	return p;
}

static void test_write_then_read(void **state)
{
	for (int i = 0; i < 2000; i++) {
		const struct ip_packet p =
			random_packet(i & 1 ? AF_INET : AF_INET6, i & 2 ? IPPROTO_TCP : IPPROTO_UDP,
				      i < 4 ? DATA_MAX : random_below(&generator, 200));
		const size_t len = ip_packet_write(&p, buf);
		struct ip_packet back;

		assert_true(len <= IP_HEADERS_MAX + p.len);
		check_lengths_and_sums(&p, len);
		assert_true(ip_packet_read(buf, len, &back));
		assert_memory_equal(&back.flow, &p.flow, sizeof(p.flow));
		assert_true(back.protocol == p.protocol && back.flags == p.flags);
		assert_true(back.seq == p.seq && back.ack == p.ack && back.window == p.window);
		assert_int_equal(back.len, p.len);
		assert_memory_equal(back.data, p.data, p.len);
	}
}

/* One of these datagrams has the checksum 0, which UDP must send as 0xffff. */
static void test_every_checksum(void **state)
{
	struct ip_packet p = random_packet(AF_INET, IPPROTO_UDP, 2);

	for (uint32_t i = 0; i <= UINT16_MAX; i++) {
		const uint16_t data = (uint16_t)i;

		p.data = (const uint8_t *)&data;
		check_lengths_and_sums(&p, ip_packet_write(&p, buf));
	}
}

static void test_known_bytes(void **state)
{
	/* A SYN from 192.0.2.1:40000 to 10.213.0.2:80, with 4 bytes of IP options and of data. */
	static const uint8_t syn[] =
		"\x46\0\0\x30\0\0\x40\0\x40\x06\0\0\xc0\0\x02\x01\x0a\xd5\0\x02"
		"\x01\x01\x01\x01"
		"\x9c\x40\0\x50\0\0\x01\x02\0\0\0\x03\x50\x02\x10\0\0\0\0\0"
		"data";
	struct ip_packet p;

	assert_true(ip_packet_read(syn, sizeof(syn) - 1, &p));
	assert_int_equal(ntohl(p.flow.remote.s6_addr32[3]), 0xc0000201);
	assert_int_equal(ntohl(p.flow.local.s6_addr32[3]), 0x0ad50002);
	assert_true(ntohs(p.flow.remote_port) == 40000 && ntohs(p.flow.local_port) == 80);
	assert_true(p.seq == 0x102 && p.ack == 3 && p.flags == TH_SYN && p.window == 0x1000);
	assert_int_equal(p.len, 4);
	assert_memory_equal(p.data, "data", 4);
}

static void test_truncated(void **state)
{
	for (int i = 0; i < 4; i++) {
		const struct ip_packet p = random_packet(i & 1 ? AF_INET : AF_INET6,
							 i & 2 ? IPPROTO_TCP : IPPROTO_UDP, 0);
		struct ip_packet back;

		for (size_t len = ip_packet_write(&p, buf); len-- > 0;) {
			assert_int_equal(ip_packet_read(buf, len, &back), len >= (i & 1 ? 20 : 40));
			assert_int_equal(back.protocol, 0);
		}
	}
}

static void test_odd_headers(void **state)
{
	static const struct {
		int family, at, value;
		bool is_ip;
	} changes[] = {
		{AF_INET, 0, 0x55, false}, /* version */
		{AF_INET, 0, 0x44, false}, /* header too short */
		{AF_INET, 0, 0x4f, false}, /* header beyond the end */
		{AF_INET, 6, 0x20, true},  /* first fragment */
		{AF_INET, 7, 0x01, true},  /* later fragment */
		{AF_INET, 9, IPPROTO_ICMP, true},
		{AF_INET, 32, 0x40, true}, /* TCP header too short */
		{AF_INET, 32, 0xf0, true}, /* TCP header beyond the end */
		{AF_INET6, 6, IPPROTO_FRAGMENT, true},
	};

	for (size_t i = 0; i < ARRAY_SIZE(changes); i++) {
		struct ip_packet p = random_packet(changes[i].family, IPPROTO_TCP, 0), back;
		size_t len;

		p.options_len = 0;
		len = ip_packet_write(&p, buf);
		buf[changes[i].at] = (uint8_t)changes[i].value;
		assert_int_equal(ip_packet_read(buf, len, &back), changes[i].is_ip);
		assert_true(!back.protocol && !back.flags && !back.flow.local_port);
		if (changes[i].is_ip)
			assert_memory_equal(&back.flow.local, &p.flow.local, sizeof(p.flow.local));
	}
}

static void test_mapped_address_in_ipv6(void **state)
{
	const struct ip_packet p = random_packet(AF_INET6, IPPROTO_UDP, 0);
	const struct in6_addr mapped = address_mapped("\x0a\xd5\x00\x02");
	struct ip_packet back;

	for (size_t at = 8; at <= 24; at += sizeof(mapped)) {
		const size_t len = ip_packet_write(&p, buf);

		memcpy(buf + at, &mapped, sizeof(mapped));
		assert_false(ip_packet_read(buf, len, &back));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_write_then_read),
		cmocka_unit_test(test_every_checksum),
		cmocka_unit_test(test_known_bytes),
		cmocka_unit_test(test_truncated),
		cmocka_unit_test(test_odd_headers),
		cmocka_unit_test(test_mapped_address_in_ipv6),
	};

	random_seed(&generator, 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
