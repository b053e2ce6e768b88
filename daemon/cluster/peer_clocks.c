/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a peer's monotonic clocks with ours; see peer_clocks.h. */
#include "daemon/cluster/peer_clocks.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/system/proc.h"

static const struct clock_times zero;

static struct clock_times now(void)
{
	return (struct clock_times){clock_nsec(), clock_read_nsec(CLOCK_BOOTTIME)};
}

static Mosix__ClockTimes pack(struct clock_times t)
{
	Mosix__ClockTimes m = MOSIX__CLOCK_TIMES__INIT;

	m.has_monotonic_ns = m.has_boottime_ns = true;
	m.monotonic_ns = t.monotonic_ns;
	m.boottime_ns = t.boottime_ns;
	return m;
}

static struct clock_times unpack(const Mosix__ClockTimes *m)
{
	return (struct clock_times){m->monotonic_ns, m->boottime_ns};
}

/* A node has offsets of its own if it is a container. */
static struct clock_times own_offsets(void)
{
	static struct clock_times offsets;
	static bool is_known;

	is_known = is_known || time_offsets_read(OWN_TIME_OFFSETS, &offsets) == 0;
	return offsets;
}

static struct clock_times lead_of(const Mosix__ClockTimes *sent)
{
	return clock_times_shift(zero, now(), unpack(sent));
}

Mosix__ClockTimes peer_clocks_now(void)
{
	return pack(now());
}

void peer_clocks_note(struct peer_clocks *c, const Mosix__ClockTimes *sent)
{
	if (sent)
		c->leads[c->count++ % PEER_CLOCKS_PINGS] = lead_of(sent);
}

bool start_clocks_describe(struct start_clocks *ret, pid_t pid)
{
	const struct clock_times own = own_offsets(), home = now();
	struct clock_times offsets = own;

	if (pid > 0)
		(void)time_offsets_read(proc_path(pid, "timens_offsets").s, &offsets);
	mosix__start_clocks__init(&ret->m);
	ret->home = pack(home);
	ret->job = pack(clock_times_shift(home, own, offsets));
	ret->home_offsets = pack(offsets);
	ret->m.home = &ret->home;
	ret->m.job = &ret->job;
	ret->m.home_offsets = &ret->home_offsets;
	return memcmp(&own, &offsets, sizeof(own)) != 0;
}

int start_clocks_resolve(Mosix__StartClocks *m, const struct peer_clocks *home)
{
	struct clock_times lead = zero, offsets;

	if (!m->home || !m->job || !m->home_offsets || !m->home_boot_id || m->offsets)
		return -EPROTO;
	if (home)
		lead = lead_of(m->home);
	for (size_t i = 0; home && i < MIN(home->count, PEER_CLOCKS_PINGS); i++)
		lead = clock_times_max(lead, home->leads[i]);
	offsets = clock_times_shift(own_offsets(), zero, lead);
	m->offsets = malloc(sizeof(*m->offsets));
	if (!m->offsets)
		return -ENOMEM;
	*m->offsets = pack(clock_times_shift(offsets, unpack(m->home), unpack(m->job)));
	return 0;
}
