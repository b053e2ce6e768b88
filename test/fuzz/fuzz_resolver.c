/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parser of resolv.conf. The rewritten file must keep a server, must name no local one,
 * and must not change when it is rewritten again.
 */
#include "test/fuzz/fuzz.h"

#include "common/cleanup.h"
#include "common/config/resolver.h"

#define GATEWAY 0x0ad50001

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = strndup((const char *)data, size);
	_cleanup_free_ char *once = text ? resolver_rewrite(text, GATEWAY) : NULL;
	_cleanup_free_ char *twice = once ? resolver_rewrite(once, GATEWAY) : NULL;
	union socket_address a;
	struct in6_addr ip;

	fuzz_check(twice && !strcmp(once, twice));
	resolver_find_server(once, &a);
	fuzz_check(ntohs(a.in.sin_port) == 53);
	ip = socket_address_ip(&a);
	fuzz_check(!address_is_loopback(&ip) && !address_is_any(&ip) &&
		   !address_is_link_local(&ip));
	return 0;
}
