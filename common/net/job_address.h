/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The addresses of jobs with their own network. A job's address is a 32-bit number from its home's
 * pool. That number is its IPv4 address, and also the end of its IPv6 address. Homes may have equal
 * pools, so an address means something only together with its home.
 */
#ifndef MOSIX_COMMON_NET_JOB_ADDRESS_H
#define MOSIX_COMMON_NET_JOB_ADDRESS_H

#include <arpa/inet.h>
#include <stdint.h>

#define JOB_ADDRESS_PREFIX6 96 /* bits of the IPv6 address that all jobs have in common */
#define POOL_PREFIX_MIN 8
#define POOL_PREFIX_MAX 29

/* The network device through which the home node reaches its pool. */
#define GATEWAY_DEVICE "mosix0"
/* The relay answers name lookups at this port of the gateway. Only root can listen on it. */
#define GATEWAY_DNS_PORT 725

struct pool {
	uint32_t base;   /* the first address, in host byte order */
	uint32_t prefix; /* 0: no pool */
};

static inline uint32_t pool_size(struct pool p)
{
	return 1u << (32 - p.prefix);
}

/* Returns the pool that contains @address. Its prefix is 0 if @prefix is not valid. */
static inline struct pool pool_of(uint32_t address, uint32_t prefix)
{
	if (prefix < POOL_PREFIX_MIN || prefix > POOL_PREFIX_MAX)
		return (struct pool){0};
	return (struct pool){address & ~0u << (32 - prefix), prefix};
}

/* Returns the home node's own address in the pool. */
static inline uint32_t pool_gateway(struct pool p)
{
	return p.base + 1;
}

/* True if a job can have @address: it is in the pool, and not the first, gateway or last. */
static inline bool pool_has_job(struct pool p, uint32_t address)
{
	return p.prefix && address - p.base - 2 < pool_size(p) - 3;
}

struct address_text {
	char s[INET6_ADDRSTRLEN];
};

struct in6_addr job_address_ipv6(uint32_t address);
/* Returns the number in an IPv6 address of a job or in a mapped IPv4 address, or else 0. */
uint32_t job_address_of(const struct in6_addr *a);

/* Formats a job's address of @family, AF_INET or AF_INET6. */
struct address_text job_address_text(uint32_t address, int family);

/* Parses a pool such as "10.213.0.0/16". Returns false if it is not a valid one. */
bool pool_parse(const char *text, struct pool *ret);

#endif
