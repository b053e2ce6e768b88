/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the user end a parked job (doc/scheduling.md). Signals and keys wait in the job link until
 * the job resumes, so those that would end it go to mosixd instead.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_PARKING_H
#define MOSIX_CLI_RUN_DEPUTY_PARKING_H

#include <stddef.h>
#include <stdint.h>

#include "cli/run/deputy/connection.h"
#include "cli/run/user/voice.h"

struct parking;

struct parking *parking_new(struct connection *connection, const struct voice *voice);
void parking_free(struct parking *p);

/* Handles the notice that the job is parked. */
void parking_begin(struct parking *p, const Mosix__Parking *m);
/* Call it when the job has a path again, or has ended. */
void parking_set(struct parking *p, bool is_parked);
bool parking_is_parked(const struct parking *p);

/* Pass all signals that go to the job, and all keys of a raw terminal. */
void parking_note_signal(struct parking *p, int sig);
void parking_note_keys(struct parking *p, const uint8_t *keys, size_t len);
/* Call it when the job has got all of those. */
void parking_note_delivered(struct parking *p);

#endif
