/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of connections that stay with former copies; see closing_flows.h. */
#include "relay/closing_flows.h"

#include <endian.h>

struct closing_flow *closing_find(struct closing_flow *table, const struct flow *f)
{
	struct closing_flow *c;

	HASH_FIND(hh, table, f, sizeof(*f), c);
	return c;
}

void closing_add(struct closing_flow **table, const struct flow *f, uint32_t node, uint32_t gen,
		 double now)
{
	struct closing_flow *c = closing_find(*table, f);

	if (!c) {
		c = HASH_COUNT(*table) < CLOSING_FLOWS_MAX ? calloc(1, sizeof(*c)) : NULL;
		if (!c)
			return;
		c->flow = *f;
		HASH_ADD(hh, *table, flow, sizeof(c->flow), c);
	}
	c->node = node;
	c->gen = gen;
	c->seen = now;
}

void closing_remove(struct closing_flow **table, struct closing_flow *c)
{
	HASH_DEL(*table, c);
	free(c);
}

void closing_expire(struct closing_flow **table, double time)
{
	struct closing_flow *c, *next;

	HASH_ITER (hh, *table, c, next)
		if (c->seen < time)
			closing_remove(table, c);
}

void closing_pack(const struct closing_flow *table, uint8_t *to)
{
	for (const struct closing_flow *c = table; c; c = c->hh.next) {
		const struct closing_record record = {c->flow, htole32(c->node), htole32(c->gen)};

		memcpy(to, &record, sizeof(record));
		to += sizeof(record);
	}
}

void closing_unpack(struct closing_flow **table, const uint8_t *data, size_t len, double now)
{
	struct closing_record record;

	for (; len >= sizeof(record); data += sizeof(record), len -= sizeof(record)) {
		memcpy(&record, data, sizeof(record));
		closing_add(table, &record.flow, le32toh(record.node), le32toh(record.gen), now);
	}
}
