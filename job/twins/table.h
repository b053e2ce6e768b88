/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The twins of each job, and the signals that they have got for it. */
#ifndef MOSIX_JOB_TWINS_TABLE_H
#define MOSIX_JOB_TWINS_TABLE_H

#include "common/net/channel.h"
#include "proto/mosix.pb-c.h"

/* Starts, changes and ends twins until they match the list. */
void table_update(const Mosix__ProcessList *m);
/* Call it after SIGCHLD. */
void table_take_signals(void);
bool table_is_empty(void);

/* Tells a new mosixd which jobs have twins. */
void table_introduce(struct chan *daemon);
/* Sends the oldest signal of each job, unless it is under way. Returns true if one has to wait. */
bool table_send_signals(struct chan *daemon);
/* Handles mosixd's answer to that. */
void table_on_answer(const Mosix__Kill *m);

#endif
