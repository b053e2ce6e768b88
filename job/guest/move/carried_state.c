/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Packs and unpacks the guest's state that travels with a job besides criu's images: its end of the
 * job link, the bytes waiting in pipes and terminal, the state of the main process, and what waits
 * at the sockets of its own network.
 */
#include <errno.h>
#include <stdlib.h>

#include "job/guest/carried/travel.h"
#include "job/guest/lent_files.h"
#include "job/guest/move/family_steps.h"
#include "job/guest/move/later_writes.h"
#include "job/guest/move/move.h"

#define STATE_MAGIC 0x4a58534d /* "MSXJ" */
#define STATE_VERSION 3u
/* Checkpoints may hold this one, which has no carried descriptors and may lack the last parts. */
#define STATE_VERSION_MIN 2u

int carried_state_pack(struct guest *g, const struct known_disks *disks, uint8_t **ret,
		       size_t *ret_len)
{
	struct packer p = {0};
	int r;

	pack_u32(&p, STATE_MAGIC);
	pack_u32(&p, STATE_VERSION);
	pack_u64(&p, g->copy.job);
	pack_u32(&p, g->state_serial);
	pack_u64(&p, g->signal_seq);
	pack_u8(&p, g->copy.stopped ? 1 + g->copy.has_told_stop : 0);
	pack_u64(&p, stats_max_rss(g->stats));
	r = streams_pack(g->streams, &p);
	travel_pack(g->travel, &p);
	if (r >= 0)
		r = network_pack(g->network, &p);
	if (r >= 0)
		r = streams_pack_pieces(g->streams, &p);
	if (r >= 0 && g->copy.spec->spread)
		r = family_steps_pack(&p);
	if (!job_copy_is_saving(&g->copy) || g->copy.parking) {
		kill_orders_pack(g->kill_orders, &p);
		pack_u8(&p, 0); /* parked images have this byte */
		tether_pack(g->tether, &p);
		if (r >= 0)
			r = lent_files_pack(&g->copy, g->streams, &p);
	} else {
		later_writes_pack(&p);
	}
	known_disks_pack(&g->copy, disks, &p);
	if (r >= 0 && p.failed)
		r = -ENOMEM;
	if (r >= 0 && p.len > ENGINE_STATE_MAX)
		r = -EFBIG;
	if (r < 0) {
		free(p.data);
		return r;
	}
	*ret = p.data;
	*ret_len = p.len;
	return 0;
}

int carried_state_unpack(struct guest *g, const uint8_t *data, size_t len,
			 struct engine_inherit *ret_inherit, size_t *ret_count, struct err *e)
{
	/* A parked job has the same number and deputy as before. */
	const bool is_move = g->copy.machine.move || g->copy.parking;
	/* The deputy of a child is part of the same checkpoint. */
	const bool keeps_deputy = is_move || g->copy.spec->parent;
	struct unpacker u = {.data = data, .len = len};
	uint32_t magic = unpack_u32(&u), version = unpack_u32(&u), serial;
	uint64_t job = unpack_u64(&u), signal_seq, max_rss;
	uint8_t stopped;
	int r;

	serial = unpack_u32(&u);
	signal_seq = unpack_u64(&u);
	stopped = unpack_u8(&u);
	max_rss = unpack_u64(&u);
	if (u.failed || magic != STATE_MAGIC || version < STATE_VERSION_MIN ||
	    version > STATE_VERSION || (job != g->copy.job && is_move))
		return err_set(
			e, -EPROTO,
			"the source sent guest state in a format unknown to this version of MOSIX");
	r = streams_unpack(g->streams, &u, !keeps_deputy, ret_inherit, ret_count, e);
	if (r >= 0 && version > STATE_VERSION_MIN)
		r = travel_unpack(g->travel, &u, ret_inherit, ret_count, e);
	if (r >= 0)
		r = network_unpack(g->network, &u, e);
	if (r >= 0 && u.len)
		r = streams_unpack_pieces(g->streams, &u, e);
	if (r >= 0 && g->copy.spec->spread)
		r = family_steps_unpack(&u, e);
	if (r < 0)
		return r;
	g->state_serial = serial;
	g->copy.stopped = keeps_deputy && stopped;
	g->copy.has_told_stop = keeps_deputy && stopped > 1;
	stats_note_rss(g->stats, max_rss);
	if (is_move) {
		g->signal_seq = signal_seq;
		kill_orders_unpack(g->kill_orders, &u);
		if (u.len)
			(void)unpack_u8(&u);
		tether_unpack(g->tether, &u);
		lent_files_unpack(&g->copy, &u);
	} else {
		later_writes_unpack(&u);
	}
	known_disks_unpack(&g->copy, &u);
	return 0;
}
