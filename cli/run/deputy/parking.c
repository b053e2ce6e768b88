/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes signals for a parked job to mosixd; see parking.h. */
#include "cli/run/deputy/parking.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "cli/run/user/signal_bit.h"
#include "common/job_id.h"

struct parking {
	struct connection *connection;
	const struct voice *voice;

	bool is_parked;
	bool has_warned;       /* that the next SIGINT kills the job */
	uint8_t interrupt_key; /* this and the next two are as in Parking */
	uint64_t fatal_signals, ignored_signals;
	uint64_t waiting_signals; /* the job may not have got these yet */
};

struct parking *parking_new(struct connection *connection, const struct voice *voice)
{
	struct parking *p = malloc(sizeof(*p));

	if (p)
		*p = (struct parking){.connection = connection, .voice = voice};
	return p;
}

void parking_free(struct parking *p)
{
	free(p);
}

void parking_begin(struct parking *p, const Mosix__Parking *m)
{
	p->has_warned &= p->is_parked;
	p->is_parked = true;
	p->fatal_signals = m->fatal_signals;
	p->ignored_signals = m->ignored_signals;
	p->interrupt_key = (uint8_t)m->interrupt_key;
	for (int sig = 1; sig < NSIG; sig++)
		if (p->waiting_signals & p->fatal_signals & signal_bit(sig))
			connection_signal(p->connection, sig);
}

void parking_set(struct parking *p, bool is_parked)
{
	p->is_parked = is_parked;
}

bool parking_is_parked(const struct parking *p)
{
	return p->is_parked;
}

void parking_note_signal(struct parking *p, int sig)
{
	p->waiting_signals |= signal_bit(sig);
	if (!p->is_parked)
		return;
	if (p->fatal_signals & signal_bit(sig)) {
		connection_signal(p->connection, sig);
		return;
	}
	if (sig != SIGINT || p->ignored_signals & signal_bit(sig))
		return;
	if (p->has_warned)
		connection_signal(p->connection, SIGKILL);
	else
		voice_say(p->voice,
			  "job %s is parked, and handles the interrupt when it resumes; "
			  "interrupt it again to kill it now",
			  jobid_str(connection_job(p->connection)).s);
	p->has_warned = true;
}

void parking_note_keys(struct parking *p, const uint8_t *keys, size_t len)
{
	if (p->is_parked && p->interrupt_key && memchr(keys, p->interrupt_key, len))
		parking_note_signal(p, SIGINT);
}

void parking_note_delivered(struct parking *p)
{
	p->waiting_signals = 0;
}
