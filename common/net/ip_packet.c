/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes IP packets (ip_packet.h), after RFC 768, 791, 8200 and 9293. */
#include "common/net/ip_packet.h"

#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netinet/udp.h>

#define HOP_LIMIT 64

/* ------------------------------------------------------------------ reading */

static void read_transport(uint8_t protocol, const uint8_t *buf, size_t len, struct ip_packet *p)
{
	struct tcphdr tcp;
	struct udphdr udp;
	size_t header;

	if (protocol == IPPROTO_TCP && len >= sizeof(tcp)) {
		memcpy(&tcp, buf, sizeof(tcp));
		header = tcp.th_off * 4u;
		if (header < sizeof(tcp) || header > len)
			return;
		p->flags = tcp.th_flags;
		p->seq = ntohl(tcp.th_seq);
		p->ack = ntohl(tcp.th_ack);
		p->window = ntohs(tcp.th_win);
	} else if (protocol == IPPROTO_UDP && len >= sizeof(udp)) {
		header = sizeof(udp);
	} else {
		return;
	}
	/* TCP has its ports where UDP has them. */
	memcpy(&udp, buf, sizeof(udp));
	p->flow.remote_port = udp.uh_sport;
	p->flow.local_port = udp.uh_dport;
	p->protocol = protocol;
	p->data = buf + header;
	p->len = len - header;
}

static bool read_ipv4(const uint8_t *buf, size_t len, struct ip_packet *p)
{
	struct iphdr ip;
	size_t header;

	memcpy(&ip, buf, sizeof(ip));
	header = ip.ihl * 4u;
	if (header < sizeof(ip) || header > len)
		return false;
	p->flow.remote = address_mapped(&ip.saddr);
	p->flow.local = address_mapped(&ip.daddr);
	if (!(ntohs(ip.frag_off) & (IP_MF | IP_OFFMASK)))
		read_transport(ip.protocol, buf + header, len - header, p);
	return true;
}

static bool read_ipv6(const uint8_t *buf, size_t len, struct ip_packet *p)
{
	struct ip6_hdr ip;

	memcpy(&ip, buf, sizeof(ip));
	/* A mapped address would pass for an IPv4 address. */
	if (IN6_IS_ADDR_V4MAPPED(&ip.ip6_src) || IN6_IS_ADDR_V4MAPPED(&ip.ip6_dst))
		return false;
	p->flow.remote = ip.ip6_src;
	p->flow.local = ip.ip6_dst;
	read_transport(ip.ip6_nxt, buf + sizeof(ip), len - sizeof(ip), p);
	return true;
}

bool ip_packet_read(const uint8_t *buf, size_t len, struct ip_packet *ret)
{
	*ret = (struct ip_packet){0};
	if (len >= sizeof(struct iphdr) && buf[0] >> 4 == 4)
		return read_ipv4(buf, len, ret);
	return len >= sizeof(struct ip6_hdr) && buf[0] >> 4 == 6 && read_ipv6(buf, len, ret);
}

/* ------------------------------------------------------------------ writing */

static uint32_t sum_words(uint32_t sum, const void *data, size_t len)
{
	const uint8_t *bytes = data;

	for (size_t i = 0; i < len; i++)
		sum += i % 2 ? bytes[i] : (uint32_t)bytes[i] << 8;
	return sum;
}

/* Returns the checksum in network byte order. Never 0, which to UDP means that there is none. */
static uint16_t finish_sum(uint32_t sum)
{
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	return sum == 0xffff ? 0xffff : htons((uint16_t)~sum);
}

static size_t write_ip(const struct ip_packet *p, size_t payload, uint8_t *buf)
{
	struct iphdr v4 = {.version = 4, .ihl = 5, .ttl = HOP_LIMIT, .protocol = p->protocol};
	struct ip6_hdr v6 = {.ip6_src = p->flow.remote, .ip6_dst = p->flow.local};

	if (flow_family(&p->flow) == AF_INET6) {
		v6.ip6_vfc = 6 << 4;
		v6.ip6_plen = htons((uint16_t)payload);
		v6.ip6_nxt = p->protocol;
		v6.ip6_hlim = HOP_LIMIT;
		memcpy(buf, &v6, sizeof(v6));
		return sizeof(v6);
	}
	v4.tot_len = htons((uint16_t)(sizeof(v4) + payload));
	v4.saddr = p->flow.remote.s6_addr32[3];
	v4.daddr = p->flow.local.s6_addr32[3];
	v4.check = finish_sum(sum_words(0, &v4, sizeof(v4)));
	memcpy(buf, &v4, sizeof(v4));
	return sizeof(v4);
}

/* Writes the header without its checksum. Returns the offset of that checksum. */
static size_t write_transport(const struct ip_packet *p, size_t header, uint8_t *buf)
{
	struct udphdr udp = {.uh_sport = p->flow.remote_port, .uh_dport = p->flow.local_port};
	struct tcphdr tcp = {.th_sport = udp.uh_sport, .th_dport = udp.uh_dport};

	if (p->protocol == IPPROTO_UDP) {
		udp.uh_ulen = htons((uint16_t)(header + p->len));
		memcpy(buf, &udp, sizeof(udp));
		return offsetof(struct udphdr, uh_sum);
	}
	tcp.th_seq = htonl(p->seq);
	tcp.th_ack = htonl(p->ack);
	tcp.th_off = header / 4 & 0xf;
	tcp.th_flags = p->flags;
	tcp.th_win = htons(p->window);
	memcpy(buf, &tcp, sizeof(tcp));
	if (p->options_len)
		memcpy(buf + sizeof(tcp), p->options, p->options_len);
	return offsetof(struct tcphdr, th_sum);
}

size_t ip_packet_write(const struct ip_packet *p, uint8_t *buf)
{
	const size_t header = p->protocol == IPPROTO_UDP ? sizeof(struct udphdr)
							 : sizeof(struct tcphdr) + p->options_len;
	const size_t payload = header + p->len, ip = write_ip(p, payload, buf);
	const size_t addresses = flow_family(&p->flow) == AF_INET ? 2 * 4 : 2 * 16;
	const size_t sum_at = write_transport(p, header, buf + ip);
	uint16_t sum;

	if (p->len)
		memcpy(buf + ip + header, p->data, p->len);
	/* Both IP headers end with the addresses, which the checksum covers too. */
	sum = finish_sum(sum_words(p->protocol + (uint32_t)payload, buf + ip - addresses,
				   addresses + payload));
	memcpy(buf + ip + sum_at, &sum, sizeof(sum));
	return ip + payload;
}
