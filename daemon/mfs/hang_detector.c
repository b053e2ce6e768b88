/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts beats and not time: nobody has waited while the node, or this daemon, was suspended. */
#include "daemon/mfs/hang_detector.h"

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/net/message.h"
#include "proto/messages.h"
#include <errno.h>

#define HUNG_BEATS TEST_NUMBER("mfs/hung-seconds", 30)
/* After so many the process has gone on where an earlier one has hung. */
#define GOOD_BEATS 10
#define AGAIN_MAX 3

void mfs_hung_begin(struct mfs_hung *h)
{
	*h = (struct mfs_hung){.again = h->again};
}

int mfs_hung_on_hello(struct mfs_hung *h, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__MfsHello *m = NULL;

	if (message_check(CONN_FROM_MFS, PHASE_START, f->type, f->len) < 0)
		return -EPROTO;
	m = msg_unpack(&mosix__mfs_hello__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	h->counts = m->counts;
	return 0;
}

void mfs_hung_usage(struct mfs_hung *h, const Mosix__MfsUsage *m)
{
	if (!m->has_fetched || m->fetched == h->fetched)
		return;
	h->fetched = m->fetched;
	h->takes = true;
}

enum mfs_hung_state mfs_hung_beat(struct mfs_hung *h, bool waits)
{
	const bool works = !waits || h->takes;

	h->takes = false;
	if (works) {
		h->waited = 0;
		if (++h->worked == GOOD_BEATS)
			h->again = 0;
		return MFS_WORKS;
	}
	if (!h->counts || ++h->waited < HUNG_BEATS)
		return MFS_WORKS;
	h->counts = false; /* it is killed once */
	if (++h->again < AGAIN_MAX)
		return MFS_HANGS;
	h->again = 0;
	return MFS_HANGS_AGAIN;
}

void mfs_hung_look(struct mfs_hung *h, struct mfs_kept *k, const struct process *p)
{
	const enum mfs_hung_state state =
		p->pidfd < 0 ? MFS_WORKS : mfs_hung_beat(h, mfs_kept_waits(k));

	if (state == MFS_WORKS)
		return;
	log_warn("mosix-mfs (process %d) hangs: requests have waited for %u s, and it takes none. "
		 "It is killed",
		 (int)p->pid, h->waited);
	if (state == MFS_HANGS_AGAIN) {
		log_err("mosix-mfs hangs each time it goes on with its mount, which is made anew; "
			"jobs of other nodes that run here have lost their files");
		mfs_kept_drop(k);
	}
	process_kill(p);
}
