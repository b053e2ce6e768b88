/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts the addresses of jobs; see job_address.h. */
#include "common/net/job_address.h"

#include <string.h>

#include "common/number.h"

/* fd6d:6f73:6978::/96, a unique local prefix (RFC 4193) that spells "mosix". */
static const uint8_t prefix6[JOB_ADDRESS_PREFIX6 / 8] = {0xfd, 'm', 'o', 's', 'i', 'x'};

struct in6_addr job_address_ipv6(uint32_t address)
{
	struct in6_addr a;

	memcpy(a.s6_addr, prefix6, sizeof(prefix6));
	a.s6_addr32[3] = htonl(address);
	return a;
}

uint32_t job_address_of(const struct in6_addr *a)
{
	if (IN6_IS_ADDR_V4MAPPED(a) || !memcmp(a, prefix6, sizeof(prefix6)))
		return ntohl(a->s6_addr32[3]);
	return 0;
}

struct address_text job_address_text(uint32_t address, int family)
{
	const struct in6_addr a = job_address_ipv6(address);
	struct address_text t;

	inet_ntop(family, a.s6_addr + (family == AF_INET ? sizeof(prefix6) : 0), t.s, sizeof(t.s));
	return t;
}

bool pool_parse(const char *text, struct pool *ret)
{
	const char *slash = strchr(text, '/');
	char address[INET_ADDRSTRLEN] = "";
	int64_t prefix;
	struct in_addr base;
	struct pool p;

	if (!slash || (size_t)(slash - text) >= sizeof(address))
		return false;
	memcpy(address, text, (size_t)(slash - text));
	prefix = number_parse_lax(slash + 1, 0, 32);
	if (prefix < 0 || inet_pton(AF_INET, address, &base) != 1)
		return false;
	p = pool_of(ntohl(base.s_addr), (uint32_t)prefix);
	if (!p.prefix || p.base != ntohl(base.s_addr))
		return false;
	if (p.base >> 24 == 0 || p.base >> 24 == IN_LOOPBACKNET || p.base >= INADDR_UNSPEC_GROUP)
		return false;
	*ret = p;
	return true;
}
