/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts a copy's state between its form on the wire and that of the hand-over machines. */
#ifndef MOSIX_DAEMON_COPIES_COPY_STATE_H
#define MOSIX_DAEMON_COPIES_COPY_STATE_H

#include "policy/handover/handover.h"
#include "proto/mosix.pb-c.h"

enum handover_copy copy_state(Mosix__GuestState state);
/* Returns @fallback if the wire has no such state. */
Mosix__GuestState wire_state_of(enum handover_copy copy, Mosix__GuestState fallback);
/* Returns a word for the log, also for a number that is no state. */
const char *wire_state_name(Mosix__GuestState state);

#endif
