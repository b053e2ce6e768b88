/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers which signals of other jobs it has sent; see kill_orders.h. */
#include "job/guest/kill_orders.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/fail_point.h"
#include "job/guest/tether/kills.h"

#define ASKERS_MAX 64

/* The last signal that a job has sent here. It asks for no further one before it has the answer. */
struct sent {
	uint64_t asker, serial;
	uint32_t gen;
};

struct kill_orders {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct sent sent[ASKERS_MAX]; /* the newest first */
	size_t count;
};

static size_t find_asker(const struct kill_orders *k, uint64_t asker)
{
	size_t i = 0;

	while (i < k->count && k->sent[i].asker != asker)
		i++;
	return i;
}

static bool was_sent(const struct kill_orders *k, const Mosix__Kill *m)
{
	const struct sent *s = &k->sent[find_asker(k, m->asker)];

	return s < k->sent + k->count &&
	       (s->gen > m->asker_gen || (s->gen == m->asker_gen && s->serial >= m->serial));
}

static void note_sent(struct kill_orders *k, const Mosix__Kill *m)
{
	size_t i = MIN(find_asker(k, m->asker), ASKERS_MAX - 1);

	k->count = MAX(k->count, i + 1);
	for (; i; i--)
		k->sent[i] = k->sent[i - 1];
	k->sent[0] = (struct sent){m->asker, m->serial, m->asker_gen};
}

/* Returns what kill() is to return, or another negative errno if that is not known. */
static int carry_out(struct kill_orders *k, const Mosix__Kill *m)
{
	int r;

	if (was_sent(k, m))
		return 0;
	r = kills_signal(k->copy, m->pid, m->forbidden ? 0 : (int)m->signal);
	if (r < 0 || m->forbidden)
		return r < 0 ? r : -EPERM;
	if (m->signal)
		note_sent(k, m);
	return 0;
}

void kill_orders_take(struct kill_orders *k, Mosix__Kill *m)
{
	int r;

	/* A frozen copy may be about to die, and its state may be packed already. */
	if (!job_copy_is_running(k->copy) || m->signal >= NSIG)
		return;
	r = carry_out(k, m);
	if ((r != 0 && r != -ESRCH && r != -EPERM) || FAIL_POINT("guest/killed") < 0)
		return;
	m->has_error = true;
	m->error = (uint32_t)-r;
	daemon_send(k->daemon, MOSIX__MSG_TYPE__MSG_KILL_DONE, &m->base);
}

void kill_orders_pack(const struct kill_orders *k, struct packer *p)
{
	pack_u8(p, (uint8_t)k->count);
	for (size_t i = 0; i < k->count; i++) {
		pack_u64(p, k->sent[i].asker);
		pack_u64(p, k->sent[i].serial);
		pack_u32(p, k->sent[i].gen);
	}
}

void kill_orders_unpack(struct kill_orders *k, struct unpacker *u)
{
	const size_t count = u->len ? unpack_u8(u) : 0;

	for (k->count = 0; k->count < MIN(count, ASKERS_MAX); k->count++) {
		k->sent[k->count].asker = unpack_u64(u);
		k->sent[k->count].serial = unpack_u64(u);
		k->sent[k->count].gen = unpack_u32(u);
	}
}

struct kill_orders *kill_orders_new(const struct job_copy *copy, struct daemon_connection *daemon)
{
	struct kill_orders *k = malloc(sizeof(*k));

	if (k)
		*k = (struct kill_orders){.copy = copy, .daemon = daemon};
	return k;
}
