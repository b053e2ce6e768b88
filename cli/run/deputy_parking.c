/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the user end a parked job (doc/parking.md). Signals and keys wait in the job link until the
 * job resumes, so the deputy also sends home those that would end it.
 */
#include "cli/run/deputy.h"

#include <signal.h>
#include <string.h>

#include "common/job_id.h"

static bool has_signal(uint64_t set, int sig)
{
	return set >> (sig - 1) & 1;
}

static void signal_parked_job(struct deputy *d, int sig)
{
	struct deputy_parking *p = &d->parking;

	if (has_signal(p->fatal_signals, sig)) {
		deputy_daemon_signal(d, sig);
		return;
	}
	if (sig != SIGINT || has_signal(p->ignored_signals, sig))
		return;
	if (p->has_warned)
		deputy_daemon_signal(d, SIGKILL);
	else
		deputy_say(d,
			   "job %s is parked, and handles the interrupt when it resumes; "
			   "interrupt it again to kill it now",
			   jobid_str(d->job).s);
	p->has_warned = true;
}

void deputy_parking_forget_delivered(struct deputy *d)
{
	if (endpoint_control_is_finished(d->ep) && endpoint_is_flushed(d->ep, LINK_TTY_IN))
		d->parking.waiting_signals = 0;
}

void deputy_parking_note_signal(struct deputy *d, int sig)
{
	d->parking.waiting_signals |= UINT64_C(1) << (sig - 1);
	if (d->parking.is_parked)
		signal_parked_job(d, sig);
}

void deputy_parking_note_keys(struct deputy *d, const uint8_t *keys, size_t len)
{
	const uint8_t key = d->parking.interrupt_key;

	if (d->parking.is_parked && key && memchr(keys, key, len))
		deputy_parking_note_signal(d, SIGINT);
}

void deputy_parking_begin(struct deputy *d, const Mosix__Parking *m)
{
	struct deputy_parking *p = &d->parking;

	p->has_warned &= p->is_parked;
	p->is_parked = true;
	p->fatal_signals = m->fatal_signals;
	p->ignored_signals = m->ignored_signals;
	p->interrupt_key = (uint8_t)m->interrupt_key;
	for (int sig = 1; sig < NSIG; sig++)
		if (has_signal(p->waiting_signals & p->fatal_signals, sig))
			deputy_daemon_signal(d, sig);
}
