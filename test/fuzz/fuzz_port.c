/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parsers of published ports and of pools. An accepted value must be valid, and must
 * parse to the same value after it has been printed.
 */
#include "test/fuzz/fuzz.h"

#include <errno.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/net/job_address.h"
#include "common/net/message.h"
#include "common/net/published_port.h"

static void check_pool(const char *text)
{
	struct pool p, again;
	char printed[64];

	if (!pool_parse(text, &p))
		return;
	fuzz_check(p.prefix >= POOL_PREFIX_MIN && p.prefix <= POOL_PREFIX_MAX);
	fuzz_check(p.base % pool_size(p) == 0 && pool_has_job(p, pool_gateway(p) + 1));
	snprintf(printed, sizeof(printed), "%s/%u", job_address_text(p.base, AF_INET).s, p.prefix);
	fuzz_check(pool_parse(printed, &again) && !memcmp(&again, &p, sizeof(p)));
}

static Mosix__JobNetwork *parse_ports(const char *text)
{
	Mosix__JobNetwork *n = msg_unpack(&mosix__job_network__descriptor, NULL, 0);
	struct err e = {0};
	int r;

	fuzz_check(n);
	r = published_port_parse(n, text, &e);
	fuzz_check(r == 0 ? n->n_ports > 0 : r == -EINVAL && !n->n_ports && e.text[0]);
	fuzz_check(n->n_ports <= PUBLISHED_PORTS_MAX);
	return n;
}

static void check_port(const Mosix__PublishedPort *p)
{
	const struct port_text text = published_port_text(p);
	_cleanup_(msg_freep) Mosix__JobNetwork *again = parse_ports(text.s);
	struct err e;

	fuzz_check(published_port_check(p, &e) == 0);
	fuzz_check(again->n_ports == 1 && !strcmp(published_port_text(again->ports[0]).s, text.s));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	_cleanup_free_ char *text = strndup((const char *)data, size);
	_cleanup_(msg_freep) Mosix__JobNetwork *n = NULL;

	fuzz_check(text);
	check_pool(text);
	n = parse_ports(text);
	for (size_t i = 0; i < n->n_ports; i++)
		check_port(n->ports[i]);
	return 0;
}
