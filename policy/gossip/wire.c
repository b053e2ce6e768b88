/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Packs gossip datagrams into bytes, and unpacks and validates them; see wire.h. */
#include "policy/gossip/wire.h"

#include <errno.h>
#include <sys/param.h>

#include "common/pack.h"

#define AGE_UNIT_MS 20u
/*
 * An entry cannot grow, because all protocols share the format. Nodes pass unknown flags on, so
 * the top four say how many sixteenths of the CPUs are further hyperthreads.
 */
#define THREADS_SHIFT 12
#define THREADS_PARTS 16u
#define FLAGS_MASK ((1u << THREADS_SHIFT) - 1)

/* Writes the highest number of @bytes (at most 4) if @v is higher. */
static void pack_clamped(struct packer *p, uint64_t v, unsigned int bytes)
{
	pack_uint(p, MIN(v, (UINT64_C(1) << 8 * bytes) - 1), bytes);
}

/* ------------------------------------------------------------------ parts */

static uint32_t thread_parts(const struct node_facts *f)
{
	const uint64_t threads = f->cpus - node_cores(f);

	if (f->cpus < 1000)
		return 0;
	return (uint32_t)MIN((threads * THREADS_PARTS + f->cpus / 2) / f->cpus, THREADS_PARTS - 1);
}

static void put_entry(struct packer *p, const struct gossip_entry *e)
{
	const struct node_facts *f = &e->facts;

	pack_clamped(p, f->node, 2);
	pack_clamped(p, (f->flags & FLAGS_MASK) | thread_parts(f) << THREADS_SHIFT, 2);
	pack_clamped(p, f->cpus, 3);
	pack_clamped(p, f->speed, 3);
	pack_clamped(p, f->runnable, 3);
	pack_clamped(p, f->mem_total, 4);
	pack_clamped(p, f->mem_free, 4);
	pack_clamped(p, f->guests, 2);
	pack_clamped(p, f->jobs, 2);
	pack_clamped(p, f->classes, 1);
	pack_clamped(p, f->cpu_class, 4);
	pack_clamped(p, f->age_ms / AGE_UNIT_MS, 2);
	pack_clamped(p, e->incarnation, 4);
	pack_clamped(p, e->seq, 4);
}

static int get_entry(struct unpacker *in, struct gossip_entry *e)
{
	struct node_facts *f = &e->facts;
	uint32_t parts;

	f->node = unpack_u16(in);
	f->flags = unpack_u16(in);
	parts = f->flags >> THREADS_SHIFT;
	f->flags &= FLAGS_MASK;
	f->cpus = (uint32_t)unpack_uint(in, 3);
	f->cores = parts ? f->cpus * (THREADS_PARTS - parts) / THREADS_PARTS : 0;
	f->speed = (uint32_t)unpack_uint(in, 3);
	f->runnable = (uint32_t)unpack_uint(in, 3);
	f->mem_total = unpack_u32(in);
	f->mem_free = unpack_u32(in);
	f->guests = unpack_u16(in);
	f->jobs = unpack_u16(in);
	f->classes = unpack_u8(in);
	f->cpu_class = unpack_u32(in);
	f->age_ms = unpack_u16(in) * AGE_UNIT_MS;
	e->incarnation = unpack_u32(in);
	e->seq = unpack_u32(in);
	return f->node == 0 || parts != thread_parts(f) ? -EPROTO : 0;
}

static void put_update(struct packer *p, const struct gossip_update *u)
{
	pack_clamped(p, u->node, 2);
	pack_clamped(p, u->incarnation, 4);
	pack_clamped(p, u->by, 2);
	pack_clamped(p, u->state, 1);
}

static int get_update(struct unpacker *in, struct gossip_update *u)
{
	uint32_t state;

	u->node = unpack_u16(in);
	u->incarnation = unpack_u32(in);
	u->by = unpack_u16(in);
	state = unpack_u8(in);
	if (u->node == 0 || state == GOSSIP_UNKNOWN || state >= GOSSIP_STATES)
		return -EPROTO;
	u->state = state;
	return 0;
}

/* ------------------------------------------------------------------ datagrams */

size_t gossip_size(const struct gossip_datagram *dg)
{
	return GOSSIP_WIRE_HEAD + (size_t)dg->entry_count * GOSSIP_WIRE_ENTRY +
	       (size_t)dg->update_count * GOSSIP_WIRE_UPDATE;
}

size_t gossip_pack(const struct gossip_datagram *dg, uint8_t *buf, size_t size)
{
	struct packer p = packer_on(buf, size);

	if (gossip_size(dg) > size || dg->entry_count > UINT8_MAX || dg->update_count > UINT8_MAX)
		return 0;
	pack_clamped(&p, dg->kind, 1);
	pack_clamped(&p, dg->incarnation, 4);
	pack_clamped(&p, dg->probe, 4);
	pack_clamped(&p, dg->target, 2);
	pack_clamped(&p, dg->entry_count, 1);
	pack_clamped(&p, dg->update_count, 1);
	for (uint32_t i = 0; i < dg->entry_count; i++)
		put_entry(&p, &dg->entries[i]);
	for (uint32_t i = 0; i < dg->update_count; i++)
		put_update(&p, &dg->updates[i]);
	return p.len;
}

static int get_head(struct unpacker *in, struct gossip_datagram *dg)
{
	uint32_t kind = unpack_u8(in);

	*dg = (struct gossip_datagram){.incarnation = unpack_u32(in)};
	dg->probe = unpack_u32(in);
	dg->target = unpack_u16(in);
	dg->entry_count = unpack_u8(in);
	dg->update_count = unpack_u8(in);
	if (kind >= GOSSIP_KINDS || dg->entry_count > GOSSIP_WINDOW_MAX ||
	    dg->update_count > GOSSIP_UPDATES_MAX)
		return -EPROTO;
	dg->kind = kind;
	return 0;
}

int gossip_unpack(const uint8_t *buf, size_t len, struct gossip_unpacked *ret)
{
	struct unpacker in = {.data = buf, .len = len};

	if (len < GOSSIP_WIRE_HEAD || get_head(&in, &ret->dg) < 0 || gossip_size(&ret->dg) != len)
		return -EPROTO;
	for (uint32_t i = 0; i < ret->dg.entry_count; i++)
		if (get_entry(&in, &ret->entries[i]) < 0)
			return -EPROTO;
	for (uint32_t i = 0; i < ret->dg.update_count; i++)
		if (get_update(&in, &ret->updates[i]) < 0)
			return -EPROTO;
	ret->dg.entries = ret->entries;
	ret->dg.updates = ret->updates;
	return 0;
}
